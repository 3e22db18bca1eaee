// Runs the flushes of the logs in one log directory.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "broker/log/bounded_pool.h"
#include "broker/log/flush_queue.h"
#include "broker/log/log_directory.h"
#include "broker/log/partition_log.h"
#include "broker/log/shared_sync.h"

namespace quokka {

class Timing;

// Flushes logs on request (group commit) and in the background. The two kinds do not wait for each
// other. Many logs share one sync of the file system where that is safe and faster; otherwise their
// fsyncs overlap. No thread waits for a queued task. LogUpkeep owns one for each log directory and
// decides when a background flush is due.
class DirectoryFlusher {
 public:
  // All references must outlive this object. `on_failure` runs on the pool after a failed flush.
  DirectoryFlusher(Disk& disk, LogScheduler& scheduler, BoundedPool& pool, LogDirectory& directory,
                   std::function<void()> on_failure);

  // --- Start-up, before the first append.
  void time_flushes(Timing& times) { flush_times_ = &times; }
  // Pool. Finds out whether syncs can be shared, and logs the result.
  void open();

  // --- Any thread.
  void flush_soon(PartitionLogPtr log) EXCLUDES(mutex_);

  // --- Pool.
  // Flushes one log by itself. See LogUpkeep::flush.
  Result<Offset> flush(const PartitionLogPtr& log) { return flush_alone(log, nullptr); }
  // Calls must not overlap. Other threads may still be flushing some of the logs when the function
  // returns. The thread that finishes last calls `done`.
  void flush_in_background(const std::vector<PartitionLogPtr>& logs, Task done);

 private:
  // A flush of one log that is in progress.
  struct Begun {
    PartitionLogPtr log;
    std::shared_ptr<Log> flushed;
    Flush flush;
    bool is_durable = false;  // acknowledgements wait for it
    PendingOperations::Operation pending;
  };

  // Returns nullopt if there is nothing to flush or the log may not be flushed now.
  std::optional<Begun> begin_flush(const PartitionLogPtr& log);
  // Returns the recovery point.
  static Offset end_flush(Begun begun, const Status& status);
  // `costs` gets the duration unless it is nullptr.
  Result<Offset> flush_alone(const PartitionLogPtr& log, SharedSync* costs);
  // Syncs the batches of all logs at once. Returns the flushes that have more to do.
  std::vector<Begun> sync_together(std::vector<PartitionLogPtr> logs, SharedSync& shared);
  void finish_flushes(std::vector<Begun> begun);
  void flush_overlapping(std::vector<PartitionLogPtr> logs, Task done);

  bool group_commit_shares() EXCLUDES(mutex_);
  void start_workers() EXCLUDES(mutex_);
  void commit_waiting_logs() EXCLUDES(mutex_);

  Disk& disk_;
  LogScheduler& scheduler_;
  BoundedPool& pool_;
  LogDirectory& directory_;
  const std::function<void()> on_failure_;
  Timing* flush_times_ = nullptr;
  SharedSync group_commit_sync_{scheduler_, pool_};
  SharedSync background_sync_{scheduler_, pool_};

  Mutex mutex_;  // No other lock is taken under it.
  FlushQueue queue_ GUARDED_BY(mutex_);
  // Lets HungDiskMonitor see how long logs with flush.messages=1 wait in `queue_`, as they do when
  // blocked tasks occupy all threads of `pool_`. The operation restarts whenever the queue
  // advances, because a busy queue may never be empty.
  PendingOperations::Operation queue_wait_ GUARDED_BY(mutex_);
};

}  // namespace quokka
