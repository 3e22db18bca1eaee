// Checks the configs of tiered storage, and the object store that they describe.
#pragma once

#include <vector>

#include "broker/config/config_draft.h"

namespace quokka {

// With `probes_store`, it also reads the identity marker and runs probe_store(), which writes and
// deletes one object. A start does neither, because a broker must come up while the store is down.
std::vector<ConfigProblem> remote_store_problems(const ConfigDraft& draft, bool probes_store);

}  // namespace quokka
