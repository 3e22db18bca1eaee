// The share sessions and share partitions of the groups that belong to one event loop.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "broker/queues/delivery/share_operation.h"

namespace quokka {

struct TopicView;

// Counts the sessions of all shards of a broker against their limits.
struct ShareSessionBudget {
  int64_t sessions_max = 2000;
  int64_t partitions_max = 1'000'000;
  std::atomic<int64_t> sessions{0}, partitions{0};
};

// Checks each request against its share session, finds its partitions, and runs a ShareOperation.
// ShareDelivery owns it, and all calls come on its loop. A group has one shard, so a request needs
// no lock however many partitions it fetches.
class ShareShard {
 public:
  ShareShard(Loop& loop, const SharePorts& ports, ShareSessionBudget& budget)
      : loop_(loop), ports_(ports), budget_(budget) {}

  Loop& loop() const { return loop_; }
  void handle(ShareRequest request, ShareResponded done);
  // Closes the member's session if it still belongs to this connection.
  void on_departure(const std::string& group, const std::string& member,
                    const std::weak_ptr<const void>& connection);
  // Called once a second. It closes the sessions whose connection is gone.
  void on_tick();
  void add_status(ShareStatus& status) const;

 private:
  using PartitionPointer = std::shared_ptr<SharePartition>;
  struct Session {
    struct Entry {
      PartitionPointer partition{};  // null until a lookup has succeeded
      std::optional<ErrorCode> known_error{};
    };
    int32_t next_epoch = 1;
    std::weak_ptr<const void> connection{};
    std::map<TopicIdPartition, Entry> partitions{};
    std::weak_ptr<ShareOperation> operation{};
  };
  using Sessions = std::map<std::pair<std::string, std::string>, Session>;  // by group and member

  Result<Sessions::iterator> session_of(const ShareRequest& request);
  Status update_partitions(Sessions::iterator session, const ShareRequest& request);
  void forget(Sessions::iterator session, const TopicIdPartition& id);
  void close(Sessions::iterator session, bool releases_locks);
  std::vector<ShareSlot> slots_of(ShareRequest& request, Session& session);
  Status look_up(const std::string& group, const TopicView& topic, ShareSlot& slot);
  void respond(const ShareRequest& request, std::vector<ShareSlot> slots, ShareResponded done);

  Loop& loop_;
  const SharePorts ports_;
  ShareSessionBudget& budget_;
  std::map<SharePartitionKey, PartitionPointer> partitions_;
  Sessions sessions_;
  std::map<const ShareOperation*, std::shared_ptr<ShareOperation>> operations_;
  DeliveryCounts dropped_counts_;  // of share partitions that are gone
};

}  // namespace quokka
