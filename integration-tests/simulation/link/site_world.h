// One run of two or three small clusters, from one seed. An operator gives any command to any of
// them, between quotas, purges, restores and faults. Records may get lost here, but no link may
// claim to have them. claim_checker.h has the invariants.
#pragma once

#include "integration-tests/simulation/link/link_world.h"

namespace quokka::simulation {

LinkRunReport run_site_seed(uint64_t seed, bool traces);

}  // namespace quokka::simulation
