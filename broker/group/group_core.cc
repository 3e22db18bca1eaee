#include "broker/group/group_core.h"

#include <algorithm>
#include <utility>

namespace quokka {

// --- Members of the classic protocol

GroupEffects GroupCore::on_join(GroupRequestId request, const JoinGroup& join, GroupTime now) {
  GroupEffects effects;
  ErrorCode error = joining_.check(join, effects);
  Group* found = groups_.find(join.group);
  if (error == ErrorCode::NONE && found == nullptr && !join.member_id.empty()) error = ErrorCode::UNKNOWN_MEMBER_ID;
  if (error != ErrorCode::NONE) {
    effects.joins.emplace_back(request, refused_join(join.member_id, error));
    return effects;
  }
  Group& group = found != nullptr ? *found : groups_.find_or_create(join.group, now);
  if (group.consumer && !group.consumer->members().empty()) {
    migration_.on_join(group, request, join, now, effects);
    return effects;
  }
  if (group.consumer && group.is(GroupState::EMPTY)) consumers_.end_protocol(group, now, effects);
  joining_.on_join(group, request, join, now, effects);
  return effects;
}

GroupEffects GroupCore::on_sync(GroupRequestId request, const SyncGroup& sync, GroupTime now) {
  GroupEffects effects;
  Group* group = groups_.find(sync.group);
  if (group == nullptr) {
    effects.syncs.emplace_back(request, refused_sync(ErrorCode::UNKNOWN_MEMBER_ID));
  } else if (group->is(GroupState::DEAD)) {
    effects.syncs.emplace_back(request, refused_sync(ErrorCode::COORDINATOR_NOT_AVAILABLE));
  } else if (group->consumer) {
    effects.answers_what_is_written = true;
    effects.syncs.emplace_back(request, migration_.on_sync(*group, sync, now));
  } else {
    rebalance_.on_sync(*group, request, sync, now, effects);
  }
  return effects;
}

ErrorCode GroupCore::on_heartbeat(const std::string& group_id, const MemberIdentity& member, int32_t generation, GroupTime now) {
  Group* group = groups_.find(group_id);
  if (group == nullptr) return ErrorCode::UNKNOWN_MEMBER_ID;
  if (group->is(GroupState::DEAD)) return ErrorCode::COORDINATOR_NOT_AVAILABLE;
  return group->consumer ? migration_.on_heartbeat(*group, member, generation, now) : rebalance_.on_heartbeat(*group, member, generation, now);
}

GroupCore::Left GroupCore::on_leave(const std::string& group_id, const std::vector<MemberIdentity>& members, GroupTime now) {
  Left left;
  Group* group = groups_.find(group_id);
  if (group == nullptr)
    left.members.assign(members.size(), ErrorCode::UNKNOWN_MEMBER_ID);
  else if (group->is(GroupState::DEAD))
    left.error = ErrorCode::COORDINATOR_NOT_AVAILABLE;
  else if (group->consumer)
    left.members = migration_.on_leave(*group, members, now, left.effects);
  else
    left.members = rebalance_.on_leave(*group, members, now, left.effects);
  return left;
}

// --- Time

GroupEffects GroupCore::on_time(GroupTime now) {
  GroupEffects effects;
  for (Group* group : groups_.take_due(now.mono)) {
    consumers_.on_due(*group, now, effects);
    rebalance_.on_due(*group, now, effects);
  }
  return effects;
}

MemberSessions GroupCore::sessions() const {
  MemberSessions all;
  for (const auto& [id, group] : groups_.all()) {
    for (const auto& [member_id, member] : group.members) {
      if (member.session_ends && !member.joining() && !member.syncing)
        all[{id, member_id}] = *member.session_ends;
    }
    for (const auto& [member_id, timers] : group.timers) {
      if (timers.session_ends) all[{id, member_id}] = *timers.session_ends;
    }
  }
  return all;
}

void GroupCore::end_session_at(const GroupMemberKey& member, MonoTime end) {
  Group* group = groups_.find(member.group);
  if (group == nullptr) return;
  if (group->has(member.member_id)) {
    group->member(member.member_id).session_ends = end;
    group->sessions_due = std::min(group->sessions_due.value_or(end), end);
  } else if (group->timers.contains(member.member_id)) {
    group->timers[member.member_id].session_ends = end;
  }
  groups_.wake_by(*group, end);
}

// --- The log

void GroupCore::apply(const StoredGroupRecord& record, Offset batch_offset, ProducerId transaction, GroupTime now) {
  if (record.consumer) return apply_consumer(record, now);
  if (record.metadata) return apply_classic(record.group, *record.metadata, now);
  if (record.partition && record.offset)
    return offsets_.apply(groups_.find_or_create(record.group, now), *record.partition, {*record.offset, batch_offset}, transaction);

  // A tombstone, of an offset or of a classic group.
  Group* group = groups_.find(record.group);
  if (group == nullptr) return;
  if (record.partition)
    offsets_.apply_tombstone(*group, *record.partition, transaction);
  else
    group->loaded.reset();
  if (group->consumer) return;
  const bool is_over = loading_ ? !group->loaded : group->is(GroupState::DEAD) && (!record.partition || group->generation == 0);
  if (is_over && !group->has_offsets()) groups_.erase(record.group);
}

void GroupCore::apply_classic(const std::string& group_id, const GroupRecord& record, GroupTime now) {
  if (loading_) {
    groups_.find_or_create(group_id, now).loaded = record;
    return;
  }
  // A classic group in memory is already as the record says, or later. A group that was of the consumer protocol until now has no classic members
  // yet.
  Group* group = groups_.find(group_id);
  if (group != nullptr && group->members.empty() && !record.members.empty()) rebalance_.restore(*group, record, now);
}

void GroupCore::apply_consumer(const StoredGroupRecord& record, GroupTime now) {
  const bool is_tombstone = std::visit([](const auto& each) { return !each.value; }, *record.consumer);
  Group* group = groups_.find(record.group);
  if (is_tombstone && (group == nullptr || !group->consumer)) return;
  if (group == nullptr) group = &groups_.find_or_create(record.group, now);
  if (!group->consumer) group->begin_consumer_protocol();
  group->consumer->apply(*record.consumer);
  // The later record takes precedence over that of a classic group, which a broker without this protocol may have written in between.
  if (loading_ && !is_tombstone) group->loaded.reset();
  if (group->consumer->is_over()) {
    group->end_consumer_protocol(now);
    const bool is_over = loading_ ? !group->loaded : group->is(GroupState::DEAD);
    if (is_over && !group->has_offsets()) groups_.erase(record.group);
  } else if (!loading_) {
    group->note_consumer_state(now);
  }
}

GroupEffects GroupCore::on_loaded(GroupTime now) {
  loading_ = false;
  GroupEffects effects;
  for (auto& [id, group] : groups_.all()) {
    // The classic group was written later, by a broker that does not know the consumer protocol.
    if (group.consumer && group.loaded) consumers_.end_protocol(group, now, effects);
    if (group.consumer) consumers_.on_loaded(group, now);
    if (!group.loaded) continue;
    const GroupRecord record = std::move(*group.loaded);
    group.loaded.reset();
    rebalance_.restore(group, record, now);
    if (group.members.size() > settings_.members_max) rebalance_.prepare(group, "it was loaded with more than group.max.size members", now, effects);
  }
  return effects;
}

GroupEffects GroupCore::on_unloaded() {
  GroupEffects effects;
  for (auto& [id, group] : groups_.all()) {
    for (auto& [member_id, member] : group.members) {
      group.answer_join(member, refused_join(member_id, ErrorCode::NOT_COORDINATOR), effects);
      member.answer_sync(refused_sync(ErrorCode::NOT_COORDINATOR), effects);
    }
  }
  groups_.clear();
  offsets_.clear();
  loading_ = true;
  return effects;
}

// --- Descriptions

std::vector<OpenOffset> GroupCore::open_offsets() const {
  std::vector<OpenOffset> all;
  for (const auto& [id, group] : groups_.all())
    for (const auto& [producer, offsets] : group.open_offsets)
      for (const auto& [partition, offset] : offsets) all.push_back({id, partition, offset.record.offset});
  return all;
}

std::vector<GroupOverview> GroupCore::list() const {
  std::vector<GroupOverview> all;
  for (const auto& [id, group] : groups_.all()) {
    const size_t members = group.consumer ? group.consumer->members().size() : group.members.size();
    all.push_back(
        {id, group.protocol_type.value_or(""), group.state, members, group.offsets.size(), group.rebalance_count, group.consumer.has_value()});
  }
  return all;
}

GroupDescription GroupCore::describe(const std::string& group_id) const {
  const Group* group = groups_.find(group_id);
  if (group == nullptr) return {};
  if (!group->consumer) return group->describe();
  // A group of the consumer protocol is Dead here, as in Kafka. Only Quokka's own clients ask for the rebalances.
  GroupDescription dead;
  dead.is_other_type = true;
  dead.rebalances.assign(group->rebalances.begin(), group->rebalances.end());
  return dead;
}

Result<ConsumerGroupDescription> GroupCore::describe_consumer_group(const std::string& group_id) const {
  const Group* group = groups_.find(group_id);
  if (group == nullptr || group->is(GroupState::DEAD)) return Error{ErrorCode::GROUP_ID_NOT_FOUND, "Group " + group_id + " not found."};
  if (!group->consumer) return Error{ErrorCode::GROUP_ID_NOT_FOUND, "Group " + group_id + " is not a consumer group."};
  return group->consumer->describe(settings_.consumer.assignors.front());
}

}  // namespace quokka
