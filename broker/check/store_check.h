// Checks the configs of tiered storage, and the object store that they describe.
#pragma once

#include <vector>

#include "broker/config/config_draft.h"

namespace quokka {

// With `reads_store`, it also lists the store and reads its identity marker. It writes nothing. A
// start does not read the store, because a broker must come up while the store is down.
std::vector<ConfigProblem> remote_store_problems(const ConfigDraft& draft, bool reads_store);

}  // namespace quokka
