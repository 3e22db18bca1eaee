// One sync of a log directory's file system in place of an fsync of each log.
#pragma once

#include <memory>
#include <string>

#include "broker/disk/disk.h"
#include "broker/log/log_scheduler.h"
#include "broker/log/sync_costs.h"
#include "protocol/base/mutex.h"

namespace quokka {

// Knows whether a shared sync is safe and pays off, and performs it. DirectoryFlusher owns one for
// group commit and one for background flushes, because their costs differ and each must see every
// error of the file system. Any thread may call it, but calls of sync() must not overlap.
class SharedSync {
 public:
  SharedSync(LogScheduler& scheduler, Pool& pool) : scheduler_(scheduler), pool_(pool) {}

  // Called once, before the first append. An error explains why syncs cannot be shared.
  Status open(Disk& disk, const std::string& directory);

  // Returns true if sync() should be used now. The first call starts a trial sync on the pool,
  // and the result is false until that has succeeded.
  bool is_favored() EXCLUDES(mutex_);
  bool needs_sample() const EXCLUDES(mutex_);
  void on_separate_sync(Duration took) EXCLUDES(mutex_);

  // Pool. An error counts for all logs, although the failed write may be another program's. An
  // fsync of each log could not decide that: it succeeds if the failed write was one of metadata
  // or a cache flush, and also if the file was closed and its inode has left the memory.
  Status sync(size_t logs) EXCLUDES(mutex_);

 private:
  enum class State { unusable, untried, on_trial, usable };

  void run_trial() EXCLUDES(mutex_);

  LogScheduler& scheduler_;
  Pool& pool_;
  std::unique_ptr<FileSystem> file_system_;  // Constant after open().
  mutable Mutex mutex_;                      // No other lock is taken under it.
  State state_ GUARDED_BY(mutex_) = State::unusable;
  SyncCosts costs_ GUARDED_BY(mutex_);
};

}  // namespace quokka
