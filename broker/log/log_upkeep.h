// Flushes logs on demand, and owns the DirectoryUpkeep of each log directory, which performs the
// periodic work. LogDirectories owns it.
//
// Code that detects a directory failure only marks the directory offline (DirectoryHealth). This
// class reports the failure, exactly once.
#pragma once

#include <memory>
#include <vector>

#include "broker/log/log_directory.h"
#include "broker/log/log_scheduler.h"
#include "broker/log/log_table.h"
#include "broker/log/partition_log.h"
#include "protocol/base/function.h"

namespace quokka {

class DirectoryUpkeep;
class Timing;

enum class RecoveryPoints { with_flush, by_timer };  // when their checkpoint is written

class LogUpkeep {
 public:
  // All references must outlive this object.
  LogUpkeep(Disk& disk, LogScheduler& scheduler, LogTable& logs, RecoveryPoints recovery_points);
  ~LogUpkeep();
  LogUpkeep(const LogUpkeep&) = delete;
  LogUpkeep& operator=(const LogUpkeep&) = delete;

  // Called for each directory before anything else. Its flushes and periodic work take at most
  // `threads_max` threads of the pool.
  void add(LogDirectory& directory, size_t threads_max);
  DirectoryUpkeep& of(const DirectoryHealthPtr& health) const;

  // Loop. Sets the callback that runs on the loop when a directory goes offline.
  void set_on_offline(Function<void(const FailedDirectory&)> on_offline) {
    on_offline_ = std::move(on_offline);
  }

  // Called before any log is loaded. `times` gets the duration of each flush of a log's batches,
  // and must outlive this object.
  void time_flushes(Timing& times);

  // --- Any thread.
  // Flushes the log on the pool, possibly together with others (group commit).
  void flush_soon(PartitionLogPtr log);
  // Like store_record(), but in the background, where a failed write is repeated.
  void store_record_soon(const PartitionLogPtr& log);
  // The same, and `done` runs on the pool when the write has succeeded or failed.
  void store_record_then(const PartitionLogPtr& log, Task done);
  // Reports failed directories. A timer does so too, so this is only for
  // callers that cannot wait a second.
  void report_failures();

  // --- One log. Pool. These functions block on disk I/O and take the partition lock themselves.
  // Flushes the log and returns its recovery point. That is the log end offset at the time of the
  // call, or less if another flush was in progress. KAFKA_STORAGE_ERROR means that the log
  // directory is now offline, or lacks space or file descriptors.
  Result<Offset> flush(const PartitionLogPtr& log);
  // hold_flushes() waits for the flush in progress and blocks new ones. release_flushes() allows
  // them again, flushes the log and calls its on_flushed callback.
  void hold_flushes(const PartitionLogPtr& log);
  void release_flushes(const PartitionLogPtr& log);
  // Must be called after truncate_to or truncate_fully_and_start_at, before the next append. The
  // leader epochs and the recovery point are durable when this returns. After a failure, the log
  // rejects appends until retry_truncations() has succeeded.
  Status finish_truncation(const PartitionLogPtr& log);
  // Durably writes the first dirty offsets of all logs that share this log's directory.
  Status checkpoint_first_dirty(const PartitionLogPtr& log);
  // Makes PartitionLog::record() durable. It writes nothing if the record has not changed.
  Status store_record(const PartitionLogPtr& log);
  // Durably raises PurgedRecords::end(). It must succeed before the log lacks those records.
  Status record_purge(const PartitionLogPtr& log, Offset end);

  // Pool. Finishes the truncations that failed for lack of space or file descriptors.
  void retry_truncations(const LogDirectory& directory);
  // Pool. Closes segment files in all directories if one of them ran out of file descriptors.
  void give_back_descriptors();

  // --- All directories, one after another, in place of their timers. Pool.
  void flush_all();
  void write_checkpoints(Checkpoint which);
  void apply_retention(WallTime now);

 private:
  // Puts the record into the table of the log's directory, in memory.
  std::pair<LogDirectory*, ReplicaKey> update_record(const PartitionLogPtr& log);
  Status sync_truncation(const PartitionLogPtr& log);

  Disk& disk_;
  LogScheduler& scheduler_;
  LogTable& logs_;
  const RecoveryPoints recovery_points_;
  std::vector<std::unique_ptr<DirectoryUpkeep>> directories_;  // in the order of log.dirs
  Function<void(const FailedDirectory&)> on_offline_;          // only the loop accesses it
};

}  // namespace quokka
