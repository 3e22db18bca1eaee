// AlterPartition (key 56), versions 0-3: leaders propose in-sync sets to the controller (KIP-497), which writes them.
//
// Refused as a whole: NOT_CONTROLLER, STALE_BROKER_EPOCH. Version 1 brought the recovery state, version 2 topic ids instead of names (UNKNOWN_TOPIC_ID)
// and INELIGIBLE_REPLICA where OPERATION_NOT_ATTEMPTED was, version 3 the epoch of each member (KIP-903).
#include <deque>
#include <map>
#include <vector>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/request/named_partitions.h"
#include "coord/controller/runner.h"
#include "protocol/messages/alter_partition.h"

namespace quokka {

namespace alter_partition {
namespace {

using Topic = AlterPartitionResponse::TopicData;

AlterIsr proposal_of(const AlterPartitionRequest::TopicData& topic, const AlterPartitionRequest::TopicData::PartitionData& partition, int16_t version,
                     const std::string& name) {
  AlterIsr proposal;
  proposal.topic = name;
  proposal.topic_id = topic.topic_id;
  proposal.partition = partition.partition_index;
  proposal.leader_epoch = partition.leader_epoch;
  proposal.leader_epoch_above = partition.leader_epoch_above;
  if (partition.leader_epoch_above.value >= 0) proposal.leader_epoch = partition.current_leader_epoch;
  proposal.partition_epoch = partition.partition_epoch;
  proposal.recovering = partition.leader_recovery_state == 1;
  proposal.min_insync_replicas = partition.min_insync_replicas;
  proposal.shared_end = partition.shared_end;
  proposal.is_withdrawal = partition.is_withdrawal;
  proposal.receivers.assign(partition.receivers.begin(), partition.receivers.end());
  proposal.isr.assign(partition.new_isr.begin(), partition.new_isr.end());
  proposal.isr_epochs.assign(partition.isr_epochs.begin(), partition.isr_epochs.end());
  if (version >= 3) {
    for (const auto& member : partition.new_isr_with_epochs) {
      proposal.isr.push_back(member.broker_id);
      proposal.isr_epochs.push_back(member.broker_epoch);
    }
  }
  return proposal;
}

void answer(CallPtr call, const AlterIsrAnswer& outcome, const TopicNames& names) {
  AlterPartitionResponse response;
  response.error_code = outcome.error;
  if (!outcome.partitions.empty()) {
    response.term = outcome.stamp.term;
    response.term_count = outcome.stamp.count;
  }
  // Partitions of one topic stand together, topics in the order asked.
  std::map<std::pair<std::string, TopicId>, size_t> places;
  std::vector<Topic> topics;
  std::deque<std::vector<Topic::PartitionData>> partitions;
  for (const AlterIsrAnswer::Partition& told : outcome.partitions) {
    const auto [at, added] = places.try_emplace({told.topic, told.topic_id}, topics.size());
    if (added) {
      topics.push_back({names.outward(told.topic), told.topic_id, {}});
      partitions.emplace_back();
    }
    Topic::PartitionData& partition = partitions[at->second].emplace_back();
    partition.partition_index = told.partition;
    partition.error_code = told.error;
    if (told.error != ErrorCode::NONE) continue;
    partition.leader_id = told.state.leader;
    partition.leader_epoch = told.state.leader_epoch;
    partition.isr = told.state.isr;
    partition.has_eligible = !told.state.eligibility.eligible.empty();
    partition.shared_end = told.state.eligibility.shared_end;
    partition.leader_recovery_state = told.state.recovering ? 1 : 0;
    partition.partition_epoch = told.state.partition_epoch;
  }
  for (size_t i = 0; i < topics.size(); ++i) topics[i].partitions = partitions[i];
  response.topics = topics;
  reply(std::move(call), response);
}

void handle(CallPtr call, Decoded<AlterPartitionRequest> decoded, ControllerRunner& controller) {
  using Asked = AlterPartitionRequest::TopicData;
  if (!controller.is_active()) return answer(std::move(call), {ErrorCode::NOT_CONTROLLER, {}}, {});
  // The leader may have given this request up in an earlier term of this broker, and have sent its retry to the controller in between.
  const MonoTime connected_at = call->peer().connected_at;
  if (connected_at != MonoTime() && connected_at < controller.elected_at()) return call->close(kRequestMayBeLate);
  NamedMemory memory;
  memory.add_all(decoded.request.topics, &Asked::topic_name, &Asked::partitions);
  if (!memory.reserve(call, decoded.arena.bytes_used())) return;
  TopicNames names;
  AlterIsrRequest request;
  request.broker = decoded.request.broker_id;
  request.broker_epoch = decoded.request.broker_epoch;
  request.version = call->version();
  request.connected_at = connected_at;
  for (const auto& topic : decoded.request.topics) {
    const std::string name = names.inward(topic.topic_name);
    for (const auto& partition : topic.partitions) request.partitions.push_back(proposal_of(topic, partition, call->version(), name));
  }
  controller.alter_partition(std::move(request), [names = std::move(names), answered = std::move(call)](AlterIsrAnswer outcome) mutable {
    answer(std::move(answered), outcome, names);
  });
}

}  // namespace
}  // namespace alter_partition

void handle_alter_partition(Services& services, CallPtr call) { run_handler(&alter_partition::handle, services, std::move(call), &deny<AlterPartitionResponse>); }

}  // namespace quokka
