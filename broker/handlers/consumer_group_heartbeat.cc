// ConsumerGroupHeartbeat (key 68), versions 0-1: a member of the consumer protocol (KIP-848) joins, is there, changes its mind or leaves; the answer
// tells its epoch and what it is to have, when it is committed to the group's log.
//
// Kafka 3.9 serves this only with KRaft. Quokka lists it in ApiVersions always, but a group can begin to use the protocol only while every registered
// broker serves it (coord/registration/registered_brokers.h); otherwise the answer is UNSUPPORTED_VERSION. Groups that already use it go on. Their
// members reconnect, and need to find the API in ApiVersions then.
//
// Version 1 is from Kafka 4.0, because current clients use the protocol only with it: members choose their own ids (KIP-1082). It can subscribe by a
// regular expression, which needs the features of Kafka 4 (INVALID_REQUEST with the cause) and RE2's syntax (INVALID_REGULAR_EXPRESSION). Members
// need Describe on each topic that they name (TOPIC_AUTHORIZATION_FAILED). An expression matches only the topics that the member may describe.
#include <algorithm>
#include <utility>

#include "broker/config/kafka4_features.h"
#include "broker/group/group_coordinator.h"
#include "broker/group/rejected_heartbeats.h"
#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "protocol/messages/consumer_group_heartbeat.h"

namespace quokka {

namespace consumer_group_heartbeat {
namespace {

using TopicAnswer = ConsumerGroupHeartbeatResponse::TopicPartitions;

ConsumerHeartbeat heartbeat_of(const ConsumerGroupHeartbeatRequest& request, Call& call) {
  ConsumerHeartbeat beat;
  beat.group = request.group_id;
  beat.member_id = request.member_id;
  beat.member_epoch = request.member_epoch;
  if (request.instance_id) beat.instance_id = *request.instance_id;
  if (request.rack_id) beat.rack_id = *request.rack_id;
  beat.rebalance_timeout_ms = request.rebalance_timeout_ms;
  if (request.subscribed_topic_names) beat.topics.emplace(request.subscribed_topic_names->begin(), request.subscribed_topic_names->end());
  if (request.subscribed_topic_regex) beat.topic_regex = *request.subscribed_topic_regex;
  if (request.server_assignor) beat.assignor = *request.server_assignor;
  if (request.topic_partitions) {
    beat.owned.emplace();
    for (const auto& topic : *request.topic_partitions) {
      if (!topic.partitions.empty()) (*beat.owned)[topic.topic_id].insert(topic.partitions.begin(), topic.partitions.end());
    }
  }
  beat.client_id = call.client_id();
  beat.client_host = "/" + call.peer().address;
  return beat;
}

void answer(CallPtr call, const ConsumerHeartbeatAnswer& made) {
  ConsumerGroupHeartbeatResponse response;
  response.error_code = made.error;
  if (!made.message.empty()) response.error_message = made.message;
  response.member_id = made.member_id;
  if (made.error == ErrorCode::NONE) {
    response.member_epoch = made.member_epoch;
    response.heartbeat_interval_ms = made.heartbeat_interval_ms;
  }
  std::vector<std::vector<PartitionIndex>> partitions;
  std::vector<TopicAnswer> topics;
  if (made.assignment) {
    partitions.reserve(made.assignment->size());
    for (const auto& [topic, indexes] : *made.assignment) topics.push_back({topic, partitions.emplace_back(indexes.begin(), indexes.end())});
    response.assignment = ConsumerGroupHeartbeatResponse::Assignment{topics};
  }
  reply(std::move(call), response);
}

void refuse(CallPtr call, ErrorCode error, std::string why) {
  ConsumerHeartbeatAnswer refused;
  refused.error = error;
  refused.message = std::move(why);
  answer(std::move(call), refused);
}

// The answer contains the ids and partitions of the subscribed topics, so the client needs Describe on all of them.
bool sees_topics(const ConsumerGroupHeartbeatRequest& request, const Access& access) {
  const auto& topics = request.subscribed_topic_names;
  return !topics || std::all_of(topics->begin(), topics->end(),
                                [&](std::string_view topic) { return access.allows_topic(topic); });
}

TopicViewer viewer_of(const Peer& peer, const Access& access, const Authorizer& authorizer) {
  if (!authorizer.enabled()) return {};
  return {fmt::format("{} {} {} {}", peer.address, peer.principal.size(), peer.principal, peer.former_principal),
          [access](std::string_view topic) { return access.shows(ResourceType::topic, topic); },
          [&authorizer] { return std::shared_ptr<const void>(authorizer.rules()); }};
}

void respond_denied(CallPtr call, Decoded<ConsumerGroupHeartbeatRequest>, ErrorCode error) {
  refuse(std::move(call), error, {});
}

void handle(CallPtr call, Decoded<ConsumerGroupHeartbeatRequest> decoded, GroupCoordinator& groups, const ConsumerProtocol& consumer_protocol,
            const Kafka4Features& kafka4, const Authorizer& authorizer, const Access& access) {
  const ConsumerGroupHeartbeatRequest& request = decoded.request;
  if (!sees_topics(request, access)) return refuse(std::move(call), ErrorCode::TOPIC_AUTHORIZATION_FAILED, {});
  if (call->version() >= 1 && request.member_id.empty()) return refuse(std::move(call), ErrorCode::INVALID_REQUEST, "MemberId can't be empty.");
  ConsumerHeartbeat beat = heartbeat_of(request, *call);
  beat.may_begin_group = consumer_protocol.offered.load();
  const bool has_regex = beat.topic_regex && !beat.topic_regex->empty() && beat.member_epoch >= kJoinEpoch;
  if (!kafka4.offered.load()) {
    const char* feature =
        has_regex ? "subscriptions by regular expression" : "the migration of live groups";
    if (!beat.may_begin_group) feature = "the consumer protocol";
    beat.why_no_kafka4 = why_not_offered(feature, kafka4.gate);
  }
  beat.match = [&groups, viewer = viewer_of(call->peer(), access, authorizer)](const std::string& expression) {
    return groups.patterns().match(expression, viewer);
  };
  // Waiting for the first result saves the client a retry. The coordinator reports errors.
  const Result<PatternMatchPtr> match = has_regex && beat.why_no_kafka4.empty() ? beat.match(*beat.topic_regex) : PatternMatchPtr();
  Task send = [&groups, beat = std::move(beat), call = std::move(call)]() mutable {
    auto done = [call = std::move(call), group = beat.group, client_id = beat.client_id,
                 host = beat.client_host](ConsumerHeartbeatAnswer made) mutable {
      log_rejected_heartbeat(group, client_id, host, {made.error, made.message});
      answer(std::move(call), made);
    };
    groups.consumer_heartbeat(std::move(beat), std::move(done));
  };
  if (!match || *match == nullptr) return send();
  groups.patterns().when_ready(*match, std::move(send));
}

}  // namespace
}  // namespace consumer_group_heartbeat

void handle_consumer_group_heartbeat(Services& services, CallPtr call) { run_handler(&consumer_group_heartbeat::handle, services, std::move(call), &consumer_group_heartbeat::respond_denied); }

}  // namespace quokka
