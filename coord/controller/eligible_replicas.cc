#include "coord/controller/eligible_replicas.h"

#include <algorithm>

#include "coord/controller/reassignment.h"
#include "protocol/base/guard.h"

namespace quokka {

void EligibleReplicas::on_log(const std::string& topic, const ReplicaLog& log) {
  if (log.min_insync_replicas > 0) reported_[topic] = log.min_insync_replicas;
}

void EligibleReplicas::on_broker_gone(BrokerId id) {
  vanished_.erase(id);
  const LiveBroker* broker = picture_.broker(id);
  if (broker != nullptr && !broker->has_eligibility && !picture_.is_shutting_down(id))
    vanished_.insert(id);
}

bool EligibleReplicas::has_failed_without_elr(BrokerId leader, const TopicPartition& tp) const {
  const LiveBroker* broker = picture_.broker(leader);
  return broker == nullptr ? vanished_.contains(leader)
                           : !broker->has_eligibility && !picture_.is_present(leader, tp);
}

// An estimate that is too high costs one more write, and one that is too low costs the ELR.
int32_t EligibleReplicas::estimated_minimum(const std::string& topic,
                                            const Assignment& assignment) const {
  const auto reported = reported_.find(topic);
  const int32_t minimum = std::max(configured_ ? configured_(topic) : 1,
                                   reported == reported_.end() ? 2 : reported->second);
  return std::min(minimum, static_cast<int32_t>(std::ssize(assignment.replicas) -
                                                std::ssize(assignment.adding)));
}

Eligibility EligibleReplicas::after(const TopicPartition& tp, const LeaderAndIsr& next,
                                    const AlterIsr& asked) const {
  const PartitionPicture& partition = *picture_.partition(tp);
  if (picture_.is_deleting(tp.topic)) return {};
  const LeaderAndIsr& before = partition.state ? *partition.state : next;
  const Eligibility& stored = before.eligibility;
  const LogInquiry* inquiry = inquiries_.find(tp);
  const bool is_restored = inquiry != nullptr && inquiry->is_restored;
  Eligibility result;
  result.outage_epoch = stored.outage_epoch;
  result.is_restored = is_restored && next.leader.value < 0;
  if (result.is_restored || !guard_on("E1")) return result;

  const int32_t minimum = asked.min_insync_replicas > 0
                              ? asked.min_insync_replicas
                              : estimated_minimum(tp.topic, partition.assignment);
  const int32_t copies = std::max({2, minimum, stored.min_isr});
  const bool commits = next.leader.value >= 0 && std::ssize(next.isr) >= minimum;
  if (next.leader.value >= 0) {
    const LiveBroker* leader = picture_.broker(next.leader);
    if (leader == nullptr || !leader->has_eligibility) return result;
    if (std::ssize(next.isr) >= copies || (commits && !leader->has_generations)) return result;
    // After these elections, the other logs may differ from the leader's.
    if (next.recovering || is_restored) {
      if (leader->has_generations && partition.assignment.replicas.size() > next.isr.size())
        result.shared_end = Offset(0);
      return result;
    }
  }
  const auto has_lost_records = [&](BrokerId id) {
    if (inquiry == nullptr || next.leader.value < 0) return false;
    const auto log = inquiry->logs.find(id);
    return log != inquiry->logs.end() && log->second.integrity == LogIntegrity::recreated;
  };
  for (const BrokerId id : difference(partition.assignment.replicas, next.isr)) {
    if (has_unusable_log(picture_, id, tp)) continue;
    if (contains(before.isr, id) || contains(stored.eligible, id))
      (commits || has_lost_records(id) ? result.last_known : result.eligible).push_back(id);
    else if (contains(stored.last_known, id) || contains(asked.receivers, id))
      result.last_known.push_back(id);
  }
  if (copies > 2 && (!commits || !result.empty())) result.min_isr = copies;
  add_sharing(partition, next, asked, result);
  // Kafka does not report that it has lost records, and any follower may have fetched them.
  if (next.leader.value < 0 && next.isr.size() == 1 && partition.assignment.replicas.size() > 1 &&
      has_failed_without_elr(before.leader, tp)) {
    result.last_known = difference(partition.assignment.replicas, next.isr);
    std::erase_if(result.last_known, [&](BrokerId id) {
      return contains(result.eligible, id) || has_unusable_log(picture_, id, tp);
    });
    result.shared_end = kSharedEndUnknown;
  }
  return result;
}

void EligibleReplicas::add_sharing(const PartitionPicture& partition, const LeaderAndIsr& next,
                                   const AlterIsr& asked, Eligibility& result) const {
  const LeaderAndIsr& before = partition.state ? *partition.state : next;
  const Eligibility& stored = before.eligibility;
  if (next.leader.value < 0) {
    result.shared_end = stored.shared_end;
    result.receivers = intersection(result.last_known, stored.receivers);
    return;
  }
  const Replicas outside = difference(partition.assignment.replicas, next.isr);
  if (!picture_.broker(next.leader)->has_generations || outside.empty()) return;
  const bool is_first = stored.shared_end.value < 0;
  // Nothing is committed while there is an ELR, so its members suffice for an election.
  if (is_first && !result.eligible.empty()) return;

  const bool is_reported = asked.shared_end.value >= 0;
  // In a new epoch, the leader names its receivers again.
  if (next.isr.size() == 1 && next.leader_epoch == before.leader_epoch)
    result.receivers =
        intersection(result.last_known, is_reported ? asked.receivers : stored.receivers);
  const Replicas silent = difference(result.last_known, result.receivers);
  const Offset log_end = is_reported ? asked.shared_end : kSharedEndUnknown;
  // The end rises only if a replica has just left the ISR, the ELR or the receivers.
  if (silent.empty())
    result.shared_end = Offset(0);
  else if (is_first || !difference(silent, difference(stored.last_known, stored.receivers)).empty())
    result.shared_end = log_end;
  else
    result.shared_end = std::min(stored.shared_end, log_end);
}

Eligibility EligibleReplicas::after_reassignment(const TopicPartition& tp,
                                                 const LeaderAndIsr& next) const {
  const PartitionPicture& partition = *picture_.partition(tp);
  if (is_reassigned(partition.assignment) &&
      difference(target_of(partition.assignment), next.isr).empty())
    return {.eligible = {}, .last_known = {}, .outage_epoch = next.eligibility.outage_epoch};
  Eligibility result = after(tp, next);
  result.eligible = difference(result.eligible, partition.state->isr);
  result.last_known = difference(result.last_known, partition.state->isr);
  return result;
}

LeaderAndIsr after_foreign_controllers(LeaderAndIsr state, const Replicas& replicas,
                                       ControllerEpoch own_controllers_since) {
  if (state.controller_epoch >= own_controllers_since) return state;
  Eligibility& facts = state.eligibility;
  if (state.leader_epoch.value > 0) facts.outage_epoch = state.leader_epoch;
  // Any follower may have fetched from a sole leader.
  if (state.isr.size() == 1 && facts.eligible.empty())
    facts.last_known = difference(replicas, state.isr);
  if (state.leader.value >= 0 || facts.shared_end != kSharedEndUnknown) facts.shared_end = Offset();
  // If the last foreign controller has written this ELR, it has also maintained it.
  if (!guard_on("E3") || state.controller_epoch.next() == own_controllers_since) return state;
  for (const BrokerId id : std::exchange(facts.eligible, {})) facts.last_known.push_back(id);
  return state;
}

}  // namespace quokka
