// The groups of one partition of __consumer_offsets. GroupCore decides, and this class performs: it writes records to the partition's journal, sends
// answers when their records are committed, and runs the timer. GroupCoordinator owns it, and everything runs on one event loop.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/group/deleted_topic_offsets.h"
#include "broker/group/group_core.h"
#include "broker/group/recent_rewinds.h"
#include "broker/group/session_ledger.h"
#include "broker/queues/groups/share_shard.h"
#include "broker/group/view_topics.h"
#include "broker/journal/journal.h"
#include "protocol/base/scope.h"

namespace quokka {

class GroupShard final : public JournalState {
 public:
  // The sources of the cluster's metadata, and whether it may justify a deletion. The references outlive the shard.
  struct Metadata {
    ViewHolder& view;
    ReadTopicZnodes read_topics;
    const DeletionHold& hold;
  };
  GroupShard(GroupSettings settings, Journal::Settings journal, Journal::Ports ports, const Metadata& metadata, ShareGroupPorts share_ports);

  Journal& journal() { return journal_; }
  PartitionIndex index() const { return partition_.partition; }
  // A group id belongs either to a share group or to a group of GroupCore. The requests below reject the ids of share groups, except where noted.
  ShareGroupShard& shares() { return shares_; }
  // NONE if it serves requests, else COORDINATOR_LOAD_IN_PROGRESS or NOT_COORDINATOR.
  ErrorCode readiness() const;

  // --- Requests, only while readiness() is NONE. Each `done` is called once, perhaps before the method returns. If a request writes records, it is
  // answered when they are committed.
  void join(const JoinGroup& join, Function<void(JoinAnswer)> done);
  void sync(const SyncGroup& sync, Function<void(SyncAnswer)> done);
  ErrorCode heartbeat(const std::string& group, const MemberIdentity& member, int32_t generation);
  struct Left {
    ErrorCode error = ErrorCode::NONE;
    std::vector<ErrorCode> members;
  };
  Left leave(const std::string& group, const std::vector<MemberIdentity>& members);
  void consumer_heartbeat(const ConsumerHeartbeat& beat, Function<void(ConsumerHeartbeatAnswer)> done);
  // Answers when all records that the answer tells of are committed.
  using Described = Result<ConsumerGroupDescription>;
  void describe_consumer_group(const std::string& group, Function<void(Described)> done);
  void commit(const OffsetCommit& commit, Function<void(std::vector<ErrorCode>)> done);
  // The same.
  using Fetched = Result<std::vector<FetchedOffset>>;
  void fetch_offsets(const OffsetsWanted& wanted, Function<void(Fetched)> done);
  // Also deletes share groups.
  void delete_group(const std::string& group, Function<void(ErrorCode)> done);
  // An error for each partition, in the order of the request, or one for the group.
  using Deleted = Result<std::vector<ErrorCode>>;
  void delete_offsets(const std::string& group, const std::vector<TopicPartition>& partitions, Function<void(Deleted)> done);
  std::vector<GroupOverview> list() const;  // also share groups
  std::vector<OpenOffset> open_offsets() const { return core_.open_offsets(); }
  GroupDescription describe(const std::string& group) const;

  void on_partitions_deleted(const std::vector<TopicPartition>& partitions);
  void on_topics_replaced();
  void on_retention();
  // Describes, by group id, the offsets or the share state that would be deleted without the DeletionHold.
  using HeldDeletions = std::map<std::string, std::string>;
  HeldDeletions held_deletions() const;

  // --- JournalState
  void apply(const JournalRecord& record) override;
  void apply_marker(ProducerId producer, bool committed) override;
  void on_loaded() override;
  void on_unloaded() override;

 private:
  GroupTime now() const { return {loop_.now(), loop_.wall_now()}; }
  // `written`, unless it is empty, is called once, when all writes are committed or with the first error.
  void perform(GroupEffects effects, Journal::Done written = {});
  void answer_fetch(std::vector<FetchedOffset> fetched, Function<void(Fetched)> done);
  void perform_and_wait(GroupEffects effects);
  void answer(std::vector<std::pair<GroupRequestId, JoinAnswer>> joins, std::vector<std::pair<GroupRequestId, SyncAnswer>> syncs);
  void append(const GroupWrite& write, Journal::Done done);
  void arm_timer();
  MemberSessions sessions() const;
  void append_session_records(std::vector<JournalEntry> entries);
  void schedule_session_check();

  Loop& loop_;
  const TopicPartition partition_;
  const ViewTopics topics_;
  const DeletionHold& hold_;
  const bool has_static_members_;
  GroupCore core_;
  DeletedTopicOffsets deleted_topics_;
  Journal journal_;
  ShareGroupShard shares_;
  GroupRequestId next_request_ = 1;
  std::map<GroupRequestId, Function<void(JoinAnswer)>> joining_;
  std::map<GroupRequestId, Function<void(SyncAnswer)>> syncing_;
  Scope timer_{loop_};
  std::optional<MonoTime> timer_at_;
  SessionLedger session_ledger_;
  RecentRewinds rewinds_;
  Scope session_check_{loop_};
};

}  // namespace quokka
