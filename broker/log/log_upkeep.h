// The regular work on logs and log directories: flushes, checkpoints, retention, expiry of
// producers, renewal of locks. LogDirectories owns it and runs it by its timers. A log can also be
// flushed out of turn.
//
// Whoever finds that a directory has failed only marks it (DirectoryHealth). This class reports it,
// once.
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

class LogUpkeep {
 public:
  enum class RecoveryPoints { with_flush, by_timer };  // when their checkpoint is written

  // All references outlive this.
  LogUpkeep(Disk& disk, LogScheduler& scheduler, std::deque<LogDirectory>& directories,
            LogTable& logs, RecoveryPoints recovery_points)
      : disk_(disk),
        scheduler_(scheduler),
        directories_(directories),
        logs_(logs),
        recovery_points_(recovery_points) {}
  LogUpkeep(const LogUpkeep&) = delete;
  LogUpkeep& operator=(const LogUpkeep&) = delete;

  // Loop. Whom to tell, on the loop, when a directory goes offline.
  void set_on_offline(Function<void(const FailedDirectory&)> on_offline) {
    on_offline_ = std::move(on_offline);
  }

  // --- Any thread.
  // Flushes the log on the pool.
  void flush_soon(PartitionLogPtr log);
  // Reports directories that have failed. Flushes and checkpoints do it too, so this is for those
  // who cannot wait a second.
  void report_failures();

  // --- One log. Pool: these wait for the device and take the lock of the partition themselves.
  // Flushes the log and returns its recovery point: the log end at the time of the call, or less if
  // another flush was running. KAFKA_STORAGE_ERROR: its directory is offline now.
  Result<Offset> flush(const PartitionLogPtr& log);
  // No flush of the log runs or begins from here on, until the other is called. That flushes it,
  // and tells who waits for it.
  void hold_flushes(const PartitionLogPtr& log);
  void release_flushes(const PartitionLogPtr& log);
  // After truncate_to or truncate_fully_and_start_at and before the next append. Leader epochs and
  // recovery point are durable when this returns.
  Status finish_truncation(const PartitionLogPtr& log);
  // The first dirty offsets of all logs in the directory of this one are durable when this returns.
  Status checkpoint_first_dirty(const PartitionLogPtr& log);

  // --- All logs. Pool.
  void renew_locks();
  void flush_all();
  void flush_due();  // logs whose flush.ms has passed
  void write_checkpoints(Checkpoint which);
  void apply_retention(WallTime now);
  void expire_producers();

 private:
  // A flush of one log that has begun.
  struct Begun {
    PartitionLogPtr log;
    std::shared_ptr<Log> flushed;
    Flush flush;
  };

  bool needs_flush(const PartitionLogPtr& log, bool by_time) const;
  // nullopt if there is nothing to flush, or nothing may be flushed.
  std::optional<Begun> begin_flush(const PartitionLogPtr& log);
  // Returns the recovery point.
  Offset end_flush(Begun begun, const Status& status);
  // Flushes them, those with unsynced batches one by one. It ends early if one of these fails.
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
  Function<void(const FailedDirectory&)> on_offline_;  // the loop's own
};

}  // namespace quokka
