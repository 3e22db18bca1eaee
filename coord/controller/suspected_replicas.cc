#include "coord/controller/suspected_replicas.h"

#include <algorithm>
#include <functional>

#include "protocol/base/guard.h"

namespace quokka {

bool SuspectedReplicas::has_suspect_in_sync(const TopicPartition& tp) const {
  if (picture_.suspicions.suspects.empty() && picture_.suspicions.cuts.empty()) return false;
  const std::optional<LeaderAndIsr>& state = picture_.partition(tp)->state;
  return state && std::ranges::any_of(state->isr, [&](BrokerId id) {
           return is_impaired(picture_, id, tp, state->leader);
         });
}

void SuspectedReplicas::on_log(const std::string& topic, const ReplicaLog& log) {
  if (log.min_insync_replicas > 0) just_reported_[topic] = log.min_insync_replicas;
}

// Returns the min.insync.replicas of the partition. Returns nullopt if no replica has reported it
// and the controller's own broker, which would know the config, is not in the ISR.
std::optional<int32_t> SuspectedReplicas::minimum(const TopicPartition& tp,
                                                  const LeaderAndIsr& state) const {
  const PartitionPicture& partition = *picture_.partition(tp);
  const Assignment& assignment = partition.assignment;
  if (const auto reported = just_reported_.find(tp.topic); reported != just_reported_.end())
    return std::min(reported->second, static_cast<int32_t>(std::ssize(assignment.replicas) -
                                                           std::ssize(assignment.adding)));
  const bool has_config = partition.state && contains(state.isr, controller_);
  if (!has_config && !eligible_.has_report(tp.topic)) return std::nullopt;
  return eligible_.estimated_minimum(tp.topic, assignment);
}

Replicas SuspectedReplicas::leaving(const TopicPartition& tp, const LeaderAndIsr& state) const {
  if ((picture_.suspicions.suspects.empty() && picture_.suspicions.cuts.empty()) ||
      state.leader.value < 0 || seems_dead(picture_, state.leader, tp))
    return {};
  const std::optional<int32_t> needed = guard_on("W3") ? minimum(tp, state) : 1;
  if (!needed) return {};
  // A live suspect may be the only successor of a leader whose failure is not reported yet. If that
  // leader is alive and cannot reach it, a report of the cut follows. A Kafka leader sends none.
  const LiveBroker* const leader = picture_.broker(state.leader);
  const auto awaits_report = [&](BrokerId id) {
    return leader != nullptr && leader->view.has_heartbeats &&
           can_fetch(picture_, id, tp, state.leader) && !is_cut(picture_, state.leader, id);
  };
  Replicas found = state.isr;
  std::erase_if(found, [&](BrokerId id) {
    return id == state.leader || !is_impaired(picture_, id, tp, state.leader) || awaits_report(id);
  });
  // A suspect that may still fetch is the last to leave. It stays if it is the last follower,
  // because the leader may have failed too without being reported yet.
  const auto may_fetch = [&](BrokerId id) {
    return can_fetch(picture_, id, tp, state.leader) ||
           (seems_dead(picture_, id, tp) && picture_.suspect(id)->awaits_ping);
  };
  std::stable_partition(found.begin(), found.end(), std::not_fn(may_fetch));
  while (!found.empty() && std::ssize(state.isr) - std::ssize(found) < *needed) found.pop_back();
  if (!found.empty() && found.size() + 1 == state.isr.size() && may_fetch(found.back()))
    found.pop_back();
  return found;
}

void SuspectedReplicas::shrink(const TopicPartition& tp, LeaderAndIsr& proposed) const {
  const Replicas gone = leaving(tp, proposed);
  if (gone.empty()) return;
  proposed.isr = difference(proposed.isr, gone);
  if (const std::optional<LeaderAndIsr>& before = picture_.partition(tp)->state)
    proposed.leader_epoch = std::max(proposed.leader_epoch, before->leader_epoch.next());
}

}  // namespace quokka
