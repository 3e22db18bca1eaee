#include "broker/peers/leader_epoch_requester.h"

#include <string_view>
#include <utility>
#include <vector>

#include "protocol/base/log.h"
#include "protocol/records/producer_era.h"

namespace quokka {
namespace {

// Every controller that has AlterPartition knows this version.
constexpr int16_t kEpochRequestVersion = 0;

std::string_view epoch_request_advice(ErrorCode error) {
  switch (error) {
    case ErrorCode::FENCED_LEADER_EPOCH:
      return "The controller runs Apache Kafka or an earlier release. Upgrade that broker, or stop "
             "it so that another one becomes the controller";
    case ErrorCode::REPLICA_NOT_AVAILABLE:
      return "A replica that may have newer records is offline or runs Apache Kafka. Start its "
             "broker with Quokka, or decommission "
             "it if it is lost for good";
    case ErrorCode::INVALID_REQUEST:
      return "That epoch is implausibly high, so the place where it is stored is probably damaged";
    default:
      return "The leader will ask again";
  }
}

}  // namespace

void LeaderEpochRequester::request(TopicPartition partition, LeaderEpoch current,
                                   LeaderEpoch above) {
  // The controller recognizes the request for an era by that distance.
  add(std::move(partition), {current, above == one_era_later(current) ? above.next() : above});
}

void LeaderEpochRequester::request_era(TopicPartition partition, LeaderEpoch current) {
  if (const auto above = one_era_later(current)) add(std::move(partition), {current, *above});
}

void LeaderEpochRequester::add(TopicPartition partition, Epochs epochs) {
  loop_.post([this, partition = std::move(partition), epochs] {
    // The requests that are posted already get into the same AlterPartition.
    if (pending_.empty()) loop_.post([this] { send_pending(); });
    pending_[partition] = epochs;
  });
}

void LeaderEpochRequester::send_pending() {
  if (is_in_flight_ || pending_.empty()) return;
  using Topic = AlterPartitionRequest::TopicData;
  const Requests sent = std::exchange(pending_, {});
  std::map<std::string_view, std::vector<Topic::PartitionData>> by_topic;
  for (const auto& [name, epochs] : sent) {
    Topic::PartitionData& partition = by_topic[name.topic].emplace_back();
    partition.partition_index = name.partition;
    partition.leader_epoch = LeaderEpoch(-1);  // see alter_partition.h
    partition.current_leader_epoch = epochs.current;
    partition.leader_epoch_above = epochs.above;
  }
  std::vector<Topic> topics;
  for (const auto& [topic, partitions] : by_topic) topics.push_back({topic, {}, partitions});
  const AlterPartitionRequest message{self_, BrokerEpoch(broker_epoch_.load()), topics};
  is_in_flight_ = true;
  channel_.ask<AlterPartitionResponse>(
      message, kEpochRequestVersion,
      [this, sent](const Result<Answer<AlterPartitionResponse>>& answer) {
        is_in_flight_ = false;
        const ErrorCode error = answer ? answer->message.error_code : answer.code();
        if (error == ErrorCode::NONE)
          log_outcomes(sent, answer->message);
        else
          log_warn_every(Duration::seconds(10),
                         "Failed to request higher leader epochs for {} partitions: AlterPartition "
                         "to the controller failed ({}). Retrying",
                         sent.size(), name(error));
        send_pending();
      });
}

void LeaderEpochRequester::log_outcomes(const Requests& sent,
                                        const AlterPartitionResponse& response) {
  for (const auto& topic : response.topics) {
    for (const auto& each : topic.partitions) {
      const auto found = sent.find({std::string(topic.topic_name), each.partition_index});
      if (found == sent.end()) continue;
      const auto& [partition, epochs] = *found;
      // A mirror repeats its request, which can cross the LeaderAndIsr that grants it.
      const bool is_for_mirror =
          epochs.above == epochs.current || epochs.above == one_era_later(epochs.current);
      if (is_for_mirror && (each.error_code == ErrorCode::NONE ||
                            each.error_code == ErrorCode::NOT_LEADER_OR_FOLLOWER))
        continue;
      if (each.error_code == ErrorCode::NONE)
        log_info(
            "The controller raises the leader epoch of {} from {} to above {}, which ZooKeeper had "
            "lost",
            partition, epochs.current, epochs.above);
      else
        log_warn_every(Duration::seconds(10),
                       "The controller does not raise the leader epoch of {} above {} ({}). {}",
                       partition, epochs.above, name(each.error_code),
                       epoch_request_advice(each.error_code));
    }
  }
}

}  // namespace quokka
