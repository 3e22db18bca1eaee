#include "broker/group/group_migration.h"

#include <utility>

#include "broker/group/consumer/classic_words.h"
#include "broker/group/consumer/consumer_change.h"
#include "broker/group/consumer_rebalances.h"
#include "protocol/base/guard.h"

namespace quokka {

namespace {

constexpr const char* kProtocolType = "consumer";

ErrorCode check_identity(const ConsumerGroup& group, const MemberIdentity& member) {
  if (member.instance_id) {
    const std::string* current = group.static_member(*member.instance_id);
    if (current == nullptr) return ErrorCode::UNKNOWN_MEMBER_ID;
    if (*current != member.member_id) return ErrorCode::FENCED_INSTANCE_ID;
  }
  return ErrorCode::NONE;
}

ErrorCode check_classic_member(const ConsumerGroup& group, const MemberIdentity& member, int32_t generation) {
  if (const ErrorCode error = check_identity(group, member); error != ErrorCode::NONE) return error;
  const ConsumerMember* found = group.member(member.member_id);
  if (found == nullptr || !found->is_classic()) return ErrorCode::UNKNOWN_MEMBER_ID;
  return found->assignment.epoch == generation || !guard_on("KIP-848 r") ? ErrorCode::NONE : ErrorCode::ILLEGAL_GENERATION;
}

ConsumerSubscription subscription_of(const JoinGroup& join, ClassicSubscription said) {
  ConsumerSubscription made;
  made.instance_id = join.instance_id;
  made.rack_id = std::move(said.rack_id);
  made.client_id = join.client_id;
  made.client_host = join.client_host;
  made.topics = std::move(said.topics);
  made.rebalance_timeout_ms = join.rebalance_timeout_ms;
  made.classic = ClassicMember{join.session_timeout_ms, join.protocols};
  return made;
}

}  // namespace

void GroupMigration::on_join(Group& group, GroupRequestId request, const JoinGroup& join, GroupTime now, GroupEffects& effects) {
  const auto answer = [&](const std::string& id, ErrorCode error) {
    effects.joins.emplace_back(request, refused_join(id, error));
  };
  const ConsumerGroup& before = *group.consumer;
  const bool is_new = join.member_id.empty();
  const std::string member_id = is_new ? join.instance_id.value_or(join.client_id) + "-" + join.unique : join.member_id;
  const std::string* same_instance = join.instance_id ? before.static_member(*join.instance_id) : nullptr;
  const bool is_known = before.member(member_id) != nullptr || same_instance != nullptr;
  if (topics_.revision() == 0) return answer(join.member_id, ErrorCode::COORDINATOR_LOAD_IN_PROGRESS);
  if (!is_known && before.members().size() >= settings_.consumer.members_max) return answer("", ErrorCode::GROUP_MAX_SIZE_REACHED);
  if (!before.supports(join.protocol_type, join.protocols)) return answer(join.member_id, ErrorCode::INCONSISTENT_GROUP_PROTOCOL);
  if (is_new && join.requires_member_id) return answer(member_id, ErrorCode::MEMBER_ID_REQUIRED);
  if (!is_new) {
    const ErrorCode error = check_identity(before, {join.member_id, join.instance_id, {}});
    if (error != ErrorCode::NONE) return answer(join.member_id, error);
  }
  std::optional<ClassicSubscription> said = read_classic_subscription(join.protocols.front().metadata, topics_);
  if (!said) return answer(join.member_id, ErrorCode::INCONSISTENT_GROUP_PROTOCOL);

  ConsumerChange change(before, topics_, settings_.consumer);
  if (is_new && same_instance != nullptr) change.replace(*same_instance, member_id);
  const AssignedPartitions owned = said->owned;
  const Status done = consumers_.update_member(group, change, member_id, subscription_of(join, *std::move(said)), owned);
  if (!done) return answer(join.member_id, ErrorCode::UNKNOWN_MEMBER_ID);  // its state was written by a later version

  const ConsumerMember& member = *change.group().member(member_id);
  consumers_.begin_session(group, member_id, member, now);
  Group::Timers& timers = group.timers[member_id];
  timers.rebalance_ends = now.mono + Duration::millis(join.rebalance_timeout_ms);  // for its SyncGroup
  groups_.wake_by(group, *timers.rebalance_ends);
  if (is_new || before.member(member_id) == nullptr)
    effects.notes.push_back("Member " + member_id + " joins group " + group.id + " with the classic protocol, group epoch " +
                            std::to_string(change.group().epoch()));
  JoinAnswer made;
  made.member_id = member_id;
  made.generation = member.assignment.epoch;
  made.protocol_type = kProtocolType;
  made.protocol = join.protocols.front().name;
  effects.joins.emplace_back(request, std::move(made));
  effects.answers_what_is_written = true;
  note_member_change(group, change, member_id, now.wall);
  // A static member may have replaced the last member that used the consumer protocol.
  consumers_.downgrade_soon(group, change.group(), now);
  consumers_.write(group, change, effects);
}

SyncAnswer GroupMigration::on_sync(Group& group, const SyncGroup& sync, GroupTime now) {
  const auto refused = [](ErrorCode error) { return SyncAnswer{error, {}, {}, {}}; };
  const ErrorCode error = check_classic_member(*group.consumer, {sync.member_id, sync.instance_id, {}}, sync.generation);
  if (error != ErrorCode::NONE) return refused(error);
  const ConsumerMember& member = *group.consumer->member(sync.member_id);
  const GroupProtocol& protocol = member.subscription.classic->protocols.front();
  if ((sync.protocol_type && sync.protocol_type != kProtocolType) || (sync.protocol && sync.protocol != protocol.name))
    return refused(ErrorCode::INCONSISTENT_GROUP_PROTOCOL);
  // A member that has to give up partitions has joined already, and needs to know which ones it keeps.
  if (group.consumer->epoch() > member.assignment.epoch && member.assignment.state != ReconciliationState::UNREVOKED_PARTITIONS) {
    expect_join(group, sync.member_id, member, now);
    return refused(ErrorCode::REBALANCE_IN_PROGRESS);
  }
  consumers_.begin_session(group, sync.member_id, member, now);
  group.timers[sync.member_id].rebalance_ends.reset();
  return {ErrorCode::NONE, kProtocolType, protocol.name, write_classic_assignment(member.assignment.assigned, group.consumer->topics(), protocol.metadata)};
}

ErrorCode GroupMigration::on_heartbeat(Group& group, const MemberIdentity& identity, int32_t generation, GroupTime now) {
  const ErrorCode error = check_classic_member(*group.consumer, identity, generation);
  if (error != ErrorCode::NONE) return error;
  const ConsumerMember& member = *group.consumer->member(identity.member_id);
  consumers_.begin_session(group, identity.member_id, member, now);
  const ReconciliationState state = member.assignment.state;
  const bool is_behind = member.assignment.epoch < group.consumer->epoch() || state == ReconciliationState::UNREVOKED_PARTITIONS;
  const bool can_have_more = state == ReconciliationState::UNRELEASED_PARTITIONS && !group.consumer->waits_for_others(identity.member_id);
  if (!is_behind && !can_have_more) return ErrorCode::NONE;
  expect_join(group, identity.member_id, member, now);
  return ErrorCode::REBALANCE_IN_PROGRESS;
}

void GroupMigration::expect_join(Group& group, const std::string& member_id, const ConsumerMember& member, GroupTime now) {
  Group::Timers& timers = group.timers[member_id];
  if (!timers.rebalance_ends) timers.rebalance_ends = now.mono + Duration::millis(member.subscription.rebalance_timeout_ms);
  groups_.wake_by(group, *timers.rebalance_ends);
}

std::vector<ErrorCode> GroupMigration::on_leave(Group& group, const std::vector<MemberIdentity>& members, GroupTime now, GroupEffects& effects) {
  std::vector<ErrorCode> errors;
  std::map<std::string, std::string> out;
  for (const MemberIdentity& leaving : members) {
    // An administrator removes a static member by its instance id alone.
    const std::string* current = leaving.instance_id ? group.consumer->static_member(*leaving.instance_id) : nullptr;
    const std::string member_id = current != nullptr && leaving.member_id.empty() ? *current : leaving.member_id;
    ErrorCode error = check_identity(*group.consumer, {member_id, leaving.instance_id, {}});
    const ConsumerMember* member = group.consumer->member(member_id);
    if (error == ErrorCode::NONE && (member == nullptr || out.count(member_id) != 0)) error = ErrorCode::UNKNOWN_MEMBER_ID;
    if (error == ErrorCode::NONE)
      out[member_id] = std::string(member->is_classic() ? "it left" : "a LeaveGroup request removed it") + "; client reason: " + (leaving.reason.empty() ? "not provided" : leaving.reason);
    errors.push_back(error);
  }
  if (!out.empty()) consumers_.remove_members(group, out, now, effects);
  return errors;
}

}  // namespace quokka
