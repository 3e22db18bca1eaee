#include "coord/controller/maintenance.h"

#include <algorithm>

namespace quokka {

std::optional<BrokerId> Maintenance::substitute_leader(const TopicPartition& tp,
                                                       const LeaderAndIsr& state) const {
  if (!brokers_.contains(state.leader) || state.recovering) return std::nullopt;
  for (BrokerId id : picture_.partition(tp)->assignment.replicas)
    if (!brokers_.contains(id) && contains(state.isr, id) && picture_.is_online(id, tp)) return id;
  return std::nullopt;
}

void Maintenance::replace_leader(const TopicPartition& tp, LeaderAndIsr& proposed) const {
  const std::optional<BrokerId> leader = substitute_leader(tp, proposed);
  if (!leader) return;
  proposed.leader = *leader;
  if (const std::optional<LeaderAndIsr>& before = picture_.partition(tp)->state)
    proposed.leader_epoch = std::max(proposed.leader_epoch, before->leader_epoch.next());
}

}  // namespace quokka
