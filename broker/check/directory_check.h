// Checks the permissions and the meta.properties of log directories for the user of this process.
// It only reads and takes no lock, so another broker may run on the directories meanwhile.
#pragma once

#include <string>
#include <vector>

#include "broker/config/config_draft.h"

namespace quokka {

// Succeeds if the user of this process may write to the directory, or may create it if it is
// missing.
Status check_directory_is_writable(const std::string& path);

// Checks each entry of log.dirs. The result is empty if log.dirs itself has an error.
std::vector<ConfigProblem> log_directory_problems(const ConfigDraft& draft);

}  // namespace quokka
