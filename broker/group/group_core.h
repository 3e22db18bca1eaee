// Coordinates the groups of one shard, that is of one partition of __consumer_offsets. GroupShard owns it and calls it on one loop, with the time as
// an argument. It decides and performs nothing: the caller carries out the effects. PURE.
//
// This class finds the group, passes each request to the class that decides about it, and applies the records of the log:
//
//   classic protocol             GroupJoining (JoinGroup), GroupRebalance (SyncGroup, Heartbeat, LeaveGroup, timeouts)
//   consumer protocol (KIP-848)  ConsumerCore; GroupMigration for classic members of such a group
//   committed offsets            GroupOffsets
//
// Offsets and groups of the consumer protocol change only in apply(), with records that are in the log. Members of classic groups live in memory, as
// Kafka's do, and change when the write of their record has succeeded (on_written). A load restores them from the last record, so members survive a
// change of the coordinator, and a rebalance that was under way begins again.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/group/consumer_core.h"
#include "broker/group/group_joining.h"
#include "broker/group/group_migration.h"
#include "broker/group/group_offsets.h"
#include "broker/group/group_rebalance.h"
#include "broker/group/group_table.h"

namespace quokka {

class GroupCore {
 public:
  // `topics` outlives it.
  GroupCore(GroupSettings settings, const GroupTopics& topics) : settings_(std::move(settings)), topics_(topics) {}
  GroupCore(const GroupCore&) = delete;
  GroupCore& operator=(const GroupCore&) = delete;

  // --- Members of the classic protocol. An answer that is not in the effects comes with those of a later call.
  GroupEffects on_join(GroupRequestId request, const JoinGroup& join, GroupTime now);
  GroupEffects on_sync(GroupRequestId request, const SyncGroup& sync, GroupTime now);
  ErrorCode on_heartbeat(const std::string& group, const MemberIdentity& member, int32_t generation, GroupTime now);
  struct Left {
    ErrorCode error = ErrorCode::NONE;
    std::vector<ErrorCode> members;  // in the order of the request; empty with an error
    GroupEffects effects;
  };
  Left on_leave(const std::string& group, const std::vector<MemberIdentity>& members, GroupTime now);

  // --- Members of the consumer protocol.
  using Beat = ConsumerCore::Beat;
  Beat on_consumer_heartbeat(const ConsumerHeartbeat& beat, GroupTime now) { return consumers_.on_heartbeat(beat, now); }
  // GROUP_ID_NOT_FOUND also for a classic group.
  Result<ConsumerGroupDescription> describe_consumer_group(const std::string& group) const;

  // --- Offsets: see GroupOffsets.
  using Committed = GroupOffsets::Committed;
  Committed on_offset_commit(const OffsetCommit& commit, GroupTime now) { return offsets_.on_commit(commit, now); }
  ErrorCode check_fetch(const std::string& group, const FetchingMember& member) const { return offsets_.check_fetch(group, member); }
  std::vector<FetchedOffset> fetch_offsets(const std::string& group, const std::optional<std::vector<TopicPartition>>& partitions,
                                           bool require_stable) const {
    return offsets_.fetch(group, partitions, require_stable);
  }
  using Removed = GroupOffsets::Removed;
  Removed on_delete_group(const std::string& group, GroupTime now) { return offsets_.on_delete_group(group, now); }
  Removed on_offset_delete(const std::string& group, const std::vector<TopicPartition>& partitions, GroupTime now) {
    return offsets_.on_delete(group, partitions, now);
  }
  GroupEffects on_partitions_deleted(const std::vector<TopicPartition>& partitions, GroupTime now) {
    return offsets_.on_partitions_deleted(partitions, now);
  }
  GroupOffsets& offsets() { return offsets_; }
  // To be called every offsets.retention.check.interval.ms.
  GroupEffects on_retention(GroupTime now) { return offsets_.on_retention(now); }

  // --- Descriptions.
  std::vector<GroupOverview> list() const;
  std::vector<OpenOffset> open_offsets() const;
  GroupDescription describe(const std::string& group) const;  // in state Dead if there is none
  // nullptr if there is none.
  const Group* find(const std::string& group) const { return groups_.find(group); }

  // --- Time. on_time() is to be called at wake_at() or later.
  std::optional<MonoTime> wake_at() const { return groups_.next_wake(); }
  GroupEffects on_time(GroupTime now);
  // Omits the members whose JoinGroup or SyncGroup is pending.
  MemberSessions sessions() const;
  // Does nothing if there is no such member.
  void end_session_at(const GroupMemberKey& member, MonoTime end);

  // --- The log.
  // Applies a record, in the order of the log, both after an append and while loading. `transaction` is the producer whose open transaction the
  // record belongs to, or -1.
  void apply(const StoredGroupRecord& record, Offset batch_offset, ProducerId transaction, GroupTime now);
  void apply_marker(ProducerId producer, bool committed) { offsets_.apply_marker(producer, committed); }
  // The result of a write that has a number. Numbers from before on_unloaded() are ignored.
  GroupEffects on_written(uint64_t number, ErrorCode error, GroupTime now) { return groups_.on_written(number, error, now); }
  GroupEffects on_loaded(GroupTime now);
  // Forgets everything. Requests that wait are answered NOT_COORDINATOR.
  GroupEffects on_unloaded();

 private:
  void apply_consumer(const StoredGroupRecord& record, GroupTime now);
  void apply_classic(const std::string& group, const GroupRecord& record, GroupTime now);

  const GroupSettings settings_;
  const GroupTopics& topics_;
  GroupTable groups_;
  GroupRebalance rebalance_{settings_, groups_};
  GroupJoining joining_{settings_, groups_, rebalance_};
  GroupOffsets offsets_{settings_, groups_, rebalance_};
  ConsumerCore consumers_{settings_, topics_, groups_, rebalance_};
  GroupMigration migration_{settings_, topics_, groups_, consumers_};
  bool loading_ = true;
};

}  // namespace quokka
