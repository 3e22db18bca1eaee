#include "coord/controller/maintenance.h"

#include <algorithm>
#include <tuple>

namespace quokka {

Replicas Maintenance::without_store(const TopicPartition& tp, BrokerId leader,
                                    const Replicas& candidates) const {
  const auto is_usable = [&](BrokerId id) {
    return store_reports_.of(tp, id) == StoreAccess::usable;
  };
  if (std::ranges::none_of(candidates, is_usable)) return {};
  const std::optional<LeaderAndIsr>& current = picture_.partition(tp)->state;
  const auto has_trouble = [&](BrokerId id) {
    const StoreAccess access = store_reports_.of(tp, id);
    const bool leads_now = current && current->leader == id;
    return access == StoreAccess::unusable || (access == StoreAccess::doubtful && !leads_now);
  };
  // A replica that has reported nothing may lead, but is no reason to move a leadership.
  const bool needs_usable = has_trouble(leader);
  Replicas avoided = candidates;
  std::erase_if(avoided,
                [&](BrokerId id) { return needs_usable ? is_usable(id) : !has_trouble(id); });
  return avoided;
}

bool Maintenance::is_below_minimum(const TopicPartition& tp) const {
  const PartitionPicture& partition = *picture_.partition(tp);
  return eligible_ != nullptr && partition.state &&
         std::ssize(partition.state->isr) <
             eligible_->estimated_minimum(tp.topic, partition.assignment);
}

int64_t Maintenance::missing_followers(const TopicPartition& tp, BrokerId leader,
                                       const Replicas& replicas) const {
  if (picture_.suspicions.cuts.empty() || eligible_ == nullptr) return 0;
  const int64_t needed = eligible_->estimated_minimum(tp.topic, picture_.partition(tp)->assignment);
  if (is_below_minimum(tp)) return 0;
  const auto fetches = [&](BrokerId id) {
    return picture_.is_online(id, tp) && can_fetch(picture_, id, tp, leader);
  };
  return std::max<int64_t>(0, needed - std::ranges::count_if(replicas, fetches));
}

std::optional<BrokerId> Maintenance::substitute_leader(const TopicPartition& tp,
                                                       const LeaderAndIsr& state,
                                                       bool is_requested) const {
  const FullReplicas& full = full_disks_.of(tp);
  const auto is_on_probation = [&](BrokerId id) {
    if (is_requested || !picture_.suspicions.on_probation.contains(id)) return false;
    const std::optional<LeaderAndIsr>& current = picture_.partition(tp)->state;
    return !current || current->leader != id;
  };
  const bool may_yield =
      !full.empty() || brokers_.contains(state.leader) || store_reports_.has_any(tp) ||
      picture_.is_suspected(state.leader, tp) || is_on_probation(state.leader) ||
      (state.leader.value >= 0 && missing_followers(tp, state.leader, state.isr) > 0);
  if (!may_yield || state.recovering) return std::nullopt;
  Replicas candidates = intersection(picture_.partition(tp)->assignment.replicas, state.isr);
  std::erase_if(candidates, [&](BrokerId id) { return !picture_.is_online(id, tp); });
  // Below the minimum ISR, a leader does not hold acks=1, so a follower behind a cut may lack many
  // acknowledged records.
  if (!picture_.suspicions.cuts.empty() && is_below_minimum(tp) &&
      !seems_dead(picture_, state.leader, tp))
    std::erase_if(candidates, [&](BrokerId id) { return is_cut(picture_, id, state.leader); });
  const Replicas avoided = without_store(tp, state.leader, candidates);
  // Replicas outside the ISR count too, because they join it under a leader that they can reach.
  const Replicas& replicas = picture_.partition(tp)->assignment.replicas;
  const auto handicap = [&](BrokerId id) {
    return std::tuple(seems_dead(picture_, id, tp), missing_followers(tp, id, replicas),
                      missing_followers(tp, id, state.isr), picture_.is_suspected(id, tp),
                      level_of(full, id), contains(avoided, id), brokers_.contains(id),
                      is_on_probation(id));
  };
  std::optional<BrokerId> best;
  for (BrokerId id : candidates)
    if (handicap(id) < handicap(best.value_or(state.leader))) best = id;
  return best;
}

std::optional<std::string> Maintenance::why_avoided(const TopicPartition& tp, BrokerId broker,
                                                    BrokerId other) const {
  if (picture_.is_suspected(broker, tp) && !picture_.is_suspected(other, tp))
    return picture_.suspect(broker)->cause;
  if (const auto& state = picture_.partition(tp)->state; state && other.value >= 0)
    for (const BrokerId id : state->isr)
      if (is_cut(picture_, id, broker))
        return "cannot be reached by broker " + std::to_string(id.value);
  if (is_cut(picture_, broker, other)) return "cannot reach broker " + std::to_string(other.value);
  const FullReplicas& full = full_disks_.of(tp);
  if (level_of(full, broker) > level_of(full, other)) return "has a full log directory";
  if (store_reports_.of(tp, broker) > std::max(store_reports_.of(tp, other), StoreAccess::usable))
    return "cannot use remote storage, or could not until recently";
  if (brokers_.contains(broker)) return "is in maintenance";
  return std::nullopt;
}

void Maintenance::replace_leader(const TopicPartition& tp, LeaderAndIsr& proposed,
                                 bool is_requested) const {
  const std::optional<BrokerId> leader = substitute_leader(tp, proposed, is_requested);
  if (!leader) return;
  proposed.leader = *leader;
  if (const std::optional<LeaderAndIsr>& before = picture_.partition(tp)->state)
    proposed.leader_epoch = std::max(proposed.leader_epoch, before->leader_epoch.next());
}

}  // namespace quokka
