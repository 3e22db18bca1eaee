// Checks the permissions and the meta.properties of log directories for the user of this process.
// It only reads and takes no lock, so another broker may run on the directories meanwhile.
#pragma once

#include <string>
#include <vector>

#include "broker/config/config_draft.h"

namespace quokka {

// A directory that does not exist passes if this user may create it.
Status check_directory_is_writable(const std::string& path);

// Returns nothing if the draft's log directories are unknown.
std::vector<ConfigProblem> log_directory_problems(const ConfigDraft& draft);

}  // namespace quokka
