// The group coordinator of a broker. It has one GroupShard for each partition of __consumer_offsets that the broker leads, spread over the event
// loops, and passes each request to the shard of its group. The node owns it.
//
// Any thread may call it. `done` is called once, on any thread. Besides the errors of the shard it answers INVALID_GROUP_ID,
// COORDINATOR_LOAD_IN_PROGRESS and NOT_COORDINATOR.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "broker/group/group_shard.h"
#include "broker/group/pattern_matcher.h"
#include "broker/journal/coordinator_shards.h"
#include "coord/view/cluster_view.h"

namespace quokka {

class GroupCoordinator {
 public:
  struct Settings {
    GroupSettings groups;
    Journal::Settings journal;  // without the partition
    Duration retention_check = Duration::seconds(600);
  };
  // All outlive it. When it is destroyed, the loops and the pool have stopped.
  struct Ports {
    std::vector<Loop*> loops;
    Pool& pool;
    JournalLogs& logs;
    ViewHolder& view;
    CoordinatorTopic& topic;  // __consumer_offsets
    Random& random;
    ReadTopicZnodes read_topics;
    ShareGroupPorts shares;
    const DeletionHold& hold = kNoDeletionHold;
  };

  GroupCoordinator(Settings settings, Ports ports);
  GroupCoordinator(const GroupCoordinator&) = delete;
  GroupCoordinator& operator=(const GroupCoordinator&) = delete;

  // Begins the regular checks for expired offsets.
  void start();
  // Unloads every shard. Waiting and later requests are answered NOT_COORDINATOR. When `done` runs, on any thread, no log is written any more.
  void stop(Task done);

  // The partition of __consumer_offsets that holds the group. nullopt: the topic does not exist or is not known yet, and the client has to ask again.
  std::optional<PartitionIndex> partition_of(std::string_view group) { return ports_.topic.partition_of(group); }
  void on_view() { ports_.topic.on_view(); }

  // --- Leadership of partitions of __consumer_offsets, in the order in which it changes.
  void lead(PartitionIndex partition, LeaderEpoch epoch);
  // Without an epoch the partition was deleted.
  void resign(PartitionIndex partition, std::optional<LeaderEpoch> epoch);
  // Deletes the offsets of partitions that were deleted.
  void on_partitions_deleted(const std::vector<TopicPartition>& partitions);
  // Topics have left the view or have another id, although no deletion was reported. Their offsets are checked against ZooKeeper.
  void on_topics_replaced();

  // --- Requests
  void join(JoinGroup join, Function<void(JoinAnswer)> done);  // sets `unique`
  void sync(SyncGroup sync, Function<void(SyncAnswer)> done);
  void heartbeat(std::string group, MemberIdentity member, int32_t generation, Function<void(ErrorCode)> done);
  void leave(std::string group, std::vector<MemberIdentity> members, Function<void(GroupShard::Left)> done);
  void consumer_heartbeat(ConsumerHeartbeat beat, Function<void(ConsumerHeartbeatAnswer)> done);  // sets `unique`
  PatternMatcher& patterns() { return patterns_; }  // for ConsumerHeartbeat::match
  void describe_consumer_group(std::string group, Function<void(GroupShard::Described)> done);
  void commit(OffsetCommit commit, Function<void(std::vector<ErrorCode>)> done);
  // Ends a transaction in this partition of __consumer_offsets. NOT_LEADER_OR_FOLLOWER if this broker does not coordinate it.
  void write_marker(PartitionIndex partition, ProducerId producer, ProducerEpoch epoch, EndTransactionMarker marker, TransactionGuard guard,
                    Function<void(ErrorCode)> done);
  void fetch_offsets(OffsetsWanted wanted, Function<void(GroupShard::Fetched)> done);
  void describe(std::string group, Function<void(Result<GroupDescription>)> done);
  // All groups that this broker coordinates. COORDINATOR_LOAD_IN_PROGRESS if a shard is being loaded.
  void list(Function<void(ErrorCode, std::vector<GroupOverview>)> done);
  struct Committed {
    std::vector<int32_t> partitions;  // of __consumer_offsets
    std::vector<GroupOverview> groups;
    std::vector<OpenOffset> open_offsets;
  };
  // The loaded shards and their groups, once all that they have written so far is committed. A shard that cannot commit is left out.
  void list_committed(Function<void(Committed)> done);
  void loads(Function<void(CoordinatorLoads)> done) { shards_.loads(std::move(done)); }
  void held_deletions(Function<void(GroupShard::HeldDeletions)> done);
  void delete_group(std::string group, Function<void(ErrorCode)> done);
  void delete_offsets(std::string group, std::vector<TopicPartition> partitions, Function<void(GroupShard::Deleted)> done);

  // --- Share groups. list() and delete_group() also cover them.
  void share_heartbeat(ShareHeartbeat beat, Function<void(Result<ShareHeartbeatReply>)> done);
  void describe_share_group(std::string group, Function<void(Result<ShareGroupDescription>)> done);
  void describe_share_offsets(ShareOffsetsQuery query, Function<void(Result<ShareOffsets>)> done);
  void alter_share_offsets(ShareOffsetsChange change, ShareGroupShard::Changed done);
  void delete_share_offsets(std::string group, std::vector<std::string> topics, ShareGroupShard::Changed done);

 private:
  // Calls f(shard, done) on the shard's loop if the shard is ready, else refuse(error, done).
  template <class Done, class F, class Refuse>
  void with_shard(const std::string& group, Done done, F f, Refuse refuse) {
    shards_.with_shard_of(group, std::move(done), std::move(f), std::move(refuse));
  }

  const Settings settings_;
  const Ports ports_;
  PatternMatcher patterns_{*ports_.loops.front(), ports_.pool, ports_.view, {}};
  CoordinatorShards<GroupShard> shards_;
};

}  // namespace quokka
