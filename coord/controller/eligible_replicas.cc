#include "coord/controller/eligible_replicas.h"

#include <algorithm>

#include "coord/controller/reassignment.h"
#include "protocol/base/guard.h"

namespace quokka {

void EligibleReplicas::on_log(const std::string& topic, const ReplicaLog& log) {
  if (log.min_insync_replicas > 0) reported_[topic] = log.min_insync_replicas;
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
                                    int32_t leaders_minimum) const {
  const PartitionPicture& partition = *picture_.partition(tp);
  if (!guard_on("E1") || !partition.state || picture_.is_deleting(tp.topic)) return {};
  const LeaderAndIsr& before = *partition.state;
  const LogInquiry* inquiry = inquiries_.find(tp);
  if (inquiry != nullptr && inquiry->is_older) return {};
  if (next.leader.value >= 0) {
    const LiveBroker* leader = picture_.broker(next.leader);
    if (leader == nullptr || !leader->has_eligibility) return {};
    // After an unclean election, the other logs may differ from the leader's.
    if (next.recovering) return {};
    const int32_t minimum =
        leaders_minimum > 0 ? leaders_minimum : estimated_minimum(tp.topic, partition.assignment);
    if (std::ssize(next.isr) >= minimum) return {};
  }
  const auto has_lost_records = [&](BrokerId id) {
    if (inquiry == nullptr || next.leader.value < 0) return false;
    const auto log = inquiry->logs.find(id);
    return log != inquiry->logs.end() && log->second.integrity == LogIntegrity::recreated;
  };
  Eligibility result;
  for (const BrokerId id : difference(partition.assignment.replicas, next.isr)) {
    if (contains(before.isr, id) || contains(before.eligibility.eligible, id))
      (has_lost_records(id) ? result.last_known : result.eligible).push_back(id);
    else if (contains(before.eligibility.last_known, id))
      result.last_known.push_back(id);
  }
  return result;
}

Eligibility EligibleReplicas::after_reassignment(const TopicPartition& tp,
                                                 const LeaderAndIsr& next) const {
  const PartitionPicture& partition = *picture_.partition(tp);
  if (is_reassigned(partition.assignment) &&
      difference(target_of(partition.assignment), next.isr).empty())
    return {};
  Eligibility result = after(tp, next);
  result.eligible = difference(result.eligible, partition.state->isr);
  return result;
}

LeaderAndIsr without_unproven_eligibility(LeaderAndIsr state, ControllerEpoch epoch) {
  if (!guard_on("E3") || state.controller_epoch.value >= epoch.value - 1) return state;
  for (const BrokerId id : std::exchange(state.eligibility.eligible, {}))
    state.eligibility.last_known.push_back(id);
  return state;
}

}  // namespace quokka
