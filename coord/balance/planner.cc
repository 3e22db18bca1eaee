#include "coord/balance/planner.h"

#include "coord/balance/planner/steps.h"

namespace quokka {

BalancePlan plan_moves(const ClusterLoad& load, const PlanGoals& goals) {
  planning::Layout layout(load, goals);
  planning::Obstacles obstacles(layout);
  planning::plan_required_moves(layout, obstacles);
  if (goals.relieve_disks) planning::relieve_disks(layout, obstacles);
  if (goals.repair_racks) planning::repair_racks(layout, obstacles);
  planning::even_out_replicas(layout);
  planning::even_out_leaders(layout);
  planning::revert_hazardous_moves(layout, obstacles);
  if (goals.even_out) planning::even_out_dirs(layout);
  BalancePlan plan = planning::write_plan(layout);
  plan.blocked = obstacles.blocked_moves();
  return plan;
}

std::vector<BrokerShare> current_shares(const ClusterLoad& load) {
  std::vector<BrokerShare> shares(load.brokers.size());
  for (const PartitionLoad& partition : load.partitions)
    for (const ReplicaLoad& replica : partition.replicas) {
      BrokerShare& share = shares.at(planning::broker_index(load, replica.broker));
      ++share.replicas;
      share.bytes += replica.is_adding ? replica.bytes : partition.bytes;
      share.traffic += partition.bytes_in;
      if (replica.broker != partition.leader) continue;
      ++share.leaders;
      share.traffic += partition.bytes_out;
    }
  return shares;
}

}  // namespace quokka
