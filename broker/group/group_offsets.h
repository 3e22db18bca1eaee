// Committed offsets of the groups of a shard: who may commit and fetch them, and when they expire or are deleted, which also ends groups. Owned by
// GroupCore. PURE.
//
// Offsets change only when their records are applied, so what is here is also in the log. Offsets that a transaction commits are kept apart until its
// marker is applied. A group without members keeps its offsets for offsets.retention.minutes (KIP-211).
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/group/group_rebalance.h"
#include "broker/group/group_table.h"

namespace quokka {

class GroupOffsets {
 public:
  // All outlive it.
  GroupOffsets(const GroupSettings& settings, GroupTable& groups, GroupRebalance& rebalance)
      : settings_(settings), groups_(groups), rebalance_(rebalance) {}

  struct Committed {
    std::vector<ErrorCode> partitions;  // in the order of the request
    GroupEffects effects;
  };
  // NONE for a partition that is in the write of the effects: the caller answers when the result of the write is known.
  Committed on_commit(const OffsetCommit& commit, GroupTime now);

  // UNKNOWN_MEMBER_ID or STALE_MEMBER_EPOCH if a member of the consumer protocol may not fetch.
  ErrorCode check_fetch(const std::string& group, const FetchingMember& member) const;
  // nullopt: all partitions. The caller answers when all records applied so far are committed.
  std::vector<FetchedOffset> fetch(const std::string& group, const std::optional<std::vector<TopicPartition>>& partitions, bool require_stable) const;

  struct Removed {
    ErrorCode error = ErrorCode::NONE;
    std::vector<ErrorCode> partitions;  // of on_delete, in the order of the request; empty with an error
    GroupEffects effects;
  };
  Removed on_delete_group(const std::string& group, GroupTime now);
  Removed on_delete(const std::string& group, const std::vector<TopicPartition>& partitions, GroupTime now);
  GroupEffects on_partitions_deleted(const std::vector<TopicPartition>& partitions, GroupTime now);
  // Removes expired offsets, and groups of which nothing is left.
  GroupEffects on_retention(GroupTime now);

  // --- Offsets of deleted topics. They are marked as obsolete first, because their tombstones may fail to be written.
  using Test = std::function<bool(const TopicPartition&, const OffsetRecord&)>;
  // The topics of the offsets that pass the test and are not obsolete. Includes offsets in open transactions, as does mark_obsolete().
  std::set<std::string> topics_where(const Test& test) const;
  void mark_obsolete(const Test& test);
  struct Obsolete {
    bool any = false;  // there were obsolete offsets, and the caller has to call again later
    GroupEffects effects;
  };
  Obsolete remove_obsolete(GroupTime now);
  struct Removable {
    size_t expired = 0;
    std::set<std::string> topics;  // of the offsets that are obsolete or pass the test
  };
  // By group id. It omits the groups that would lose nothing.
  std::map<std::string, Removable> removable(const Test& test, GroupTime now) const;

  // --- Records that are in the log, in its order. `transaction` is the producer whose open transaction the record belongs to, or -1.
  void apply(Group& group, const TopicPartition& partition, Group::Offset offset, ProducerId transaction);
  void apply_tombstone(Group& group, const TopicPartition& partition, ProducerId transaction);
  void apply_marker(ProducerId producer, bool committed);
  void clear() { open_transactions_.clear(); }

 private:
  ErrorCode check_commit(const Group& group, const OffsetCommit& commit) const;
  static void compare_with_known(const Group& group, GroupWrite& write);
  // Writes tombstones for these offsets. If none remain, the group has no members and `may_end_group` is set, then also for the group, which is dead
  // from then on.
  void remove(Group& group, const std::vector<TopicPartition>& partitions, bool may_end_group, GroupTime now, GroupEffects& effects);

  const GroupSettings& settings_;
  GroupTable& groups_;
  GroupRebalance& rebalance_;
  std::map<ProducerId, std::set<std::string>> open_transactions_;  // groups that may have offsets in them
};

}  // namespace quokka
