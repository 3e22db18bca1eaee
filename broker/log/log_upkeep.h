// Performs the periodic work on logs and log directories: flushes, checkpoints, retention, producer
// id expiration and renewal of lock files. LogDirectories owns it and calls it from timers. A log
// can also be flushed on demand.
//
// Code that detects a directory failure only marks the directory offline (DirectoryHealth). This
// class reports the failure, exactly once.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "broker/log/log_directory.h"
#include "broker/log/log_scheduler.h"
#include "broker/log/log_table.h"
#include "broker/log/partition_log.h"
#include "protocol/base/function.h"

namespace quokka {

class Timing;

class LogUpkeep {
 public:
  enum class RecoveryPoints { with_flush, by_timer };  // when their checkpoint is written

  // All references must outlive this object.
  LogUpkeep(Disk& disk, LogScheduler& scheduler, std::deque<LogDirectory>& directories,
            LogTable& logs, RecoveryPoints recovery_points)
      : disk_(disk),
        scheduler_(scheduler),
        directories_(directories),
        logs_(logs),
        recovery_points_(recovery_points) {}
  LogUpkeep(const LogUpkeep&) = delete;
  LogUpkeep& operator=(const LogUpkeep&) = delete;

  // Loop. Sets the callback that runs on the loop when a directory goes offline.
  void set_on_offline(Function<void(const FailedDirectory&)> on_offline) {
    on_offline_ = std::move(on_offline);
  }

  // Called before any log is loaded. `times` gets the duration of each flush of a single log, and
  // must outlive this object.
  void time_flushes(Timing& times) { flush_times_ = &times; }

  // --- Any thread.
  // Flushes the log on the pool.
  void flush_soon(PartitionLogPtr log);
  // Reports failed directories. Periodic flushes and checkpoints do so too, so this is only for
  // callers that cannot wait a second.
  void report_failures();

  // --- One log. Pool. These functions block on disk I/O and take the partition lock themselves.
  // Flushes the log and returns its recovery point. That is the log end offset at the time of the
  // call, or less if another flush was in progress. KAFKA_STORAGE_ERROR means that the log
  // directory is now offline.
  Result<Offset> flush(const PartitionLogPtr& log);
  // hold_flushes() waits for the flush in progress and blocks new ones. release_flushes() allows
  // them again, flushes the log and calls its on_flushed callback.
  void hold_flushes(const PartitionLogPtr& log);
  void release_flushes(const PartitionLogPtr& log);
  // Must be called after truncate_to or truncate_fully_and_start_at, before the next append. The
  // leader epochs and the recovery point are durable when this returns.
  Status finish_truncation(const PartitionLogPtr& log);
  // Durably writes the first dirty offsets of all logs that share this log's directory.
  Status checkpoint_first_dirty(const PartitionLogPtr& log);

  // --- All logs. Pool.
  void renew_locks();
  void flush_all();
  void flush_due();  // flushes the logs whose flush.ms has elapsed
  void write_checkpoints(Checkpoint which);
  void apply_retention(WallTime now);
  void expire_producers();

 private:
  // A flush of one log that is in progress.
  struct Begun {
    PartitionLogPtr log;
    std::shared_ptr<Log> flushed;
    Flush flush;
  };

  bool needs_flush(const PartitionLogPtr& log, bool by_time) const;
  // Returns nullopt if there is nothing to flush or the log may not be flushed now.
  std::optional<Begun> begin_flush(const PartitionLogPtr& log);
  // Returns the recovery point.
  Offset end_flush(Begun begun, const Status& status);
  // Flushes the logs. Those with unsynced batches are flushed one at a time, and the function
  // returns early if one of them fails.
  void flush_logs(const LogDirectory& directory, const std::vector<PartitionLogPtr>& logs);
  void close_idle_segments();
  // Returns whether the log start offset rose.
  bool raise_log_start(const PartitionLogPtr& log, WallTime now);
  void remove_expired_segments(const PartitionLogPtr& log, WallTime now);

  Disk& disk_;
  LogScheduler& scheduler_;
  std::deque<LogDirectory>& directories_;
  LogTable& logs_;
  const RecoveryPoints recovery_points_;
  Timing* flush_times_ = nullptr;
  Function<void(const FailedDirectory&)> on_offline_;  // only the loop accesses it
};

}  // namespace quokka
