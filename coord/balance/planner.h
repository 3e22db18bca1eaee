// Plans the moves of replicas and leaderships, for every reason to move. PURE: the same input gives
// the same plan. It can take seconds for a large cluster, so the controller calls it on the pool.
#pragma once

#include <cstdint>
#include <vector>

#include "coord/balance/cluster_load.h"
#include "coord/balance/plan.h"

namespace quokka {

// The planner always empties decommissioned brokers, rebuilds lost replicas and changes replication
// factors as ClusterLoad says. These goals are optional.
struct PlanGoals {
  bool repair_racks = false;
  bool relieve_disks = false;
  // Evens out replicas, leaders, bytes and traffic over brokers and log directories.
  bool even_out = false;
  int32_t disk_max_percent = 80;
};

// Moves that are in progress count as complete.
BalancePlan plan_moves(const ClusterLoad& load, const PlanGoals& goals);

// The brokers' shares as they are now, in the order of ClusterLoad::brokers.
std::vector<BrokerShare> current_shares(const ClusterLoad& load);

}  // namespace quokka
