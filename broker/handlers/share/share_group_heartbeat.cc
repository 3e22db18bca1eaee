// ShareGroupHeartbeat (key 76), version 1. A member of a share group joins, stays or leaves, and
// gets its assignment once that is committed. It needs Describe on each topic that it subscribes
// to.
//
// While the features of Kafka 4 are not offered, no group gets its first member. Groups that have
// members continue.
#include <algorithm>
#include <utility>

#include "broker/config/kafka4_features.h"
#include "broker/group/group_coordinator.h"
#include "broker/group/rejected_heartbeats.h"
#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "protocol/messages/share_group_heartbeat.h"

namespace quokka {

namespace share_group_heartbeat {
namespace {

using Response = ShareGroupHeartbeatResponse;

void respond(CallPtr call, std::string_view member_id, const Result<ShareHeartbeatReply>& made) {
  Response response;
  response.error_code = made.code();
  if (!made) {
    response.error_message = made.error().message;
    return reply(std::move(call), response);
  }
  response.member_id = member_id;
  response.member_epoch = made->member_epoch;
  response.heartbeat_interval_ms = made->heartbeat_interval_ms;
  std::vector<std::vector<PartitionIndex>> partitions;
  std::vector<Response::TopicPartitions> topics;
  if (made->assignment) {
    partitions.reserve(made->assignment->size());
    for (const auto& [topic, indexes] : *made->assignment)
      topics.push_back({topic, partitions.emplace_back(indexes.begin(), indexes.end())});
    response.assignment = Response::Assignment{topics};
  }
  reply(std::move(call), response);
}

void handle(CallPtr call, Decoded<ShareGroupHeartbeatRequest> decoded, GroupCoordinator& groups,
            const Kafka4Features& features, const Access& access) {
  const ShareGroupHeartbeatRequest& request = decoded.request;
  ShareHeartbeat beat;
  if (const auto& topics = request.subscribed_topic_names) {
    beat.topics.emplace(topics->begin(), topics->end());
    const auto is_allowed = [&](const std::string& topic) { return access.allows_topic(topic); };
    if (!std::all_of(beat.topics->begin(), beat.topics->end(), is_allowed))
      return refuse<Response>(std::move(call), ErrorCode::TOPIC_AUTHORIZATION_FAILED);
  }
  beat.group = request.group_id;
  beat.member_id = request.member_id;
  beat.member_epoch = request.member_epoch;
  if (request.rack_id) beat.rack_id = *request.rack_id;
  beat.client_id = call->client_id();
  beat.client_host = "/" + call->peer().address;
  if (!features.offered.load())
    beat.why_not_offered = why_not_offered("share groups", features.gate);
  auto done = [call = std::move(call), group = beat.group, client_id = beat.client_id,
               host = beat.client_host,
               member_id = beat.member_id](Result<ShareHeartbeatReply> made) mutable {
    if (!made) log_rejected_heartbeat(group, client_id, host, made.error());
    respond(std::move(call), member_id, made);
  };
  groups.share_heartbeat(std::move(beat), std::move(done));
}

}  // namespace
}  // namespace share_group_heartbeat

void handle_share_group_heartbeat(Services& services, CallPtr call) {
  run_handler(&share_group_heartbeat::handle, services, std::move(call),
              &deny<ShareGroupHeartbeatResponse>);
}

}  // namespace quokka
