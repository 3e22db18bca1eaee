#include "coord/controller/leader_changes.h"

namespace quokka {

PartitionsByLeader planned_leader_changes(const Picture& picture,
                                          const std::vector<StateWrite>& writes) {
  PartitionsByLeader planned;
  for (const StateWrite& write : writes) {
    const std::optional<LeaderAndIsr>& before = picture.partition(write.tp)->state;
    if (!before || write.state.leader.value < 0 || write.state.leader == before->leader) continue;
    const BrokerId leader = before->leader;
    // A successor behind a cut cannot catch up.
    if (is_cut(picture, write.state.leader, leader)) continue;
    if (picture.is_present(leader, write.tp) && picture.broker(leader)->view.has_heartbeats &&
        !picture.is_suspected(leader, write.tp))
      planned[leader].push_back(write.tp);
  }
  return planned;
}

void MovedWorkCounter::count(const Picture& picture, const Effects& effects) {
  std::erase_if(created_with_suspect_,
                [&](const auto& each) { return picture.suspect(each.first) == nullptr; });
  if (picture.suspicions.suspects.empty()) return;
  for (const StateWrite& write : effects.state_writes)
    if (!picture.partition(write.tp)->state)
      for (const BrokerId id : write.state.isr)
        if (picture.is_suspected(id, write.tp)) created_with_suspect_[id].insert(write.tp);
  for (const StateChange& change : effects.state_changes) {
    if (change.kind != StateChange::Kind::ordinary) continue;
    for (const BrokerId id : demoted_brokers(change)) {
      if (!picture.is_suspected(id, change.partition) ||
          created_with_suspect_[id].contains(change.partition))
        continue;
      if (change.leader_before == id) ++moved_[id].leaderships;
      if (!contains(change.isr, id)) ++moved_[id].isrs;
    }
  }
}

}  // namespace quokka
