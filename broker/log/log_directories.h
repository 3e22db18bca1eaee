// The log directories of a broker, from its start to its stop. This class opens and closes them,
// and owns the parts that the rest of the broker uses: logs() finds, creates and deletes logs
// (LogTable), upkeep() flushes them and does the regular work (LogUpkeep), moves() takes them to
// another directory (LogMoves).
//
// A directory that fails (an I/O error, a failed sync) goes offline until the broker starts again,
// and the others stay in use. What waits for a disk runs on the Pool, timers and reports run on the
// Loop.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "broker/disk/disk.h"
#include "broker/log/directory_loader.h"
#include "broker/log/log_directory.h"
#include "broker/log/log_moves.h"
#include "broker/log/log_scheduler.h"
#include "broker/log/log_table.h"
#include "broker/log/log_upkeep.h"
#include "protocol/base/loop.h"

namespace quokka {

class LogDirectories {
 public:
  struct Settings {
    std::vector<std::string> log_dirs;           // log.dirs
    int32_t recovery_threads_per_directory = 1;  // num.recovery.threads.per.data.dir
    std::optional<int32_t>
        move_threads;  // num.replica.alter.log.dirs.threads; nullopt: one for each directory
    Duration flush_interval =
        Duration::seconds(1);  // data and recovery points reach the device about so often
    Duration flush_check_interval =
        Duration::seconds(1);  // log.flush.scheduler.interval.ms, for flush.ms below the above
    Duration
        recovery_point_interval{};  // log.flush.offset.checkpoint.interval.ms; 0: with every flush
    Duration high_watermark_interval =
        Duration::millis(5000);  // replica.high.watermark.checkpoint.interval.ms
    Duration log_start_interval =
        Duration::millis(60000);  // log.flush.start.offset.checkpoint.interval.ms
    Duration retention_interval = Duration::millis(300000);  // log.retention.check.interval.ms
    Duration producer_expiry_interval =
        Duration::millis(600000);  // producer.id.expiration.check.interval.ms
    Duration initial_delay =
        Duration::seconds(30);  // before the first retention (log.initial.task.delay.ms)
  };
  // What the directories say about the broker and the cluster that they belong to.
  struct Identity {
    std::optional<std::string> cluster_id;
    std::optional<BrokerId> broker_id;
    std::optional<std::string>
        first_place;  // of the lock on the first of log.dirs (DirectoryLock::place); nullopt if
                      // that directory is offline
    bool has_unowned_logs =
        false;  // a directory has partitions, and its meta.properties does not say whose
    bool has_empty_directory = false;  // without meta.properties and partitions: new, or the mount
                                       // point of a disk that is missing
  };
  // For DescribeLogDirs.
  struct DirectoryView {
    struct Partition {
      TopicPartition partition;
      int64_t bytes = 0;
      Offset log_end;
      bool future = false;
    };
    std::string path;
    bool offline = false;
    int64_t total_bytes = -1;
    int64_t free_bytes = -1;
    std::vector<Partition> partitions;
  };
  using Progress = DirectoryLoader::Progress;
  using LoadReport = DirectoryLoader::Report;
  using Failed = FailedDirectory;

  // All references outlive this. `random` draws segment jitter and names of deleted directories.
  LogDirectories(Disk& disk, Pool& pool, Loop& loop, Random& random, Settings settings);
  ~LogDirectories();
  LogDirectories(const LogDirectories&) = delete;
  LogDirectories& operator=(const LogDirectories&) = delete;

  // --- Start, in this order.
  // Pool. Creates and locks the directories and reads their meta.properties. A directory that
  // cannot be read or written goes offline. An error must stop the start: another process holds a
  // directory, log.dirs names one twice, two directories contradict each other, or all are offline.
  Result<Identity> open();
  // Pool. These partitions have records that no other live broker has. If one of them is in no
  // directory, its disk is missing, and the empty directories go offline. Returns an error if no
  // directory is left.
  Status expect_logs(const std::vector<TopicPartition>& partitions);
  // Pool. Refuses identities that differ from what meta.properties says, and writes the file where
  // it is missing.
  Status bind_identity(const std::string& cluster_id, BrokerId broker_id);
  // Loop. num.recovery.threads.per.data.dir may be stored in ZooKeeper, so that it is known only
  // now.
  void set_recovery_threads(int32_t per_directory) {
    settings_.recovery_threads_per_directory = per_directory;
  }
  // Loop. Loads every log on the pool. Both functions run on the loop.
  void load(std::function<LogConfigPtr(const std::string& topic)> config_of,
            DirectoryLoader::OnProgress progress, DirectoryLoader::OnLoaded done);
  // Loop. Starts the timers of the regular work. `on_offline` runs on the loop when a directory
  // fails.
  void start(Function<void(const Failed&)> on_offline);

  // --- Any thread.
  LogTable& logs() { return logs_; }
  LogUpkeep& upkeep() { return upkeep_; }
  LogMoves& moves() { return moves_; }
  std::vector<DirectoryHealthPtr> directories() const;
  // True if a directory is offline, so that a partition that is not found may be there and must not
  // be created elsewhere.
  bool any_offline() const;
  // Pool.
  std::vector<DirectoryView> describe() const;

  // --- Stop, in this order.
  // Loop. Stops the timers.
  void stop();
  // Pool. Closes every log, writes checkpoints, and leaves the mark of a clean shutdown in
  // directories where all went well or nothing was changed. Nobody uses a log any more.
  void close();

 private:
  Status refuse_duplicates();

  Disk& disk_;
  Random& random_;
  Settings settings_;
  std::deque<LogDirectory>
      directories_;  // in the order of log.dirs; none is added or removed after construction
  LogScheduler scheduler_;
  LogTable logs_;
  LogUpkeep upkeep_;
  LogMoves moves_;
};

}  // namespace quokka
