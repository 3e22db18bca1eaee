// Checks that the dashboard's record viewer does not bypass the broker's security.
#pragma once

#include <vector>

#include "broker/config/config_draft.h"

namespace quokka {

// These rules apply to server.properties only. A secure listener in a dynamic config is accepted,
// and closes the viewer instead (broker/dashboard/cluster_security.h).
std::vector<ConfigProblem> record_viewer_problems(const ConfigDraft& draft);

}  // namespace quokka
