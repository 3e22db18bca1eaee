// The share coordinator (KIP-932), which stores the state of share partitions.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "broker/log/deletion_hold.h"
#include "broker/queues/state/share_state_shard.h"

namespace quokka {

// The key of FindCoordinator, `group:topicId:partition`. Its hash selects the coordinator.
std::string share_coordinator_key(const SharePartitionKey& key);
// Returns nullopt unless the text is such a key.
std::optional<SharePartitionKey> parse_share_coordinator_key(std::string_view text);

// Has one shard for each partition of __share_group_state that this broker leads. It serves only
// those; ShareStateStore reaches all coordinators. ShareStateSubsystem owns it. Any thread may call
// it, and callbacks run on any thread.
class ShareCoordinator {
 public:
  struct Settings {
    ShareStateCore::Settings core;
    Journal::Settings journal;  // without the partition
    Duration prune_interval = Duration::seconds(300);
  };
  // They must outlive the coordinator, and the loops must run nothing when it is destroyed.
  struct Ports {
    std::vector<Loop*> loops;
    Pool& pool;
    JournalLogs& logs;
    CoordinatorTopic& topic;
    const DeletionHold& hold = kNoDeletionHold;
  };
  using Operation = std::shared_ptr<const ShareStateOperation>;

  ShareCoordinator(Settings settings, Ports ports);

  // Starts the periodic snapshots and pruning.
  void start();
  void stop(Task done) { shards_.stop(std::move(done)); }

  // Returns nullopt while the topic or its number of partitions is unknown.
  std::optional<PartitionIndex> partition_of(const SharePartitionKey& key) {
    return ports_.topic.partition_of(share_coordinator_key(key));
  }
  void on_view() { ports_.topic.on_view(); }
  // Changes of leadership must be reported in their order. No epoch means that the log is gone.
  void lead(PartitionIndex partition, LeaderEpoch epoch) { shards_.lead(partition, epoch); }
  void resign(PartitionIndex partition, std::optional<LeaderEpoch> epoch) {
    shards_.resign(partition, epoch);
  }
  void loads(Function<void(CoordinatorLoads)> done) { shards_.loads(std::move(done)); }

  // Runs a valid operation whose key belongs to `partition`. `done` is never called within this
  // call. Besides the errors of ShareStateStore, it can get NOT_COORDINATOR and
  // COORDINATOR_LOAD_IN_PROGRESS.
  void run(PartitionIndex partition, Operation operation, ShareStateShard::Done done);

 private:
  const Settings settings_;
  const Ports ports_;
  CoordinatorShards<ShareStateShard> shards_;
};

}  // namespace quokka
