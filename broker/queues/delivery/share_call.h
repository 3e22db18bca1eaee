// What the handlers of ShareFetch and ShareAcknowledge have in common.
#pragma once

#include <algorithm>
#include <optional>
#include <string_view>
#include <vector>

#include "broker/queues/delivery/share_delivery.h"
#include "broker/replica/current_leaders.h"
#include "broker/request/reply.h"
#include "broker/security/authorizer.h"
#include "broker/subsystem/services.h"

namespace quokka::share_call {

// Checks the ids and the group's ACL, and returns a request without partitions. It also fails
// while a cluster that has never had share groups cannot have them.
Result<ShareRequest> begin_request(std::optional<std::string_view> group,
                                   std::optional<std::string_view> member, int32_t session_epoch,
                                   const Access& access, const Kafka4Features& features,
                                   const ViewHolder& view);

// Appends one batch of acknowledgements of the wire format, or sets `named.validity`.
void add_batch(Offset first, Offset last, const Array<int8_t>& types, bool may_renew,
               ShareRequest::Named& named);

// Sorts the partitions, and rejects a request with too many or with one that is named twice.
Status sort_partitions(std::vector<ShareRequest::Named>& partitions);

// Fills `request.partitions` from the topics of either API.
template <class Message>
Status add_partitions(const Message& message, ShareRequest& request) {
  for (const auto& topic : message.topics) {
    for (const auto& partition : topic.partitions) {
      ShareRequest::Named& named = request.partitions.emplace_back();
      named.id = {topic.topic_id, partition.partition_index};
      named.acknowledges = !partition.acknowledgement_batches.empty();
      for (const auto& batch : partition.acknowledgement_batches) {
        add_batch(batch.first_offset, batch.last_offset, batch.acknowledge_types,
                  message.is_renew_ack, named);
      }
    }
  }
  return sort_partitions(request.partitions);
}

// Passes the request on, and calls `respond` with the result on the connection's loop.
void submit(ShareDelivery& delivery, ShareRequest request, const Access& access, CallPtr call,
            Function<void(CallPtr, ShareResponse)> respond);

// Without a message of ours, clients show their own text for the error code.
inline std::optional<std::string_view> message_of(const Status& status) {
  if (status || status.error().message.empty()) return std::nullopt;
  return status.error().message;
}

template <class Response>
void fail(CallPtr call, const Status& status) {
  Response response;
  response.error_code = status.code();
  response.error_message = message_of(status);
  reply(std::move(call), response);
}

inline bool is_led_elsewhere(const ShareResponse::Part& part) {
  return !part.topic.empty() && (part.fetched.code() == ErrorCode::NOT_LEADER_OR_FOLLOWER ||
                                 part.acknowledged.code() == ErrorCode::NOT_LEADER_OR_FOLLOWER);
}

// Groups the partitions of a response, which have the order of `result.partitions`, by topic.
template <class Topic>
std::vector<Topic> by_topic(const ShareResponse& result,
                            std::vector<typename Topic::PartitionData>& partitions) {
  std::vector<Topic> topics;
  for (size_t first = 0, end = 0; first < partitions.size(); first = end) {
    const TopicId& id = result.partitions[first].id.topic_id;
    while (end < partitions.size() && result.partitions[end].id.topic_id == id) ++end;
    topics.push_back({id, Array<typename Topic::PartitionData>(&partitions[first], end - first)});
  }
  return topics;
}

}  // namespace quokka::share_call
