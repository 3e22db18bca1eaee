#include "broker/group/group_joining.h"

#include <algorithm>
#include <set>

namespace quokka {

namespace {

// How long a new member waits for its first rebalance before it counts as gone.
constexpr int64_t kNewMemberJoinTimeoutMs = 5 * 60 * 1000;

bool same(const std::vector<GroupProtocol>& a, const std::vector<GroupProtocol>& b) { return a == b; }

bool names_one_twice(const std::vector<GroupProtocol>& protocols) {
  std::set<std::string> names;
  return !std::all_of(protocols.begin(), protocols.end(), [&](const GroupProtocol& each) { return names.insert(each.name).second; });
}

// Only the topics of a consumer count. The rest of its subscription, such as its owned partitions, differs after every restart.
bool changes_topics(const Group& group, const std::vector<GroupProtocol>& before, const GroupMember& member) {
  if (!group.is_consumer_group()) return false;
  const auto used = std::find_if(before.begin(), before.end(), [&](const GroupProtocol& each) { return each.name == group.protocol; });
  return used != before.end() && subscribed_topics(used->metadata) != subscribed_topics(member.metadata(used->name));
}

std::string stated(const std::string& reason) { return reason.empty() ? "not provided" : reason; }

}  // namespace

bool GroupJoining::accepts(const Group& group, const std::string& member_id) const {
  const auto member = group.members.find(member_id);
  const bool is_member = member != group.members.end();
  switch (group.state) {
    case GroupState::EMPTY:
    case GroupState::DEAD: return true;
    case GroupState::PREPARING_REBALANCE: return (is_member && member->second.joining()) || group.joined_count() < settings_.members_max;
    case GroupState::COMPLETING_REBALANCE:
    case GroupState::ASSIGNING:  // of the other protocol
    case GroupState::RECONCILING:
    case GroupState::STABLE: return is_member || group.members.size() < settings_.members_max;
  }
  return false;
}

ErrorCode GroupJoining::check(const JoinGroup& join, GroupEffects& effects) const {
  if (join.session_timeout_ms < settings_.session_timeout_min_ms || join.session_timeout_ms > settings_.session_timeout_max_ms)
    return ErrorCode::INVALID_SESSION_TIMEOUT;
  if (join.protocols.size() > settings_.member_protocols_max) {
    effects.notes.push_back("Client " + join.client_id + " cannot join group " + join.group + ": it supports " +
                            std::to_string(join.protocols.size()) + " protocols, and the maximum is " +
                            std::to_string(settings_.member_protocols_max));
    return ErrorCode::INCONSISTENT_GROUP_PROTOCOL;
  }
  return names_one_twice(join.protocols) ? ErrorCode::INVALID_REQUEST : ErrorCode::NONE;
}

void GroupJoining::on_join(Group& group, GroupRequestId request, const JoinGroup& join, GroupTime now, GroupEffects& effects) {
  if (!accepts(group, join.member_id)) {
    if (group.has(join.member_id))
      rebalance_.drop_member(group, join.member_id, effects);
    else group.remove(join.member_id);
    effects.joins.emplace_back(request, refused_join("", ErrorCode::GROUP_MAX_SIZE_REACHED));
  } else if (join.member_id.empty()) {
    join_new(group, request, join, now, effects);
  } else {
    join_known(group, request, join, now, effects);
  }
  if (group.is(GroupState::PREPARING_REBALANCE)) rebalance_.complete_join_if_all(group, now, effects);
}

void GroupJoining::join_new(Group& group, GroupRequestId request, const JoinGroup& join, GroupTime now, GroupEffects& effects) {
  const auto refuse = [&](ErrorCode error) { effects.joins.emplace_back(request, refused_join("", error)); };
  if (group.is(GroupState::DEAD)) return refuse(ErrorCode::COORDINATOR_NOT_AVAILABLE);
  if (!group.supports(join.protocol_type, join.protocols)) return refuse(ErrorCode::INCONSISTENT_GROUP_PROTOCOL);
  const std::string new_id = (join.instance_id ? *join.instance_id : join.client_id) + "-" + join.unique;
  if (join.instance_id && group.static_member(*join.instance_id) != nullptr) return join_static_again(group, request, join, new_id, now, effects);
  if (!join.instance_id && join.requires_member_id) return give_member_id(group, request, join, new_id, now, effects);
  add_member(group, request, join, new_id, now, effects);
}

void GroupJoining::give_member_id(Group& group, GroupRequestId request, const JoinGroup& join, const std::string& new_id, GroupTime now,
                                  GroupEffects& effects) {
  if (group.pending_members.size() >= settings_.pending_members_max) group.pending_members.erase(std::string(group.pending_members.first()->second));
  const MonoTime until = now.mono + Duration::millis(join.session_timeout_ms);
  group.pending_members.put(new_id, until);
  groups_.wake_by(group, until);
  effects.joins.emplace_back(request, refused_join(new_id, ErrorCode::MEMBER_ID_REQUIRED));
}

void GroupJoining::add_member(Group& group, GroupRequestId request, const JoinGroup& join, const std::string& new_id, GroupTime now,
                              GroupEffects& effects) {
  GroupMember member;
  member.id = new_id;
  member.instance_id = join.member_id.empty() ? join.instance_id : std::nullopt;
  member.client_id = join.client_id;
  member.client_host = join.client_host;
  member.rebalance_timeout_ms = join.rebalance_timeout_ms;
  member.session_timeout_ms = join.session_timeout_ms;
  member.is_new = true;
  if (group.is(GroupState::PREPARING_REBALANCE) && group.generation == 0) group.new_member_added = true;
  const std::string instance = member.instance_id.value_or("");
  GroupMember& added = group.add(std::move(member), join.protocols, join.protocol_type);
  group.begin_join(added, request);
  rebalance_.begin_session(group, added, kNewMemberJoinTimeoutMs, now);
  rebalance_.prepare_if_possible(
      group, "adding new member " + new_id + (instance.empty() ? "" : " with instance id " + instance) + "; client reason: " + stated(join.reason),
      now, effects);
}

void GroupJoining::update_member(Group& group, GroupMember& member, GroupRequestId request, const JoinGroup& join, GroupEffects& effects) {
  group.set_protocols(member, join.protocols);
  member.rebalance_timeout_ms = join.rebalance_timeout_ms;
  member.session_timeout_ms = join.session_timeout_ms;
  group.answer_join(member, refused_join(member.id, ErrorCode::REBALANCE_IN_PROGRESS),
                    effects);  // an earlier request, whose connection is probably closed
  group.begin_join(member, request);
}

void GroupJoining::join_known(Group& group, GroupRequestId request, const JoinGroup& join, GroupTime now, GroupEffects& effects) {
  const auto answer = [&](JoinAnswer made) { effects.joins.emplace_back(request, std::move(made)); };
  if (group.is(GroupState::DEAD)) return answer(refused_join(join.member_id, ErrorCode::COORDINATOR_NOT_AVAILABLE));
  if (!group.supports(join.protocol_type, join.protocols)) return answer(refused_join(join.member_id, ErrorCode::INCONSISTENT_GROUP_PROTOCOL));
  if (group.pending_members.has(join.member_id)) {
    if (join.instance_id) return answer(refused_join("", ErrorCode::UNKNOWN_SERVER_ERROR));  // static members are given none
    return add_member(group, request, join, join.member_id, now, effects);
  }
  if (const ErrorCode error = group.check({join.member_id, join.instance_id, {}}); error != ErrorCode::NONE)
    return answer(refused_join(join.member_id, error));

  GroupMember& member = group.member(join.member_id);
  const bool is_unchanged = same(member.protocols(), join.protocols);
  const auto rejoin = [&](const std::string& why) {
    update_member(group, member, request, join, effects);
    rebalance_.prepare_if_possible(group, why + " " + join.member_id + "; client reason: " + stated(join.reason), now, effects);
  };
  switch (group.state) {
    case GroupState::PREPARING_REBALANCE: return rejoin("joining of member");
    case GroupState::COMPLETING_REBALANCE:
      // It did not receive the answer that it was sent.
      if (is_unchanged) return answer(group.current_generation(member.id));
      return rejoin("changed metadata of member");
    case GroupState::STABLE:
      // A leader joins again when it sees that topics or partitions have changed.
      if (group.is_leader(member.id)) return rejoin("joining again of leader");
      if (!is_unchanged) return rejoin("changed metadata of member");
      {
        JoinAnswer made = group.current_generation(member.id);
        made.members.clear();
        return answer(std::move(made));
      }
    case GroupState::ASSIGNING:
    case GroupState::RECONCILING:
    case GroupState::EMPTY:
    case GroupState::DEAD: return answer(refused_join(join.member_id, ErrorCode::UNKNOWN_MEMBER_ID));
  }
}

// A static member joins without its id, as after a restart: it gets a new id and keeps its place.
void GroupJoining::join_static_again(Group& group, GroupRequestId request, const JoinGroup& join, const std::string& new_id, GroupTime now,
                                     GroupEffects& effects) {
  const std::string old_id = *group.static_member(*join.instance_id);
  Replacement replacement;
  replacement.generation = group.generation;
  replacement.old_id = old_id;
  replacement.new_id = new_id;
  replacement.old_leader = group.leader.value_or("");
  replacement.may_skip_assignment = join.may_skip_assignment;

  GroupMember& member = group.replace_static(*join.instance_id, old_id, new_id);
  group.answer_join(member, refused_join(old_id, ErrorCode::FENCED_INSTANCE_ID), effects);
  member.answer_sync(SyncAnswer{ErrorCode::FENCED_INSTANCE_ID, {}, {}, {}}, effects);
  rebalance_.extend_session(group, member, now);
  replacement.old_protocols = member.protocols();
  replacement.old_rebalance_timeout_ms = member.rebalance_timeout_ms;
  replacement.old_session_timeout_ms = member.session_timeout_ms;
  update_member(group, member, request, join, effects);
  effects.notes.push_back("Static member " + *join.instance_id + " rejoins group " + group.id + ": replacing member id " + old_id + " with " +
                          new_id);

  if (group.is(GroupState::COMPLETING_REBALANCE))
    return rebalance_.prepare(group, "static member " + new_id + " joined again; client reason: " + stated(join.reason), now, effects);
  if (!group.is(GroupState::STABLE)) return;  // it takes part in the rebalance that is being prepared
  if (group.select_protocol() != group.protocol)
    return rebalance_.prepare_if_possible(group, "static member " + new_id + " joined with other protocols; client reason: " + stated(join.reason),
                                          now, effects);
  if (changes_topics(group, replacement.old_protocols, member))
    return rebalance_.prepare_if_possible(group, "static member " + new_id + " subscribed to other topics; client reason: " + stated(join.reason),
                                          now, effects);
  // It keeps its assignment. The new id is written before the member gets it, else a load would bring the old one back (KAFKA-9065).
  std::map<std::string, std::string> assignments;
  for (const auto& [id, each] : group.members) assignments[id] = each.assignment;
  groups_.write(effects, group.id, group.generation, {{group.id, std::nullopt, std::nullopt, group.record(assignments)}},
                [this, replacement = std::move(replacement)](Group& written, ErrorCode error, GroupTime then, GroupEffects& made) {
                  on_replacement_written(written, replacement, error, then, made);
                });
}

void GroupJoining::on_replacement_written(Group& group, const Replacement& replacement, ErrorCode error, GroupTime now, GroupEffects& effects) {
  if (!group.has(replacement.new_id)) return;
  GroupMember& member = group.member(replacement.new_id);
  // If a rebalance began meanwhile, it answers the member's request.
  if (!group.is(GroupState::STABLE) || group.generation != replacement.generation || !member.joining()) return;
  JoinAnswer answer = group.current_generation(member.id);
  const bool is_leader = group.is_leader(member.id);
  if (error != ErrorCode::NONE) {
    answer.error = group_write_error(error);
    answer.member_id.clear();
    answer.leader = replacement.old_leader;
    answer.members.clear();
    group.answer_join(member, std::move(answer), effects);
    group.set_protocols(member, replacement.old_protocols);
    member.rebalance_timeout_ms = replacement.old_rebalance_timeout_ms;
    member.session_timeout_ms = replacement.old_session_timeout_ms;
    rebalance_.extend_session(group, group.replace_static(*member.instance_id, replacement.new_id, replacement.old_id), now);
    return;
  }
  if (!is_leader || !replacement.may_skip_assignment) answer.members.clear();
  // An old client would assign partitions if it knew that it leads. It does not recognize its former id.
  if (!replacement.may_skip_assignment) answer.leader = replacement.old_leader;
  answer.skip_assignment = is_leader && replacement.may_skip_assignment;
  group.answer_join(member, std::move(answer), effects);
  rebalance_.extend_session(group, member, now);
}

}  // namespace quokka
