// Judges a running cluster: its health, its topics and groups, and the configs of its brokers.
// PURE.
#pragma once

#include "tools/commands/preflight/route.h"

namespace quokka::preflight_tool {

void check_cluster(const ClusterFacts& cluster, const Intent& intent, const Route& route,
                   Problems& problems);

}  // namespace quokka::preflight_tool
