#include "coord/causes/partition_harm.h"

#include <algorithm>

#include "coord/causes/partition_state.h"

namespace quokka {

std::optional<PartitionHarm> harm_of(const ClusterView& view, const PartitionView& partition,
                                     int32_t min_insync_replicas,
                                     const std::map<BrokerId, RootCause>& silent) {
  const auto fault_of = [&](BrokerId id) {
    if (!view.is_live(id)) return RootCause::broker_down;
    if (silent.contains(id)) return silent.at(id);
    return std::ranges::contains(partition.offline_replicas, id) ? RootCause::disk_failed
                                                                 : RootCause::replica_behind;
  };
  const auto blame = [&](Harm harm, const std::vector<BrokerId>& suspects) {
    PartitionHarm found{harm, RootCause::replica_behind, {}};
    for (const BrokerId id : suspects) found.cause = std::min(found.cause, fault_of(id));
    for (const BrokerId id : suspects)
      if (fault_of(id) == found.cause) found.brokers.push_back(id);
    return found;
  };

  const PartitionState state = state_of(view, partition, min_insync_replicas);
  if (state == PartitionState::offline) {
    // A partition that has never had a leader, or waits after a restore, has an empty ISR.
    const PartitionHarm found =
        blame(Harm::offline, partition.isr.empty() ? partition.replicas : partition.isr);
    if (found.cause != RootCause::replica_behind) return found;
    return PartitionHarm{Harm::offline, RootCause::election_pending, {}};
  }
  if (silent.contains(partition.leader)) return blame(Harm::leader_silent, {partition.leader});

  std::vector<BrokerId> missing, silent_followers;
  for (const BrokerId id : partition.replicas) {
    if (!std::ranges::contains(partition.isr, id)) {
      missing.push_back(id);
    } else if (silent.contains(id)) {
      silent_followers.push_back(id);
    }
  }
  if (state == PartitionState::under_min_isr) return blame(Harm::under_min_isr, missing);
  if (!silent_followers.empty()) return blame(Harm::follower_silent, silent_followers);
  if (state == PartitionState::under_replicated) return blame(Harm::under_replicated, missing);
  return std::nullopt;
}

}  // namespace quokka
