#include "tools/client/group_member.h"

#include <map>

#include "protocol/records/stored/consumer_protocol.h"
#include "protocol/records/stored/versioned.h"

namespace quokka {
namespace {

constexpr std::string_view kConsumerProtocol = "consumer";

std::vector<uint8_t> encode_subscription(const std::set<std::string>& topics) {
  std::vector<std::string_view> names(topics.begin(), topics.end());
  ConsumerProtocolSubscription subscription;
  subscription.topics = names;
  return versioned(subscription, 1);
}

// A member whose subscription cannot be decoded subscribes to nothing.
SubscribedMember decode_subscriber(const JoinGroupResponse::JoinGroupResponseMember& joined) {
  SubscribedMember member;
  member.id = joined.member_id;
  if (joined.group_instance_id) member.instance_id = std::string(*joined.group_instance_id);
  Arena arena = Arena::for_frame(joined.metadata.size());
  const auto subscription = read_versioned<ConsumerProtocolSubscription>(joined.metadata, arena);
  if (!subscription) return member;
  member.topics.insert(subscription->topics.begin(), subscription->topics.end());
  member.owned_generation = subscription->generation_id;
  for (const auto& topic : subscription->owned_partitions)
    for (const PartitionIndex index : topic.partitions)
      member.owned.insert({std::string(topic.topic), index});
  return member;
}

std::vector<uint8_t> encode_assignment(const std::set<TopicPartition>& assigned) {
  std::map<std::string, std::vector<PartitionIndex>> by_topic;
  for (const TopicPartition& each : assigned) by_topic[each.topic].push_back(each.partition);
  std::vector<ConsumerProtocolAssignment::TopicPartition> topics;
  topics.reserve(by_topic.size());
  for (const auto& [topic, partitions] : by_topic) topics.push_back({topic, partitions});
  ConsumerProtocolAssignment assignment;
  assignment.assigned_partitions = topics;
  return versioned(assignment, 0);
}

}  // namespace

template <class Request>
Request GroupMemberCore::request_of_member() const {
  Request request;
  request.group_id = settings_.group;
  request.member_id = id_;
  if (settings_.instance_id) request.group_instance_id = *settings_.instance_id;
  return request;
}

JoinGroupRequest GroupMemberCore::join(const std::set<std::string>& topics,
                                       std::string_view reason) {
  encoded_.clear();
  encoded_.push_back(encode_subscription(topics));
  protocols_.clear();
  for (const std::string& assignor : settings_.assignors)
    protocols_.push_back({assignor, encoded_.front()});
  auto request = request_of_member<JoinGroupRequest>();
  request.session_timeout_ms = static_cast<int32_t>(settings_.session_timeout.to_millis());
  request.rebalance_timeout_ms = static_cast<int32_t>(settings_.rebalance_timeout.to_millis());
  request.protocol_type = kConsumerProtocol;
  request.protocols = protocols_;
  if (!reason.empty()) request.reason = reason;
  state_ = State::JOINING;
  return request;
}

void GroupMemberCore::on_joined(const JoinGroupResponse& joined) {
  if (joined.error_code == ErrorCode::MEMBER_ID_REQUIRED) id_ = joined.member_id;
  if (joined.error_code != ErrorCode::NONE) return;
  id_ = joined.member_id;
  generation_ = joined.generation_id;
  is_leader_ = joined.leader == joined.member_id;
  subscribers_.clear();
  if (is_leader_)
    for (const auto& member : joined.members) subscribers_.push_back(decode_subscriber(member));
}

std::set<std::string> GroupMemberCore::topics_to_assign() const {
  std::set<std::string> topics;
  for (const SubscribedMember& member : subscribers_)
    topics.insert(member.topics.begin(), member.topics.end());
  return topics;
}

SyncGroupRequest GroupMemberCore::sync(const JoinGroupResponse& joined,
                                       const PartitionCounts& partitions) {
  encoded_.clear();
  assignments_.clear();
  // A static leader that returns finds its group unchanged, and assigns nothing (KIP-814).
  if (is_leader_ && !joined.skip_assignment) {
    Assignments assigned = joined.protocol_name == kCooperativeStickyAssignor
                               ? assign_cooperatively(subscribers_, partitions)
                               : assign_ranges(subscribers_, partitions);
    encoded_.reserve(joined.members.size());
    for (const auto& member : joined.members) {
      encoded_.push_back(encode_assignment(assigned[std::string(member.member_id)]));
      assignments_.push_back({member.member_id, encoded_.back()});
    }
  }
  subscribers_.clear();
  auto request = request_of_member<SyncGroupRequest>();
  request.generation_id = generation_;
  request.protocol_type = kConsumerProtocol;
  request.protocol_name = joined.protocol_name;
  request.assignments = assignments_;
  state_ = State::SYNCING;
  return request;
}

Result<std::set<TopicPartition>> GroupMemberCore::on_synced(Bytes assignment) {
  std::set<TopicPartition> assigned;
  if (!assignment.empty()) {
    Arena arena = Arena::for_frame(assignment.size());
    const auto decoded = read_versioned<ConsumerProtocolAssignment>(assignment, arena);
    if (!decoded)
      return Error{decoded.code(),
                   "group " + settings_.group +
                       ": its leader's assignment cannot be decoded: " + decoded.error().message};
    for (const auto& topic : decoded->assigned_partitions)
      for (const PartitionIndex index : topic.partitions)
        assigned.insert({std::string(topic.topic), index});
  }
  state_ = State::MEMBER;
  return assigned;
}

HeartbeatRequest GroupMemberCore::heartbeat() const {
  auto request = request_of_member<HeartbeatRequest>();
  request.generation_id = generation_;
  return request;
}

LeaveGroupRequest GroupMemberCore::leave(int16_t version, std::optional<std::string_view> reason) {
  leaving_.member_id = id_;
  leaving_.reason = reason;
  LeaveGroupRequest request;
  request.group_id = settings_.group;
  if (version < 3)
    request.member_id = id_;
  else
    request.members = {&leaving_, 1};
  reset();
  return request;
}

void GroupMemberCore::reset() {
  state_ = State::OUT;
  is_leader_ = false;
}

void GroupMemberCore::on_error(ErrorCode code) {
  reset();
  if (code == ErrorCode::UNKNOWN_MEMBER_ID) id_.clear();
  if (code == ErrorCode::UNKNOWN_MEMBER_ID || code == ErrorCode::ILLEGAL_GENERATION)
    generation_ = -1;
}

}  // namespace quokka
