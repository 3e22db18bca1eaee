// Opens and closes the log directories of a broker, and owns the parts that the rest of the broker
// uses: logs() finds, creates and deletes logs (LogTable), upkeep() flushes them and runs periodic
// tasks (LogUpkeep), and moves() moves them between directories (LogMoves).
//
// After an I/O error or a failed fsync, a directory is offline until the broker restarts. The other
// directories stay in use (JBOD). Blocking disk I/O runs on the Pool; timers and callbacks run on
// the Loop.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/disk/disk.h"
#include "broker/log/deletion_hold.h"
#include "broker/log/directory_loader.h"
#include "broker/log/log_directory.h"
#include "broker/log/log_moves.h"
#include "broker/log/log_scheduler.h"
#include "broker/log/log_table.h"
#include "broker/log/log_upkeep.h"
#include "broker/log/stray_remover.h"
#include "protocol/base/loop.h"

namespace quokka {

class LogDirectories {
 public:
  struct Settings {
    std::vector<std::string> log_dirs;           // log.dirs
    int32_t recovery_threads_per_directory = 1;  // num.recovery.threads.per.data.dir
    // The value of num.replica.alter.log.dirs.threads. nullopt means one for each directory.
    std::optional<int32_t> move_threads;
    size_t pool_threads = 10;  // background.threads
    // The value of quokka.log.sync.interval.ms, at which records and recovery points are fsynced.
    Duration flush_interval = Duration::seconds(1);
    // The value of log.flush.scheduler.interval.ms, but at most a second. It paces flush.ms
    // and the flushes of rolled segments, leader epochs and partition.metadata.
    Duration flush_check_interval = Duration::seconds(1);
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
  // The cluster id and broker id that are stored in the directories, and related findings.
  struct Identity {
    std::optional<std::string> cluster_id;
    std::optional<BrokerId> broker_id;
    // DirectoryLock::place of the first entry of log.dirs. nullopt if that directory is offline.
    std::optional<std::string> first_place;
    // Some directory has partitions, but no meta.properties that identifies their owner.
    bool has_unowned_logs = false;
    // Some directory has neither meta.properties nor partitions. It is either new or the mount
    // point of a missing disk.
    bool has_empty_directory = false;
    // The stamp with the highest count among the online directories, and their lowest generation.
    // It has no peers if the directories have lost their identity, or another program has run on
    // them.
    MetadataStamp stamp{};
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

  // All references must outlive this object. `random` supplies segment jitter and the names of
  // deleted directories.
  LogDirectories(Disk& disk, Pool& pool, Loop& loop, Random& random, Settings settings);
  ~LogDirectories();
  LogDirectories(const LogDirectories&) = delete;
  LogDirectories& operator=(const LogDirectories&) = delete;

  // --- Start-up, in this order.
  // Pool. Creates and locks the directories and reads their meta.properties. A directory that
  // cannot be read or written goes offline. An error must abort start-up. It means that another
  // process has locked a directory, log.dirs lists one twice, two directories contradict each
  // other, or all of them are offline.
  Result<Identity> open();
  // Pool. `partitions` have records that no other live broker has. If one of them is not in any
  // directory, its disk is missing, so the empty directories go offline. Returns an error if no
  // directory remains online.
  Status expect_logs(const std::vector<TopicPartition>& partitions);
  // Pool. Rejects ids that differ from those in meta.properties, and writes the file where it is
  // missing.
  Status bind_identity(const std::string& cluster_id, BrokerId broker_id);
  // Loop. num.recovery.threads.per.data.dir can be a dynamic config in ZooKeeper, so its value is
  // not known before this point.
  void set_recovery_threads(int32_t per_directory) {
    settings_.recovery_threads_per_directory = per_directory;
  }
  // Loop. See LogDirectory::set_start_count.
  void set_start_count(int32_t count) {
    for (LogDirectory& directory : directories_) directory.set_start_count(count);
  }
  // Loop. Loads every log on the pool. `progress` and `done` run on the loop.
  void load(std::function<LogConfigPtr(const std::string& topic)> config_of,
            DirectoryLoader::OnProgress progress, DirectoryLoader::OnLoaded done);
  // Loop. Starts the periodic tasks. `on_offline` runs on the loop when a directory fails.
  void start(Function<void(const Failed&)> on_offline);

  // --- Loop, between bind_identity() and close(). These functions write to every online directory
  // that does not hang. `done` runs on the loop, also after stop(), as soon as the first directory
  // has the change durably, or when all have failed.
  // A directory ignores a stamp whose count is below that of its own.
  void store_stamp(const MetadataStamp& stamp, Function<void(Status)> done);
  void store_promoted_mirrors(const std::vector<Uuid>& added, Function<void(Status)> done);
  // Call it after every successful reading of the links. `known` has all topics that a link lists,
  // including the promoted ones. It writes only after a change.
  void store_mirrors(std::map<TopicId, std::string> link_by_topic, const std::set<TopicId>& known);
  void forget_lost_mirrors(const std::string& link);

  // --- Any thread.
  // Sets quokka.log.dir.reserve.bytes.
  void set_reserve(std::optional<int64_t> bytes);
  LogTable& logs() { return logs_; }
  LogUpkeep& upkeep() { return upkeep_; }
  LogMoves& moves() { return moves_; }
  StrayRemover& strays() { return strays_; }
  DeletionHold& deletion_hold() { return deletion_hold_; }
  // After load(). It includes the ids that are still being stored.
  std::vector<Uuid> promoted_mirrors();
  // Returns the link of each topic that was a mirror when ZooKeeper was restored or lost, and has
  // not been `known` since. The topic may have been deleted. The result can also grow with
  // store_stamp(), because a running broker may read the links before it recognizes a restore.
  std::map<TopicId, std::string> lost_mirrors();
  std::vector<DirectoryHealthPtr> directories() const;
  // Returns true if any directory is offline. A partition that is not found may then be in that
  // directory, and must not be created elsewhere.
  bool any_offline() const;
  // Pool.
  std::vector<DirectoryView> describe() const;

  // --- Shutdown, in this order.
  // Loop. Stops the timers.
  void stop();
  // Pool. Closes every log and writes the checkpoints. Writes the clean shutdown marker in each
  // directory that closed without an error, or that was clean and has not changed. No log may be in
  // use any more.
  void close();

 private:
  Status refuse_duplicates();
  void store_header(const std::function<void(DirectoryHeader&)>& change,
                    Function<void(Status)> done);
  void settle_mirrors(DirectoryHeader& header) const;
  void change_mirrors(const std::function<void(DirectoryHeader&)>& change);
  void start_timers(LogDirectory& directory);

  Disk& disk_;
  Loop& loop_;
  Random& random_;
  Settings settings_;
  // In the order of log.dirs. No element is added or removed after construction.
  std::deque<LogDirectory> directories_;
  LogScheduler scheduler_;
  LogTable logs_;
  LogUpkeep upkeep_;
  LogMoves moves_;
  DeletionHold deletion_hold_;
  StrayRemover strays_{disk_, random_, logs_, deletion_hold_};
  bool has_read_links_ = false;  // Loop
};

}  // namespace quokka
