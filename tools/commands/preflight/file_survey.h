// Gathers the facts about a broker's properties file. The broker's own code judges the file: the
// survey runs `quokka-broker --check`, which changes nothing.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tools/commands/preflight/directory_survey.h"

namespace quokka::preflight_tool {

// Sets `facts.file`, and adds a gap for each part that could not be examined. Fails if the file
// cannot be read. `overrides` have the form key=value. survey_directory describes `user`.
Status survey_file(const std::string& path, const std::vector<std::string>& overrides,
                   const std::optional<Account>& user, Facts& facts);

// Copies the output of `quokka-broker --check --json` to `file`, and returns the log directories.
// They are nullopt if errors in the file hide them. Pure.
Result<std::optional<std::vector<std::string>>> take_check_output(std::string_view json,
                                                                  FileFacts& file);

}  // namespace quokka::preflight_tool
