#include "broker/group/group_offsets.h"

#include <algorithm>

#include "protocol/base/guard.h"
#include "protocol/base/text_encoding.h"

namespace quokka {

namespace {

// The tombstones of one batch: some hundred kilobytes.
constexpr size_t kTombstonesMax = 2000;

// Calls f(partition, offset) for the committed offsets of the group and for those in open transactions.
template <class AnyGroup, class F>
void for_each_offset_of(AnyGroup& group, F f) {
  for (auto& [partition, offset] : group.offsets) f(partition, offset);
  for (auto& [producer, open] : group.open_offsets) {
    for (auto& [partition, offset] : open) f(partition, offset);
  }
}

bool is_conditional_without_member(const OffsetCommit& commit) {
  const auto is_conditional = [](const auto& each) { return each.expected.has_value(); };
  return commit.generation < 0 && !commit.partitions.empty() &&
         std::ranges::all_of(commit.partitions, is_conditional);
}

// Records are applied when they are appended, so this also sees the commits that are in flight.
bool has_expected_offset(const Group& group, const OffsetCommit::Partition& wanted) {
  if (group.has_open_offset(wanted.partition)) return false;
  const FetchedOffset& expected = *wanted.expected;
  const auto found = group.offsets.find(wanted.partition);
  if (found == group.offsets.end() || found->second.is_obsolete) return expected.offset == -1;
  const OffsetRecord& stored = found->second.record;
  // A fetch hides the offsets of a replaced topic before they are marked as obsolete.
  if (expected.offset == -1 && !stored.topic_id.is_zero() && !wanted.record.topic_id.is_zero() &&
      stored.topic_id != wanted.record.topic_id)
    return true;
  return stored.offset == expected.offset && stored.is_copied == expected.is_copied &&
         expected.committed_at == WallTime{stored.commit_timestamp_ms};
}

}  // namespace

ErrorCode GroupOffsets::check_commit(const Group& group, const OffsetCommit& commit) const {
  if (group.is(GroupState::DEAD)) return ErrorCode::COORDINATOR_NOT_AVAILABLE;
  // Consumers that assign partitions themselves, and tools, commit without a generation while the group has no members.
  if (commit.generation < 0 && group.is(GroupState::EMPTY)) return ErrorCode::NONE;
  if (is_conditional_without_member(commit)) return ErrorCode::NONE;
  // In a transaction the epoch of the producer fences as well, and old clients send no member id.
  if (commit.generation < 0 && commit.member.member_id.empty() && !commit.member.instance_id)
    return commit.transaction ? ErrorCode::NONE : ErrorCode::UNKNOWN_MEMBER_ID;
  if (group.consumer) {
    const ConsumerMember* member = group.consumer->member(commit.member.member_id);
    if (guard_on("KIP-848 m") && member != nullptr && !member->is_classic() && !commit.knows_member_epochs && !commit.transaction)
      return ErrorCode::UNSUPPORTED_VERSION;
    const ErrorCode error = guard_on("KIP-848 l") ? group.consumer->check_epoch(commit.member.member_id, commit.generation) : ErrorCode::NONE;
    if (error != ErrorCode::STALE_MEMBER_EPOCH) return error;
    // A heartbeat can raise the epoch while a commit is in flight.
    const auto is_still_owned = [&](const OffsetCommit::Partition& each) {
      return group.consumer->has_owned_since(commit.member.member_id, each.partition,
                                             commit.generation);
    };
    if (std::ranges::all_of(commit.partitions, is_still_owned)) return ErrorCode::NONE;
    return commit.transaction ? ErrorCode::ILLEGAL_GENERATION : error;
  }
  if (const ErrorCode error = group.check(commit.member); error != ErrorCode::NONE) return error;
  if (guard_on("generation") && commit.generation != group.generation) return ErrorCode::ILLEGAL_GENERATION;
  // The previous generation has ended, and the members of this one do not know their partitions yet.
  return !commit.transaction && group.is(GroupState::COMPLETING_REBALANCE) ? ErrorCode::REBALANCE_IN_PROGRESS : ErrorCode::NONE;
}

// Sets GroupWrite::may_undo.
void GroupOffsets::compare_with_known(const Group& group, GroupWrite& write) {
  bool advances = false, differs = false;
  for (const StoredGroupRecord& record : write.records) {
    bool is_above_all = true;
    const OffsetRecord* replaced = nullptr;
    const auto compare = [&](const Group::Offsets& known, bool is_replaced) {
      const auto found = known.find(*record.partition);
      if (found == known.end()) return;
      is_above_all = is_above_all && record.offset->offset > found->second.record.offset;
      differs = differs || record.offset->offset < found->second.record.offset;
      if (is_replaced) replaced = &found->second.record;
    };
    compare(group.offsets, true);
    for (const auto& [producer, pending] : group.open_offsets) compare(pending, write.transaction && producer == write.transaction->producer);
    advances = advances || is_above_all;
    differs = differs || replaced == nullptr || replaced->offset != record.offset->offset || replaced->metadata != record.offset->metadata;
  }
  write.may_undo = differs && !advances;
}

GroupOffsets::Committed GroupOffsets::on_commit(const OffsetCommit& commit, GroupTime now) {
  Committed committed;
  committed.partitions.assign(commit.partitions.size(), ErrorCode::NONE);
  const auto refuse = [&](ErrorCode error) {
    std::fill(committed.partitions.begin(), committed.partitions.end(), error);
    return std::move(committed);
  };
  Group* group = groups_.find(commit.group);
  if (group == nullptr && commit.generation >= 0 && !commit.transaction) return refuse(ErrorCode::ILLEGAL_GENERATION);
  if (group == nullptr) group = &groups_.find_or_create(commit.group, now);
  if (const ErrorCode error = check_commit(*group, commit); error != ErrorCode::NONE) return refuse(error);
  const bool is_outsider = !group->is(GroupState::EMPTY) && is_conditional_without_member(commit);
  if (!group->is(GroupState::EMPTY) && !group->consumer && !commit.transaction && !is_outsider)
    rebalance_.extend_session(*group, group->member(commit.member.member_id), now);

  GroupWrite write;
  write.is_offset_commit = true;
  write.transaction = commit.transaction;
  for (size_t i = 0; i < commit.partitions.size(); ++i) {
    const OffsetCommit::Partition& each = commit.partitions[i];
    if (utf16_length(each.record.metadata) > static_cast<size_t>(settings_.offset_metadata_bytes_max)) {
      committed.partitions[i] = ErrorCode::OFFSET_METADATA_TOO_LARGE;
    } else if (is_outsider &&
               (!group->is_consumer_group() || group->is_subscribed_to(each.partition.topic))) {
      committed.partitions[i] = ErrorCode::GROUP_SUBSCRIBED_TO_TOPIC;
    } else if (each.expected && !has_expected_offset(*group, each)) {
      committed.partitions[i] = ErrorCode::UNSTABLE_OFFSET_COMMIT;
    } else {
      write.records.push_back({commit.group, each.partition, each.record, std::nullopt});
    }
  }
  compare_with_known(*group, write);
  if (!write.records.empty()) committed.effects.writes.push_back(std::move(write));
  return committed;
}

ErrorCode GroupOffsets::check_fetch(const std::string& group_id, const FetchingMember& member) const {
  const Group* group = groups_.find(group_id);
  if (group == nullptr || !group->consumer || (!member.member_id && member.epoch < 0)) return ErrorCode::NONE;
  return guard_on("KIP-848 n") ? group->consumer->check_epoch(member.member_id.value_or(""), member.epoch) : ErrorCode::NONE;
}

std::vector<FetchedOffset> GroupOffsets::fetch(const std::string& group_id, const std::optional<std::vector<TopicPartition>>& partitions,
                                               bool require_stable) const {
  std::vector<FetchedOffset> fetched;
  const Group* group = groups_.find(group_id);
  if (group != nullptr && group->is(GroupState::DEAD)) group = nullptr;
  const auto add = [&](const TopicPartition& partition) {
    FetchedOffset each;
    each.partition = partition;
    if (group != nullptr && require_stable && group->has_open_offset(partition)) {
      each.error = ErrorCode::UNSTABLE_OFFSET_COMMIT;
    } else if (group != nullptr) {
      if (const auto found = group->offsets.find(partition); found != group->offsets.end() && !found->second.is_obsolete) {
        each.offset = found->second.record.offset;
        each.leader_epoch = found->second.record.leader_epoch;
        each.metadata = found->second.record.metadata;
        each.committed_at = WallTime{found->second.record.commit_timestamp_ms};
        each.read_per_second = found->second.read_per_second();
        each.topic_id = found->second.record.topic_id;
        each.is_copied = found->second.record.is_copied;
      }
    }
    fetched.push_back(std::move(each));
  };
  if (partitions) {
    for (const TopicPartition& partition : *partitions) add(partition);
  } else if (group != nullptr) {
    for (const auto& [partition, offset] : group->offsets) {
      if (!offset.is_obsolete) add(partition);
    }
  }
  return fetched;
}

// --- Removal

void GroupOffsets::remove(Group& group, const std::vector<TopicPartition>& partitions, bool may_end_group, GroupTime now, GroupEffects& effects) {
  std::vector<StoredGroupRecord> tombstones;
  std::set<TopicPartition> removed;
  for (const TopicPartition& partition : partitions) {
    const bool is_there = group.offsets.count(partition) != 0 || group.has_open_offset(partition);
    if (is_there && removed.insert(partition).second) tombstones.push_back({group.id, partition, std::nullopt, std::nullopt});
  }
  // Runs for all groups at every retention check and deletion of a topic, so it does not copy their offsets if it can count them.
  const auto all = [&group] { return group.open_offsets.empty() ? group.offsets.size() : group.partitions_with_offsets().size(); };
  const bool ends = may_end_group && group.is(GroupState::EMPTY) && removed.size() == all();
  const std::optional<int64_t> state_timestamp_ms = group.state_timestamp_ms;
  if (ends) {
    if (group.generation > 0) tombstones.push_back({group.id, std::nullopt, std::nullopt, std::nullopt});
    if (group.consumer) {
      for (ConsumerRecord& each : group.consumer->tombstones()) tombstones.push_back({group.id, std::nullopt, std::nullopt, std::nullopt, std::move(each)});
    }
    group.transition_to(GroupState::DEAD, now);
    if (tombstones.empty()) return groups_.erase(group.id);  // the log holds no record of it
  }
  // Many tombstones need several batches. The last one ends the group.
  for (size_t at = 0; at < tombstones.size(); at += kTombstonesMax) {
    const auto first = tombstones.begin() + static_cast<std::ptrdiff_t>(at);
    const auto last = tombstones.begin() + static_cast<std::ptrdiff_t>(std::min(tombstones.size(), at + kTombstonesMax));
    groups_.write(effects, group.id, group.generation, {first, last},
                  [state_timestamp_ms](Group& remaining, ErrorCode error, GroupTime /*now*/, GroupEffects& /*effects*/) {
                    if (error == ErrorCode::NONE || !remaining.is(GroupState::DEAD)) return;
                    remaining.state = GroupState::EMPTY;
                    remaining.state_timestamp_ms = state_timestamp_ms;
                  });
  }
}

GroupOffsets::Removed GroupOffsets::on_delete_group(const std::string& group_id, GroupTime now) {
  Removed removed;
  Group* group = groups_.find(group_id);
  if (group == nullptr || group->is(GroupState::DEAD)) {
    removed.error = ErrorCode::GROUP_ID_NOT_FOUND;
  } else if (!group->is(GroupState::EMPTY)) {
    removed.error = ErrorCode::NON_EMPTY_GROUP;
  } else {
    const std::set<TopicPartition> all = group->partitions_with_offsets();
    remove(*group, {all.begin(), all.end()}, true, now, removed.effects);
  }
  return removed;
}

GroupOffsets::Removed GroupOffsets::on_delete(const std::string& group_id, const std::vector<TopicPartition>& partitions, GroupTime now) {
  Removed removed;
  Group* group = groups_.find(group_id);
  if (group == nullptr || group->is(GroupState::DEAD)) {
    removed.error = ErrorCode::GROUP_ID_NOT_FOUND;
    return removed;
  }
  if (!group->is(GroupState::EMPTY) && !group->is_consumer_group()) {
    removed.error = ErrorCode::NON_EMPTY_GROUP;
    return removed;
  }
  std::vector<TopicPartition> eligible;
  for (const TopicPartition& partition : partitions) {
    const bool is_read = !group->is(GroupState::EMPTY) && group->is_subscribed_to(partition.topic);
    removed.partitions.push_back(is_read ? ErrorCode::GROUP_SUBSCRIBED_TO_TOPIC : ErrorCode::NONE);
    if (!is_read) eligible.push_back(partition);
  }
  if (!eligible.empty()) remove(*group, eligible, true, now, removed.effects);
  return removed;
}

GroupEffects GroupOffsets::on_partitions_deleted(const std::vector<TopicPartition>& partitions, GroupTime now) {
  GroupEffects effects;
  for (const std::string& id : groups_.ids()) {
    Group& group = *groups_.find(id);
    // A member that was given its id is about to join.
    remove(group, partitions, group.pending_members.empty(), now, effects);
  }
  return effects;
}

GroupEffects GroupOffsets::on_retention(GroupTime now) {
  GroupEffects effects;
  for (const std::string& id : groups_.ids()) {
    Group& group = *groups_.find(id);
    const std::vector<TopicPartition> expired = group.expired_offsets(now, settings_.offset_retention_ms);
    if (!expired.empty()) effects.notes.push_back("Removing " + std::to_string(expired.size()) + " expired offsets of group " + id);
    remove(group, expired, group.pending_members.empty(), now, effects);
  }
  return effects;
}

// --- Offsets of deleted topics

std::set<std::string> GroupOffsets::topics_where(const Test& test) const {
  std::set<std::string> topics;
  for (const auto& [id, group] : groups_.all()) {
    for_each_offset_of(group, [&](const TopicPartition& partition, const Group::Offset& offset) {
      if (!offset.is_obsolete && test(partition, offset.record)) topics.insert(partition.topic);
    });
  }
  return topics;
}

void GroupOffsets::mark_obsolete(const Test& test) {
  for (auto& [id, group] : groups_.all()) {
    for_each_offset_of(group, [&](const TopicPartition& partition, Group::Offset& offset) {
      if (test(partition, offset.record)) offset.is_obsolete = true;
    });
  }
}

GroupOffsets::Obsolete GroupOffsets::remove_obsolete(GroupTime now) {
  Obsolete obsolete;
  for (const std::string& id : groups_.ids()) {
    Group& group = *groups_.find(id);
    std::set<TopicPartition> partitions;
    for_each_offset_of(group, [&](const TopicPartition& partition, const Group::Offset& offset) {
      if (offset.is_obsolete) partitions.insert(partition);
    });
    if (partitions.empty()) continue;
    obsolete.any = true;
    // A tombstone removes the committed offset and those in open transactions alike, so it must wait while one of them belongs to a new topic.
    for_each_offset_of(group, [&](const TopicPartition& partition, const Group::Offset& offset) {
      if (!offset.is_obsolete) partitions.erase(partition);
    });
    if (partitions.empty() || group.is(GroupState::DEAD)) continue;
    obsolete.effects.notes.push_back("Removing " + std::to_string(partitions.size()) + " offsets of deleted topics from group " + id);
    remove(group, {partitions.begin(), partitions.end()}, group.pending_members.empty(), now, obsolete.effects);
  }
  return obsolete;
}

std::map<std::string, GroupOffsets::Removable> GroupOffsets::removable(const Test& test, GroupTime now) const {
  std::map<std::string, Removable> found;
  for (const auto& [id, group] : groups_.all()) {
    Removable each{group.expired_offsets(now, settings_.offset_retention_ms).size(), {}};
    for_each_offset_of(group, [&](const TopicPartition& partition, const Group::Offset& offset) {
      if (offset.is_obsolete || test(partition, offset.record)) each.topics.insert(partition.topic);
    });
    if (each.expired > 0 || !each.topics.empty()) found.emplace(id, std::move(each));
  }
  return found;
}

// --- The log

void GroupOffsets::apply(Group& group, const TopicPartition& partition, Group::Offset offset, ProducerId transaction) {
  if (transaction.value < 0) return group.put_offset(partition, std::move(offset));
  group.open_offsets[transaction][partition] = std::move(offset);
  open_transactions_[transaction].insert(group.id);
}

void GroupOffsets::apply_tombstone(Group& group, const TopicPartition& partition, ProducerId transaction) {
  if (transaction.value < 0) group.offsets.erase(partition);
  if (guard_on("H54 a")) group.drop_open_offset(partition, transaction);
}

void GroupOffsets::apply_marker(ProducerId producer, bool committed) {
  auto node = open_transactions_.extract(producer);
  if (node.empty()) return;
  for (const std::string& id : node.mapped()) {
    Group* group = groups_.find(id);
    if (group == nullptr) continue;  // deleted, and its open offsets with it
    auto offsets = group->open_offsets.extract(producer);
    if (offsets.empty() || !committed) continue;
    for (auto& [partition, offset] : offsets.mapped()) group->put_offset(partition, std::move(offset));
  }
}

}  // namespace quokka
