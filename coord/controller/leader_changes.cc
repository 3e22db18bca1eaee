#include "coord/controller/leader_changes.h"

namespace quokka {

PartitionsByLeader planned_leader_changes(const Picture& picture,
                                          const std::vector<StateWrite>& writes) {
  PartitionsByLeader planned;
  for (const StateWrite& write : writes) {
    const std::optional<LeaderAndIsr>& before = picture.partition(write.tp)->state;
    if (!before || write.state.leader.value < 0 || write.state.leader == before->leader) continue;
    const BrokerId leader = before->leader;
    if (picture.is_present(leader, write.tp) && picture.broker(leader)->view.has_heartbeats &&
        !picture.is_suspected(leader, write.tp))
      planned[leader].push_back(write.tp);
  }
  return planned;
}

void count_moved_work(const Picture& picture, const std::vector<StateChange>& changes,
                      MovedWorkBySuspect& moved) {
  if (picture.suspicions.suspects.empty()) return;
  for (const StateChange& change : changes) {
    if (change.kind != StateChange::Kind::ordinary) continue;
    for (const BrokerId id : demoted_brokers(change)) {
      if (!picture.is_suspected(id, change.partition)) continue;
      if (change.leader_before == id) ++moved[id].leaderships;
      if (!contains(change.isr, id)) ++moved[id].isrs;
    }
  }
}

}  // namespace quokka
