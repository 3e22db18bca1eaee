#include "coord/controller/isr_proposal.h"

#include <algorithm>

#include "protocol/base/guard.h"

namespace quokka {

ErrorCode check_isr_proposal(const AlterIsrRequest& request, const AlterIsr& asked,
                             const TopicPartition& tp, const Picture& picture) {
  const PartitionPicture& partition = *picture.partition(tp);
  const LeaderAndIsr& state = *partition.state;
  // The leader knows newer epochs than this broker, so another broker is the controller (H13).
  if (guard_on("H13 c") &&
      (asked.partition_epoch > state.partition_epoch || asked.leader_epoch > state.leader_epoch))
    return ErrorCode::NOT_CONTROLLER;
  if (asked.leader_epoch < state.leader_epoch) return ErrorCode::FENCED_LEADER_EPOCH;
  if (asked.is_withdrawal)
    return request.broker == state.leader ? ErrorCode::NONE : ErrorCode::INVALID_REQUEST;
  // A retry after a lost response succeeds regardless of its partition epoch (H12). The caller
  // detects that the state already matches.
  if (guard_on("H12 c") && request.broker == state.leader && asked.isr == state.isr &&
      asked.recovering == state.recovering)
    return ErrorCode::NONE;
  if (asked.partition_epoch < state.partition_epoch) return ErrorCode::INVALID_UPDATE_VERSION;
  // A recovering leader must be alone in the ISR, and only an election starts a recovery (H15).
  if (guard_on("H15 b") && (asked.recovering && (asked.isr.size() > 1 || !state.recovering)))
    return ErrorCode::INVALID_REQUEST;
  // Unlike in Kafka, only the leader may propose an ISR.
  if (request.broker != state.leader || !contains(asked.isr, state.leader))
    return ErrorCode::INVALID_REQUEST;
  // A suspect that has caught up may join only an ISR that is below min.insync.replicas. A Kafka
  // leader does not report that config, so it may always add a suspect.
  // One that only accepts no connections may also replace a member that cannot fetch.
  const auto fetches = [&](BrokerId id) { return can_fetch(picture, id, tp, state.leader); };
  const auto is_unwanted_suspect = [&](BrokerId id) {
    if (!is_impaired(picture, id, tp, state.leader) || contains(state.isr, id)) return false;
    const auto members =
        fetches(id) ? std::ranges::count_if(state.isr, fetches) : std::ssize(state.isr);
    return asked.min_insync_replicas > 0 && members >= asked.min_insync_replicas;
  };
  for (size_t i = 0; i < asked.isr.size(); ++i) {
    const BrokerId id = asked.isr[i];
    if (!contains(partition.assignment.replicas, id) && !contains(state.isr, id))
      return ErrorCode::INVALID_REQUEST;
    if (std::count(asked.isr.begin(), asked.isr.end(), id) > 1) return ErrorCode::INVALID_REQUEST;
    const BrokerEpoch epoch = i < asked.isr_epochs.size() ? asked.isr_epochs[i] : BrokerEpoch();
    // The broker is not live, is shutting down, or has registered again since the leader saw it
    // fetch (H16, H17).
    if ((guard_on("H16 d") && !picture.is_eligible(id)) || is_unwanted_suspect(id) ||
        has_unusable_log(picture, id, tp) ||
        (guard_on("H17 d") && epoch.value >= 0 && picture.broker(id)->epoch != epoch))
      return request.version > 1 ? ErrorCode::INELIGIBLE_REPLICA
                                 : ErrorCode::OPERATION_NOT_ATTEMPTED;
  }
  return ErrorCode::NONE;
}

}  // namespace quokka
