// The periodic work on one log directory and its logs.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <vector>

#include "broker/log/bounded_pool.h"
#include "broker/log/directory_flusher.h"
#include "broker/log/log_table.h"
#include "broker/log/log_upkeep.h"

namespace quokka {

// Performs background flushes, checkpoints, retention, producer id expiration and the renewal of
// the lock file. It locks only the logs of its own directory and has its own share of the pool, so
// a disk that hangs does not delay the other directories. LogUpkeep owns it, and the timers of
// LogDirectories call it on that share of the pool.
class DirectoryUpkeep {
 public:
  struct Settings {
    size_t threads_max = 1;
    RecoveryPoints recovery_points = RecoveryPoints::with_flush;
  };

  // All references must outlive this object. `on_failure` runs on the pool after an I/O error.
  DirectoryUpkeep(Disk& disk, LogScheduler& scheduler, LogTable& logs, LogDirectory& directory,
                  Settings settings, std::function<void()> on_failure);

  // --- Any thread.
  LogDirectory& directory() { return directory_; }
  Pool& pool() { return pool_; }
  DirectoryFlusher& flusher() { return flusher_; }
  void want_descriptors() { wants_descriptors_ = true; }

  // --- Pool. Calls of the two flush functions must not overlap.
  void flush_all();
  // Flushes the logs whose flush.ms has elapsed, and those that have changed more than batches.
  void flush_due();
  // Renews the lock file, and closes idle segments after want_descriptors().
  void tend_descriptors();
  // Measures the free space. Below the reserve, it also applies retention and removes deleted files
  // without their usual delays.
  void tend_space();
  void write_checkpoint(Checkpoint which);
  // Does nothing if the checkpoint is current. Calls must not overlap.
  void checkpoint_high_watermarks();
  void apply_retention(WallTime now);
  void expire_producers();

 private:
  // Closes the sealed segments that have not been read since the last call.
  void close_idle_segments();
  void remove_expired(WallTime now);
  // Returns whether the log has segments to remove.
  bool raise_log_start(const PartitionLogPtr& log, WallTime now) const;
  // Returns whether it has removed any.
  bool remove_expired_segments(const PartitionLogPtr& log, WallTime now, bool is_checkpointed);
  bool is_full() const { return directory_.health()->space().level() != SpaceLevel::ample; }

  Disk& disk_;
  LogScheduler& scheduler_;
  LogTable& logs_;
  LogDirectory& directory_;
  const RecoveryPoints recovery_points_;
  const std::function<void()> on_failure_;
  BoundedPool pool_;
  DirectoryFlusher flusher_;
  bool has_flushed_ = false;  // flush_due() has flushed logs since the last flush_all().
  // The result of LogTable::all() at the last successful checkpoint_high_watermarks().
  std::weak_ptr<const std::vector<PartitionLogPtr>> checkpointed_logs_;
  std::atomic<bool> wants_descriptors_{false};
};

}  // namespace quokka
