// Finds the state of the balancer that a Kafka controller would ignore. PURE.
#pragma once

#include "coord/balance/report.h"
#include "coord/causes/problem.h"

namespace quokka::preflight_tool {

void check_balancer_for_kafka(const BalanceReport& status, Problems& problems);

}  // namespace quokka::preflight_tool
