// The logs of one log directory that wait for a group commit.
#pragma once

#include <cstddef>
#include <deque>
#include <vector>

#include "broker/log/partition_log.h"
#include "protocol/base/time.h"

namespace quokka {

// Decides how many workers flush the waiting logs, and which logs share a sync. It never delays a
// log while no flush is in progress. DirectoryFlusher owns it, locks it and runs the workers.
//
// With few logs, each gets its own worker at once, which gives the lowest latency. With many logs
// the queue is crowded: one round runs at a time and takes all logs that have arrived meanwhile.
class FlushQueue {
 public:
  // A shared sync can take two flushes of the disk's cache, so it cannot pay off for two logs.
  static constexpr size_t kSharedFrom = 3;

  explicit FlushQueue(size_t workers_max) : workers_max_(workers_max) {}

  void add(PartitionLogPtr log, MonoTime now);
  bool has_waiting() const { return !waiting_.empty(); }
  // True if many logs are waiting or being flushed, or were a short time ago.
  bool is_crowded(MonoTime now) const;
  // Returns true if the caller must start another worker. `shares` is true if the queue is crowded
  // and a shared sync is favored.
  [[nodiscard]] bool claim_worker(bool shares);

  // Returns one log, or at least kSharedFrom that share a sync. The worker calls on_synced() for
  // them, which ends its turn. An empty result ends it too.
  std::vector<PartitionLogPtr> take(bool shares);
  void on_synced(size_t logs);

 private:
  const size_t workers_max_;
  std::deque<PartitionLogPtr> waiting_;  // PartitionLog::flush_wanted keeps out duplicates.
  size_t starting_ = 0;                  // The workers that have not called take() yet.
  size_t rounds_ = 0;                    // The results of take() that are not synced yet.
  size_t syncing_ = 0;                   // The logs in these rounds.
  MonoTime crowded_until_;
};

}  // namespace quokka
