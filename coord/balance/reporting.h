// Builds the balancer's report from its core and the controller's picture. PURE.
#pragma once

#include <set>

#include "coord/balance/balancer_core.h"
#include "coord/balance/report.h"

namespace quokka {

// It visits every partition once. The brokers in `leaving_maintenance` are shown as they take back
// their leaderships.
BalanceReport report_of(const BalancerCore& core, const Picture& picture,
                        const std::set<BrokerId>& leaving_maintenance, MonoTime now);

}  // namespace quokka
