// AlterShareGroupOffsets (key 91), version 0. It sets the start offsets of a share group without
// members, and discards the delivery state of those partitions. It creates an unknown group, unless
// the features of Kafka 4 are not offered. If a partition is named twice, the last offset counts.
#include <deque>
#include <map>
#include <utility>
#include <vector>

#include "broker/config/kafka4_features.h"
#include "broker/group/group_coordinator.h"
#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/security/audited_changes.h"
#include "protocol/messages/alter_share_group_offsets.h"

namespace quokka {

namespace alter_share_group_offsets {
namespace {

using Response = AlterShareGroupOffsetsResponse;
using TopicResponse = Response::AlterShareGroupOffsetsResponseTopic;
using PartitionResponse = TopicResponse::AlterShareGroupOffsetsResponsePartition;

struct Topic {
  TopicId id;
  ErrorCode error = ErrorCode::NONE;  // the coordinator gets only the topics without an error
  std::map<PartitionIndex, Offset> offsets;
};

struct Alteration {
  CallPtr call;
  std::string group;
  std::map<std::string, Topic> topics;
  Requester requester;
};

void respond(Alteration& alteration, const Result<std::vector<Status>>& results) {
  Response response;
  response.error_code = results.code();
  if (!results) {
    response.error_message = results.error().message;
    return reply(std::move(alteration.call), response);
  }
  std::deque<std::vector<PartitionResponse>> arrays;
  std::vector<TopicResponse> topics;
  auto result = results->begin();
  for (const auto& [topic_name, topic] : alteration.topics) {
    std::vector<PartitionResponse>& partitions = arrays.emplace_back();
    size_t altered = 0;
    for (const auto& [index, offset] : topic.offsets) {
      PartitionResponse& partition = partitions.emplace_back();
      partition.partition_index = index;
      partition.error_code = topic.error;
      if (topic.error != ErrorCode::NONE) continue;
      const Status& status = *result++;
      partition.error_code = status.code();
      if (!status) partition.error_message = status.error().message;
      if (status) ++altered;
    }
    topics.push_back({topic_name, topic.id, partitions});
    if (altered == 0) continue;
    audit_request("Start offsets of share group " + audit_quoted(alteration.group) + " set for " +
                      std::to_string(altered) + " partitions of topic " + audit_quoted(topic_name),
                  alteration.requester);
  }
  response.responses = topics;
  reply(std::move(alteration.call), response);
}

void handle(CallPtr call, Decoded<AlterShareGroupOffsetsRequest> decoded, ViewHolder& views,
            GroupCoordinator& groups, const Kafka4Features& features, const Access& access) {
  Alteration alteration;
  alteration.group = decoded.request.group_id;
  alteration.requester = requester_of(*call);
  for (const auto& named : decoded.request.topics) {
    Topic& topic = alteration.topics[std::string(named.topic_name)];
    for (const auto& each : named.partitions)
      topic.offsets[each.partition_index] = each.start_offset;
  }
  ShareOffsetsChange change;
  change.group = alteration.group;
  if (!features.offered.load())
    change.why_not_offered = why_not_offered("share groups", features.gate);
  const ClusterViewPtr view = views.get();
  for (auto& [topic_name, topic] : alteration.topics) {
    const TopicView* known = view->topic(topic_name);
    if (!access.allows_topic(topic_name)) {
      topic.error = ErrorCode::TOPIC_AUTHORIZATION_FAILED;
    } else if (known == nullptr) {
      topic.error = ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
    } else {
      topic.id = known->id;
      for (const auto& [index, offset] : topic.offsets)
        change.start_offsets.emplace_back(TopicPartition{topic_name, index}, offset);
    }
  }
  alteration.call = std::move(call);
  groups.alter_share_offsets(std::move(change), [pending = std::move(alteration)](
                                                    Result<std::vector<Status>> results) mutable {
    respond(pending, results);
  });
}

}  // namespace
}  // namespace alter_share_group_offsets

void handle_alter_share_group_offsets(Services& services, CallPtr call) {
  run_handler(&alter_share_group_offsets::handle, services, std::move(call),
              &deny<AlterShareGroupOffsetsResponse>);
}

}  // namespace quokka
