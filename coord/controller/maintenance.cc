#include "coord/controller/maintenance.h"

#include <algorithm>

namespace quokka {

std::optional<BrokerId> Maintenance::substitute_leader(const TopicPartition& tp,
                                                       const LeaderAndIsr& state) const {
  const FullReplicas& full = full_disks_.of(tp);
  if ((full.empty() && !brokers_.contains(state.leader)) || state.recovering) return std::nullopt;
  const auto handicap = [&](BrokerId id) {
    return std::pair(level_of(full, id), brokers_.contains(id));
  };
  std::optional<BrokerId> best;
  for (BrokerId id : picture_.partition(tp)->assignment.replicas)
    if (handicap(id) < handicap(best.value_or(state.leader)) && contains(state.isr, id) &&
        picture_.is_online(id, tp))
      best = id;
  return best;
}

std::optional<std::string> Maintenance::why_avoided(const TopicPartition& tp, BrokerId broker,
                                                    BrokerId other) const {
  const FullReplicas& full = full_disks_.of(tp);
  if (level_of(full, broker) > level_of(full, other)) return "has a full log directory";
  if (brokers_.contains(broker)) return "is in maintenance";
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
