#include "broker/group/group_rebalance.h"

#include <algorithm>
#include <set>

#include "protocol/base/guard.h"

namespace quokka {

namespace {

constexpr Duration kWaitOnceMoreMin = Duration::seconds(1);  // a rebalance time-out may be 0

}  // namespace

// --- Sessions

void GroupRebalance::begin_session(Group& group, GroupMember& member, int64_t timeout_ms, GroupTime now) {
  // A member with a waiting request is alive, and its session continues when that is answered. A new member must not wait for ever.
  if (!member.is_new && (member.joining() || member.syncing)) {
    member.session_ends.reset();
    return;
  }
  member.session_ends = now.mono + Duration::millis(timeout_ms);
  if (!group.sessions_due || *group.sessions_due > *member.session_ends) group.sessions_due = member.session_ends;
  groups_.wake_by(group, *member.session_ends);
}

ErrorCode GroupRebalance::on_heartbeat(Group& group, const MemberIdentity& member, int32_t generation, GroupTime now) {
  if (const ErrorCode error = group.check(member); error != ErrorCode::NONE) return error;
  if (generation != group.generation) return ErrorCode::ILLEGAL_GENERATION;
  if (group.is(GroupState::EMPTY)) return ErrorCode::UNKNOWN_MEMBER_ID;
  extend_session(group, group.member(member.member_id), now);
  return group.is(GroupState::PREPARING_REBALANCE) ? ErrorCode::REBALANCE_IN_PROGRESS : ErrorCode::NONE;
}

// --- Preparing

void GroupRebalance::prepare_if_possible(Group& group, const std::string& reason, GroupTime now, GroupEffects& effects) {
  if (group.can_rebalance()) prepare(group, reason, now, effects);
}

void GroupRebalance::prepare(Group& group, const std::string& reason, GroupTime now, GroupEffects& effects) {
  if (group.is(GroupState::COMPLETING_REBALANCE)) refuse_assignments(group, ErrorCode::REBALANCE_IN_PROGRESS, now, effects);
  group.pending_sync.clear();
  group.sync_until.reset();
  const int64_t timeout_ms = group.rebalance_timeout_ms();
  if (group.is(GroupState::EMPTY)) {
    const int64_t delay_ms = settings_.initial_rebalance_delay_ms;
    group.join_timer = {now.mono + Duration::millis(delay_ms), true, delay_ms, std::max<int64_t>(timeout_ms - delay_ms, 0)};
  } else {
    group.join_timer = {now.mono + Duration::millis(timeout_ms), false, 0, 0};
  }
  groups_.wake_by(group, group.join_timer->at);
  group.transition_to(GroupState::PREPARING_REBALANCE, now);
  ++group.rebalance_count;
  group.rebalances.push_back({now.wall, reason, std::nullopt, -1, 0});
  if (group.rebalances.size() > Group::kRebalancesKept) group.rebalances.pop_front();
  effects.notes.push_back("Preparing to rebalance group " + group.id + " with old generation " + std::to_string(group.generation) +
                          " (reason: " + reason + ")");
  complete_join_if_all(group, now, effects);
}

void GroupRebalance::complete_join_if_all(Group& group, GroupTime now, GroupEffects& effects) {
  if (group.is(GroupState::PREPARING_REBALANCE) && group.join_timer && !group.join_timer->is_initial && group.all_joined())
    complete_join(group, now, effects);
}

void GroupRebalance::on_join_timer(Group& group, GroupTime now, GroupEffects& effects) {
  const Group::JoinTimer timer = *group.join_timer;
  if (timer.is_initial && group.new_member_added && timer.remaining_ms != 0) {
    // Members are still arriving. Waiting for more of them saves a rebalance for each.
    group.new_member_added = false;
    const int64_t delay_ms = std::min<int64_t>(settings_.initial_rebalance_delay_ms, timer.remaining_ms);
    group.join_timer = {now.mono + Duration::millis(delay_ms), true, delay_ms, std::max<int64_t>(timer.remaining_ms - timer.delay_ms, 0)};
    return groups_.wake_by(group, group.join_timer->at);
  }
  complete_join(group, now, effects);
}

bool GroupRebalance::elect_joined_leader(Group& group, GroupEffects& effects) {
  if (!group.leader) return false;
  if (group.member(*group.leader).joining()) return true;
  const auto joined = std::find_if(group.members.begin(), group.members.end(), [](const auto& each) { return each.second.joining().has_value(); });
  if (joined == group.members.end()) return false;
  effects.notes.push_back("Group " + group.id + " has the new leader " + joined->first + ": leader " + *group.leader +
                          " failed to join before the rebalance timeout");
  group.leader = joined->first;
  return true;
}

// All have joined, or time is over. Static members may come back later; others that are missing are out.
void GroupRebalance::complete_join(Group& group, GroupTime now, GroupEffects& effects) {
  group.join_timer.reset();
  std::vector<std::string> missing;
  for (const auto& [id, member] : group.members) {
    if (!member.joining() && !member.is_static()) missing.push_back(id);
  }
  for (const std::string& id : missing) {
    effects.notes.push_back("Group " + group.id + " removed member " + id + ", which did not join before the rebalance timeout");
    drop_member(group, id, effects);
  }
  if (group.is(GroupState::DEAD)) return;
  if (!elect_joined_leader(group, effects) && !group.members.empty()) {
    effects.notes.push_back("Group " + group.id + " cannot complete its rebalance, since no member has rejoined: waiting for them again");
    group.join_timer = {now.mono + std::max(Duration::millis(group.rebalance_timeout_ms()), kWaitOnceMoreMin), false, 0, 0};
    return groups_.wake_by(group, group.join_timer->at);
  }
  begin_generation(group, now, effects);
}

void GroupRebalance::begin_generation(Group& group, GroupTime now, GroupEffects& effects) {
  ++group.generation;
  group.pending_sync.clear();
  if (!group.rebalances.empty()) {
    group.rebalances.back().generation = group.generation;
    group.rebalances.back().members = group.members.size();
  }
  if (group.members.empty()) {
    group.protocol.reset();
    group.note_subscriptions();
    group.transition_to(GroupState::EMPTY, now);
    effects.notes.push_back("Group " + group.id + " with generation " + std::to_string(group.generation) + " is now empty");
    if (!group.rebalances.empty()) group.rebalances.back().ended = now.wall;
    groups_.write(effects, group.id, group.generation, {{group.id, std::nullopt, std::nullopt, group.record({})}}, {});
    return;
  }
  group.protocol = group.select_protocol();
  group.note_subscriptions();
  group.transition_to(GroupState::COMPLETING_REBALANCE, now);
  effects.notes.push_back("Stabilized group " + group.id + " generation " + std::to_string(group.generation) + " with " +
                          std::to_string(group.members.size()) + " members, protocol " + *group.protocol);
  for (auto& [id, member] : group.members) {
    group.answer_join(member, group.current_generation(id), effects);
    extend_session(group, member, now);
    member.is_new = false;
    group.pending_sync.insert(id);
  }
  group.sync_until = now.mono + Duration::millis(group.rebalance_timeout_ms());
  groups_.wake_by(group, *group.sync_until);
}

// --- Completing

void GroupRebalance::on_sync(Group& group, GroupRequestId request, const SyncGroup& sync, GroupTime now, GroupEffects& effects) {
  const auto answer = [&](SyncAnswer made) { effects.syncs.emplace_back(request, std::move(made)); };
  if (const ErrorCode error = group.check({sync.member_id, sync.instance_id, {}}); error != ErrorCode::NONE) return answer(refused_sync(error));
  if (guard_on("sync generation") && sync.generation != group.generation) return answer(refused_sync(ErrorCode::ILLEGAL_GENERATION));
  if ((sync.protocol_type && sync.protocol_type != group.protocol_type) || (sync.protocol && sync.protocol != group.protocol))
    return answer(refused_sync(ErrorCode::INCONSISTENT_GROUP_PROTOCOL));

  GroupMember& member = group.member(sync.member_id);
  switch (group.state) {
    case GroupState::ASSIGNING:
    case GroupState::RECONCILING:
    case GroupState::EMPTY:
    case GroupState::DEAD: return answer(refused_sync(ErrorCode::UNKNOWN_MEMBER_ID));
    case GroupState::PREPARING_REBALANCE: return answer(refused_sync(ErrorCode::REBALANCE_IN_PROGRESS));
    case GroupState::STABLE:
      group.pending_sync.erase(member.id);
      // What was loaded from the log may not be committed. Then another coordinator may give the generation away once more.
      effects.answers_what_is_written = true;
      effects.syncs.emplace_back(request, SyncAnswer{ErrorCode::NONE, group.protocol_type, group.protocol, member.assignment});
      return extend_session(group, member, now);
    case GroupState::COMPLETING_REBALANCE: break;
  }
  member.answer_sync(refused_sync(ErrorCode::REBALANCE_IN_PROGRESS), effects);  // an earlier request
  member.syncing = request;
  group.pending_sync.erase(member.id);
  if (!group.is_leader(member.id)) return;
  groups_.write(
      effects, group.id, group.generation, {{group.id, std::nullopt, std::nullopt, group.record(sync.assignments)}},
      [this, generation = group.generation, assignments = sync.assignments](Group& written, ErrorCode error, GroupTime then, GroupEffects& made) {
        if (written.is(GroupState::COMPLETING_REBALANCE) && written.generation == generation)
          on_assignments_written(written, assignments, error, then, made);
      });
}

void GroupRebalance::on_assignments_written(Group& group, const std::map<std::string, std::string>& assignments, ErrorCode error, GroupTime now,
                                            GroupEffects& effects) {
  if (error == ErrorCode::NONE) return give_assignments(group, assignments, now, effects);
  refuse_assignments(group, group_write_error(error), now, effects);
  prepare_if_possible(group, "the assignment could not be written (" + std::string(name(error)) + ")", now, effects);
}

void GroupRebalance::give_assignments(Group& group, const std::map<std::string, std::string>& assignments, GroupTime now, GroupEffects& effects) {
  group.transition_to(GroupState::STABLE, now);
  if (!group.rebalances.empty()) group.rebalances.back().ended = now.wall;
  for (auto& [id, member] : group.members) {
    const auto assigned = assignments.find(id);
    member.assignment = assigned == assignments.end() ? std::string() : assigned->second;
    if (!member.syncing) continue;
    member.answer_sync(SyncAnswer{ErrorCode::NONE, group.protocol_type, group.protocol, member.assignment}, effects);
    extend_session(group, member, now);
  }
}

void GroupRebalance::refuse_assignments(Group& group, ErrorCode error, GroupTime now, GroupEffects& effects) {
  for (auto& [id, member] : group.members) {
    member.assignment.clear();
    if (!member.syncing) continue;
    member.answer_sync(refused_sync(error), effects);
    extend_session(group, member, now);
  }
}

void GroupRebalance::on_sync_timer(Group& group, GroupTime now, GroupEffects& effects) {
  group.sync_until.reset();
  if (!group.is(GroupState::COMPLETING_REBALANCE) && !group.is(GroupState::STABLE)) return;
  if (group.pending_sync.empty()) return;
  const std::set<std::string> silent = group.pending_sync;
  for (const std::string& id : silent) {
    effects.notes.push_back("Group " + group.id + " removed member " + id + ", which did not send a SyncGroup request in time");
    drop_member(group, id, effects);
  }
  prepare(group, "members did not send SyncGroup in time", now, effects);
}

// --- Leaving

void GroupRebalance::drop_member(Group& group, const std::string& member_id, GroupEffects& effects) {
  if (group.has(member_id)) {
    GroupMember& member = group.member(member_id);
    group.answer_join(member, refused_join("", ErrorCode::UNKNOWN_MEMBER_ID), effects);
    member.answer_sync(refused_sync(ErrorCode::UNKNOWN_MEMBER_ID), effects);
    if (!member.is_new) effects.removed.push_back({group.id, member_id});
  }
  group.remove(member_id);
}

void GroupRebalance::remove_member(Group& group, const std::string& member_id, const std::string& reason, GroupTime now, GroupEffects& effects) {
  drop_member(group, member_id, effects);
  if (group.is(GroupState::STABLE) || group.is(GroupState::COMPLETING_REBALANCE)) return prepare_if_possible(group, reason, now, effects);
  complete_join_if_all(group, now, effects);
}

void GroupRebalance::remove_pending(Group& group, const std::string& member_id, GroupTime now, GroupEffects& effects) {
  group.remove(member_id);
  complete_join_if_all(group, now, effects);
}

std::vector<ErrorCode> GroupRebalance::on_leave(Group& group, const std::vector<MemberIdentity>& members, GroupTime now, GroupEffects& effects) {
  std::vector<ErrorCode> errors;
  for (const MemberIdentity& leaving : members) {
    std::string member_id = leaving.member_id;
    ErrorCode error = ErrorCode::NONE;
    if (member_id.empty()) {
      // An administrator removes a static member by its instance id alone.
      const std::string* current = leaving.instance_id ? group.static_member(*leaving.instance_id) : nullptr;
      if (current != nullptr) member_id = *current;
      else error = ErrorCode::UNKNOWN_MEMBER_ID;
    } else if (group.pending_members.has(member_id)) {
      remove_pending(group, member_id, now, effects);
      errors.push_back(ErrorCode::NONE);
      continue;
    } else {
      error = group.check(leaving);
    }
    if (error == ErrorCode::NONE) {
      const std::string reason = leaving.reason.empty() ? "not provided" : leaving.reason;
      remove_member(group, member_id, "member " + member_id + " left; client reason: " + reason, now, effects);
    }
    errors.push_back(error);
  }
  return errors;
}

// --- Time

void GroupRebalance::on_due(Group& group, GroupTime now, GroupEffects& effects) {
  if (group.join_timer && group.join_timer->at <= now.mono) on_join_timer(group, now, effects);
  if (group.sync_until && *group.sync_until <= now.mono) on_sync_timer(group, now, effects);
  if (group.sessions_due && *group.sessions_due <= now.mono) end_sessions(group, now, effects);
  for (const auto* first = group.pending_members.first(); first != nullptr && first->first <= now.mono; first = group.pending_members.first())
    remove_pending(group, std::string(first->second), now, effects);

  if (group.join_timer) groups_.wake_by(group, group.join_timer->at);
  if (group.sync_until) groups_.wake_by(group, *group.sync_until);
  if (group.sessions_due) groups_.wake_by(group, *group.sessions_due);
  if (!group.pending_members.empty()) groups_.wake_by(group, group.pending_members.first()->first);
}

void GroupRebalance::end_sessions(Group& group, GroupTime now, GroupEffects& effects) {
  std::vector<std::string> silent;
  group.sessions_due.reset();
  for (auto& [id, member] : group.members) {
    if (!member.session_ends) continue;
    if (*member.session_ends > now.mono) {
      group.sessions_due = group.sessions_due ? std::min(*group.sessions_due, *member.session_ends) : *member.session_ends;
    } else if (!member.is_new && (member.joining() || member.syncing)) {
      member.session_ends.reset();
    } else {
      silent.push_back(id);
    }
  }
  for (const std::string& id : silent) {
    if (!group.has(id)) continue;
    effects.notes.push_back("Removing member " + id + " from group " + group.id + ": no heartbeat within its session timeout");
    remove_member(group, id, "no heartbeat of member " + id + " within its session timeout", now, effects);
  }
}

// --- The log

void GroupRebalance::restore(Group& group, const GroupRecord& record, GroupTime now) {
  group.generation = record.generation;
  group.protocol = record.protocol;
  group.state_timestamp_ms = record.state_timestamp_ms < 0 ? std::nullopt : std::optional(record.state_timestamp_ms);
  for (const GroupRecord::Member& each : record.members) {
    GroupMember member;
    member.id = each.id;
    member.instance_id = each.instance_id;
    member.client_id = each.client_id;
    member.client_host = each.client_host;
    member.rebalance_timeout_ms = each.rebalance_timeout_ms;
    member.session_timeout_ms = each.session_timeout_ms;
    member.assignment = each.assignment;
    std::vector<GroupProtocol> protocols = {{record.protocol.value_or(""), each.subscription}};
    if (auto known = group.returning.extract(each.id); !known.empty()) protocols = std::move(known.mapped());
    group.add(std::move(member), std::move(protocols), record.protocol_type);
  }
  group.protocol_type = record.protocol_type.empty() ? std::nullopt : std::optional(record.protocol_type);
  group.leader = record.leader && group.has(*record.leader) ? record.leader
                 : group.members.empty()                    ? std::nullopt
                                                            : std::optional(group.members.begin()->first);
  group.note_subscriptions();
  group.state = group.members.empty() ? GroupState::EMPTY : GroupState::STABLE;
  for (auto& [member_id, member] : group.members) extend_session(group, member, now);
}

}  // namespace quokka
