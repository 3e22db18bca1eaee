// One entry of log.dirs: the lock on it, the cluster and broker that it belongs to, and its
// checkpoints. DirectoryHealth says whether it may still be used. LogDirectories owns it; which
// logs it holds is known to LogTable.
#pragma once

#include <array>
#include <atomic>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "broker/disk/disk.h"
#include "broker/log/checkpoint_file.h"
#include "broker/log/checkpoints.h"
#include "broker/log/directory_health.h"
#include "protocol/base/mutex.h"

namespace quokka {

// The offsets of all logs of a directory that a file keeps.
enum class Checkpoint { recovery_point, high_watermark, log_start, first_dirty };

class LogDirectory {
 public:
  LogDirectory(Disk& disk, const std::string& path);

  // --- Any thread.
  const std::string& path() const { return health_->path(); }
  const DirectoryHealthPtr& health() const { return health_; }
  bool offline() const { return health_->offline(); }
  // An operation in this directory has failed. The directory goes offline, unless there was no file
  // descriptor: then only the operation has failed.
  void on_error(const Error& error);
  // Returns true once after the directory went offline, so that one caller reports it.
  bool take_failure() { return offline() && !reported_.exchange(true); }
  CheckpointFile& checkpoint(Checkpoint which) { return checkpoints_[static_cast<size_t>(which)]; }

  // --- Start, one thread, in this order.
  // Creates and locks the directory and reads meta.properties. A directory that cannot be read or
  // written goes offline. An error must stop the start: another process holds the lock, or
  // meta.properties is invalid or of a KRaft broker.
  Status open();
  // What meta.properties says. Known after open(), like the next three.
  const MetaProperties& meta() const { return meta_; }
  bool has_unowned_logs() const {
    return has_unowned_logs_;
  }  // there are partitions, and meta.properties does not say whose
  bool is_empty() const { return is_empty_; }  // neither meta.properties nor partitions
  std::string lock_place() EXCLUDES(mutex_);   // DirectoryLock::place
  // Refuses identities that differ from what meta.properties says, and writes the file if it does
  // not have both.
  Status bind_identity(const std::string& cluster_id, BrokerId broker_id, WallTime now);
  // Removes the mark of a clean shutdown, since a crash while logs are loaded must not look like
  // one, and reads the checkpoints. Returns a sentence for each checkpoint that is damaged; the
  // logs are loaded without it.
  Result<std::vector<std::string>> begin_loading(const std::vector<DirectoryEntry>& entries);
  bool was_clean() const { return was_clean_; }  // the last shutdown was clean
  void finish_loading() { loaded_ = true; }

  // Whether the replacement of a file of the directory, for example a checkpoint, was interrupted
  // and left this file.
  static bool is_unfinished(std::string_view name);

  // --- Pool.
  // Creates the lock file anew if somebody deleted it. The directory goes offline if the lock is
  // lost.
  void renew_lock() EXCLUDES(mutex_);

  // --- Shutdown, one thread.
  bool loaded() const { return loaded_; }  // all logs were loaded
  void mark_clean_shutdown();
  void remove_lock_file();
  void unlock() EXCLUDES(mutex_);

 private:
  Status read_identity(std::string_view text);

  Disk& disk_;
  const DirectoryHealthPtr health_;
  std::array<CheckpointFile, 4> checkpoints_;  // by Checkpoint
  std::atomic<bool> reported_{false};          // that it is offline
  std::atomic<bool> loaded_{false};

  // Written at start-up by one thread, constant while logs are loaded and afterwards.
  MetaProperties meta_;
  bool has_unowned_logs_ = false;
  bool is_empty_ = false;
  bool was_clean_ = false;

  Mutex mutex_;
  std::unique_ptr<DirectoryLock> lock_ GUARDED_BY(mutex_);
};

}  // namespace quokka
