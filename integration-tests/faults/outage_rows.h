// F51 to F60: how long applications wait when five brokers in three racks, with default timeouts,
// lose a broker, a rack or a link. With QUOKKA_FAST_FAILOVER=0 in the environment, the brokers run
// without fast failover, and the gaps are measured but have no targets.
#pragma once

#include <vector>

#include "integration-tests/faults/fault_row.h"

namespace quokka {

std::vector<FaultRow> with_outage_rows(std::vector<FaultRow> rows);

}  // namespace quokka
