// One entry of log.dirs: its lock file, its meta.properties and its checkpoints. DirectoryHealth
// records whether it is online. LogDirectories owns it, and LogTable tracks the logs in it.
#pragma once

#include <array>
#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/disk/disk.h"
#include "broker/log/checkpoint_file.h"
#include "broker/log/checkpoints.h"
#include "broker/log/directory_health.h"
#include "broker/log/pending_removals.h"
#include "broker/log/previous_run.h"
#include "broker/log/replica_file.h"
#include "protocol/base/mutex.h"

namespace quokka {

// The checkpoint files of a directory. Each one stores one offset per log.
enum class Checkpoint {
  recovery_point,
  high_watermark,
  log_start,
  first_dirty,
};
inline constexpr size_t kCheckpointKinds = 4;
inline constexpr std::array kRunningCheckpoints{Checkpoint::recovery_point,
                                                Checkpoint::high_watermark, Checkpoint::log_start,
                                                Checkpoint::first_dirty};

class LogDirectory {
 public:
  LogDirectory(Disk& disk, const std::string& path);

  // --- Any thread.
  const std::string& path() const { return health_->path(); }
  const DirectoryHealthPtr& health() const { return health_; }
  bool offline() const { return health_->offline(); }
  // Handles a failed operation in this directory. The directory goes offline, unless the disk is
  // merely full or the process ran out of file descriptors.
  void on_error(const Error& error);
  // Returns true once after the directory went offline, so that one caller reports it.
  bool take_failure() { return offline() && !reported_.exchange(true); }
  CheckpointFile& checkpoint(Checkpoint which) { return checkpoints_[static_cast<size_t>(which)]; }

  ReplicaFile& replicas() { return replicas_; }
  PendingRemovals& removals() { return removals_; }

  // --- Start-up, on one thread, in this order.
  // Creates and locks the directory and reads meta.properties. A directory that cannot be read or
  // written goes offline. An error must abort start-up. It means that another process holds the
  // lock, that meta.properties is invalid or belongs to a KRaft broker, or that quokka-replicas has
  // a newer format.
  Status open();
  // The content of meta.properties. This function and the next three are valid after open().
  const MetaProperties& meta() const { return meta_; }
  bool has_unowned_logs() const {
    return has_unowned_logs_;
  }  // true if there are partitions, but no meta.properties that identifies their owner
  bool is_empty() const { return is_empty_; }  // neither meta.properties nor partitions
  std::string lock_place() EXCLUDES(mutex_);   // DirectoryLock::place
  // Rejects ids that differ from those in meta.properties, and writes the file unless it already
  // has both ids.
  Status bind_identity(const std::string& cluster_id, BrokerId broker_id, WallTime now);
  // ZooKeeper counts the starts of the broker, and a clean shutdown stores the count here.
  void set_start_count(int32_t count) { start_count_ = count; }
  // Reads the checkpoints and removes the clean shutdown marker, because a crash during loading
  // must not look like a clean shutdown. Returns a message for each damaged checkpoint; the logs
  // are loaded without it.
  Result<std::vector<std::string>> begin_loading(const std::vector<DirectoryEntry>& entries);
  bool was_clean() const { return was_clean_; }  // the last shutdown was clean
  const PreviousRun& previous_run() const { return previous_run_; }
  void finish_loading() { loaded_ = true; }

  // Returns true if `name` is a temporary file left by an interrupted atomic write, for example of
  // a checkpoint.
  static bool is_unfinished(std::string_view name);

  // --- Pool.
  // Recreates the lock file if it was deleted. The directory goes offline if the lock is lost.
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
  std::array<CheckpointFile, kCheckpointKinds> checkpoints_;  // indexed by Checkpoint
  std::atomic<bool> reported_{false};                         // the failure has been reported
  std::atomic<bool> loaded_{false};
  PendingRemovals removals_;
  ReplicaFile replicas_{disk_, *health_};

  // Written at start-up by one thread, constant while logs are loaded and afterwards.
  MetaProperties meta_;
  bool has_unowned_logs_ = false;
  bool is_empty_ = false;
  bool was_clean_ = false;
  PreviousRun previous_run_{disk_, path(), replicas_};
  std::optional<int32_t> start_count_;

  Mutex mutex_;
  std::unique_ptr<DirectoryLock> lock_ GUARDED_BY(mutex_);
};

}  // namespace quokka
