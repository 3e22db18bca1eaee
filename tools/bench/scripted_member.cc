#include "tools/bench/scripted_member.h"

#include <utility>

#include "protocol/messages/heartbeat.h"
#include "protocol/messages/leave_group.h"
#include "protocol/messages/sync_group.h"
#include "protocol/records/stored/consumer_protocol.h"
#include "protocol/records/stored/versioned.h"

namespace quokka {
namespace {

constexpr std::string_view kConsumerProtocol = "consumer", kScriptedAssignor = "range";
constexpr int32_t kSessionTimeoutMs = 30000, kRebalanceTimeoutMs = 60000;

std::vector<uint8_t> scripted_assignment(const std::string& topic,
                                         const std::vector<PartitionIndex>& partitions) {
  ConsumerProtocolAssignment::TopicPartition assigned{topic, partitions};
  ConsumerProtocolAssignment assignment;
  assignment.assigned_partitions = {&assigned, 1};
  return versioned(assignment, 0);
}

}  // namespace

Result<std::unique_ptr<ScriptedMember>> ScriptedMember::open(LoadRun& run,
                                                             const ScriptedGroup& group,
                                                             std::function<void()> on_assigned) {
  std::unique_ptr<ScriptedMember> member(new ScriptedMember(run, group, std::move(on_assigned)));
  Result<std::unique_ptr<Stream>> stream = run.loop().connect(group.coordinator);
  if (!stream) return stream.error();
  member->connection_ = std::make_unique<FrameConnection>(
      std::move(*stream),
      [self = member.get()](Bytes answer, MonoTime) { self->on_answer(answer); },
      [&run](const Error& error) { run.fail(error); });
  return member;
}

template <class Request>
void ScriptedMember::ask(const Request& request, int16_t version) {
  Result<std::vector<uint8_t>> frame = frame_of(request, version, run_.settings().client.client_id);
  if (!frame) return run_.fail(frame.error());
  frame_ = std::move(*frame);
  connection_->send(frame_, run_.loop().now());
  connection_->flush();
}

void ScriptedMember::join() {
  std::string_view topic = group_.topic;
  ConsumerProtocolSubscription subscription;
  subscription.topics = {&topic, 1};
  const std::vector<uint8_t> metadata = versioned(subscription, 0);
  JoinGroupRequest::JoinGroupRequestProtocol protocol{kScriptedAssignor, metadata};
  JoinGroupRequest request;
  request.group_id = group_.name;
  request.session_timeout_ms = kSessionTimeoutMs;
  request.rebalance_timeout_ms = kRebalanceTimeoutMs;
  request.member_id = id_;
  request.protocol_type = kConsumerProtocol;
  request.protocols = {&protocol, 1};
  state_ = State::JOINING;
  ask(request, group_.join_version);
}

void ScriptedMember::on_tick(MonoTime now) {
  if (now < due_ || is_unanswered()) return;
  if (state_ == State::OUT) return join();
  if (state_ != State::MEMBER) return;
  due_ = now + kHeartbeatInterval;
  HeartbeatRequest request;
  request.group_id = group_.name;
  request.generation_id = generation_;
  request.member_id = id_;
  ask(request, group_.heartbeat_version);
}

void ScriptedMember::leave() {
  LeaveGroupRequest::MemberIdentity member;
  member.member_id = id_;
  LeaveGroupRequest request;
  request.group_id = group_.name;
  // Either one member, or since version 3 a list.
  if (group_.leave_version < 3)
    request.member_id = id_;
  else
    request.members = {&member, 1};
  state_ = State::LEAVING;
  ask(request, group_.leave_version);
}

void ScriptedMember::on_answer(Bytes answer) {
  run_.count_request();
  Arena arena = Arena::for_frame(answer.size());
  if (state_ == State::JOINING) {
    const auto joined = message_in<JoinGroupResponse>(answer, group_.join_version, arena);
    if (!joined) return run_.fail(joined.error());
    if (joined->error_code == ErrorCode::NONE) return on_joined(*joined);
    if (joined->error_code != ErrorCode::MEMBER_ID_REQUIRED) return on_error(joined->error_code);
    id_ = joined->member_id;
    join();
  } else if (state_ == State::SYNCING) {
    const auto synced = message_in<SyncGroupResponse>(answer, group_.sync_version, arena);
    if (!synced) return run_.fail(synced.error());
    if (synced->error_code != ErrorCode::NONE) return on_error(synced->error_code);
    on_synced(synced->assignment);
  } else if (state_ == State::MEMBER) {
    const auto beat = message_in<HeartbeatResponse>(answer, group_.heartbeat_version, arena);
    if (!beat) return run_.fail(beat.error());
    if (beat->error_code != ErrorCode::NONE) on_error(beat->error_code);
  }
}

void ScriptedMember::on_joined(const JoinGroupResponse& joined) {
  id_ = joined.member_id;
  generation_ = joined.generation_id;
  std::vector<std::vector<uint8_t>> encoded;
  std::vector<SyncGroupRequest::SyncGroupRequestAssignment> assignments;
  if (joined.leader == joined.member_id) {
    // Partitions are dealt out in turn.
    std::vector<std::vector<PartitionIndex>> dealt(joined.members.size());
    for (int32_t i = 0; i < group_.partitions && !dealt.empty(); ++i)
      dealt[static_cast<size_t>(i) % dealt.size()].emplace_back(i);
    for (const auto& partitions : dealt)
      encoded.push_back(scripted_assignment(group_.topic, partitions));
    for (size_t i = 0; i < encoded.size(); ++i)
      assignments.push_back({joined.members[i].member_id, encoded[i]});
  }
  SyncGroupRequest request;
  request.group_id = group_.name;
  request.generation_id = generation_;
  request.member_id = id_;
  request.protocol_type = kConsumerProtocol;
  request.protocol_name = kScriptedAssignor;
  request.assignments = assignments;
  state_ = State::SYNCING;
  ask(request, group_.sync_version);
}

void ScriptedMember::on_synced(Bytes assignment) {
  Arena arena = Arena::for_frame(assignment.size());
  const auto assigned = read_versioned<ConsumerProtocolAssignment>(assignment, arena);
  if (!assigned) return run_.fail(assigned.error());
  partitions_ = 0;
  for (const auto& topic : assigned->assigned_partitions) partitions_ += topic.partitions.size();
  state_ = State::MEMBER;
  due_ = run_.loop().now() + kHeartbeatInterval;
  on_assigned_();
}

void ScriptedMember::on_error(ErrorCode code) {
  partitions_ = 0;
  if (code == ErrorCode::UNKNOWN_MEMBER_ID) id_.clear();
  if (code == ErrorCode::REBALANCE_IN_PROGRESS || code == ErrorCode::ILLEGAL_GENERATION ||
      code == ErrorCode::UNKNOWN_MEMBER_ID)
    return join();
  // The coordinator may not have loaded the group yet.
  if (!is_retriable(code))
    return run_.fail({code, "group " + group_.name + ": " + std::string(name(code))});
  state_ = State::OUT;
  due_ = run_.loop().now() + kHeartbeatInterval;
}

}  // namespace quokka
