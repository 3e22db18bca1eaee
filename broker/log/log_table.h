// Tracks the logs of this broker and the log directory of each. It creates and deletes logs, and
// renames stray ones. LogDirectories owns it.
//
// A partition has at most one current log: either find() returns it, or it is an OfflineLog. It may
// also have a future log, a copy in another directory that will replace the current log.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "broker/disk/disk.h"
#include "broker/log/checkpoints.h"
#include "broker/log/future_log.h"
#include "broker/log/log_directory.h"
#include "broker/log/log_names.h"
#include "broker/log/log_scheduler.h"
#include "broker/log/partition_log.h"
#include "protocol/base/loop.h"
#include "protocol/base/mutex.h"
#include "protocol/base/serial.h"
#include "protocol/records/stray_note.h"

namespace quokka {

// A partition whose log is unusable although its log directory is online: the log is damaged,
// unreadable or present in two directories. Its files are left untouched and it is reported as an
// offline replica. No other log replaces it until an operator repairs it or its topic is deleted.
struct OfflineLog {
  TopicPartition partition;
  // The log's directories. Empty if a file that is not a directory has the partition's name.
  std::vector<std::string> paths;
  std::string reason;  // includes the path and the remedy
  LogConfigPtr config;
  std::optional<PartitionMetadata> topic;  // nullopt if it is not known
};

// A log directory that is offline until the broker restarts.
struct FailedDirectory {
  std::string directory;
  std::string reason;
  std::vector<TopicPartition> partitions;  // the partitions that had been loaded from it
};

struct NewLog {
  TopicPartition partition;
  PartitionMetadata topic;
};

class LogTable {
 public:
  // All references must outlive this object. `random` supplies segment jitter and the names of
  // deleted directories.
  LogTable(Disk& disk, LogScheduler& scheduler, Random& random,
           std::deque<LogDirectory>& directories)
      : disk_(disk),
        scheduler_(scheduler),
        random_(random),
        directories_(directories),
        open_segments_(
            std::make_shared<OpenSegments>(OpenSegments::share_of(disk.open_files_max()))) {}
  LogTable(const LogTable&) = delete;
  LogTable& operator=(const LogTable&) = delete;

  // --- Any thread.
  const std::shared_ptr<OpenSegments>& open_segments() const { return open_segments_; }
  PartitionLogPtr find(const TopicPartition& partition) const EXCLUDES(mutex_);
  // Returns all logs in the order of their partitions. The list does not change when logs are
  // created or deleted later.
  std::shared_ptr<const std::vector<PartitionLogPtr>> all() const EXCLUDES(mutex_);
  std::vector<PartitionIndex> partitions_of(const std::string& topic) const EXCLUDES(mutex_);
  std::vector<PartitionLogPtr> all_in(const LogDirectory& directory) const EXCLUDES(mutex_);
  FailedDirectory describe_failure(const LogDirectory& directory) const EXCLUDES(mutex_);
  LogDirectory& directory_of(const DirectoryHealthPtr& health) const;
  std::vector<OfflineLog> offline_logs() const EXCLUDES(mutex_);
  bool is_offline(const TopicPartition& partition) const EXCLUDES(mutex_);
  // The topic that an OfflineLog belongs to, if it is known.
  std::optional<PartitionMetadata> offline_topic(const TopicPartition& partition) const
      EXCLUDES(mutex_);
  // Removes files, and whole directories whose name ends in -delete, after the delay or when the
  // disk is full. If the broker stops earlier, they are removed after its next start.
  void remove_later(std::vector<std::string> paths, Duration delay);

  // --- Pool. These functions block on disk I/O and take the partition lock themselves.
  // Creates the log in `directory`, or by default in the least loaded one (log_placement.h).
  // Returns an existing log unchanged. If only a future log exists, it becomes the current log,
  // because it holds a prefix of the records that were lost with the original. Errors:
  // KAFKA_STORAGE_ERROR (also for an OfflineLog), LOG_DIR_NOT_FOUND, INVALID_TOPIC_EXCEPTION,
  // INCONSISTENT_TOPIC_ID.
  Result<PartitionLogPtr> create(const TopicPartition& partition,
                                 const std::optional<PartitionMetadata>& topic, LogConfigPtr config,
                                 const std::optional<std::string>& directory = std::nullopt);
  // Names the logs that will lack records of their partitions if prepare() or create() makes them.
  // Their `recreated` records are then durable before their directories exist, with one write for
  // all. Each call ends the previous one, so the caller passes an empty set when it has finished.
  void expect_recreated(std::set<ReplicaKey> keys) EXCLUDES(mutex_);
  // Creates the missing directories of many logs at once, ahead of the calls to create(). A single
  // log costs three fsyncs of several milliseconds each, and a topic may have ten thousand
  // partitions; this function needs two syncs for the whole batch. Failures are left to create(). A
  // prepared log stays in the log directory that is chosen here.
  void prepare(const std::vector<NewLog>& logs) EXCLUDES(mutex_);
  // Drops the log from the table if its directory is offline, so that the replica can be created in
  // another directory. Its files are not removed.
  void forget_offline(const TopicPartition& partition) EXCLUDES(mutex_);
  // Renames the directory immediately and removes it after file.delete.delay.ms. Fails with
  // UNKNOWN_TOPIC_OR_PARTITION if there is no log.
  Status remove(const TopicPartition& partition);
  // Keeps records in a -stray directory, stores and logs the reason, and returns the path. Without
  // `from`, the whole log is renamed and leaves the table. With it, the records from that offset on
  // are copied, and the log must not be truncated during the call.
  Result<std::string> set_aside(const TopicPartition& partition, StrayReason reason,
                                std::optional<Offset> from = std::nullopt);
  // Writes the offsets of all logs in the directory. They are durable when this returns
  // successfully.
  Status write_checkpoint(LogDirectory& directory, Checkpoint which);
  // Closes the logs in the directory and writes its checkpoints. Returns false if anything failed.
  // The logs must no longer be in use.
  bool close_all_in(LogDirectory& directory);

  // --- Future logs, at most one per partition (log_table_futures.cc).
  // Any thread. Returns nullptr if there is none.
  FutureLogPtr find_future(const TopicPartition& partition) const EXCLUDES(mutex_);
  std::vector<FutureLogPtr> futures() const EXCLUDES(mutex_);
  // Pool, like all functions below. Creates an empty future log. Errors: KAFKA_STORAGE_ERROR, and
  // INVALID_TOPIC_EXCEPTION if the name of its directory is too long.
  Result<FutureLogPtr> create_future(const PartitionLogPtr& original, LogDirectory& directory);
  // Abandons the future log, if there is one. Its files are removed once no thread is working on
  // it.
  void give_up_future(const TopicPartition& partition);
  // Drops the future log from the table, because it has become the current log or its directory is
  // offline. Its files are not removed.
  void forget_future(const FutureLogPtr& future) EXCLUDES(mutex_);
  void remove_files(FutureLog& future);
  // Disposes of a log that its future log has replaced. Renames the directory immediately and
  // removes it after file.delete.delay.ms, so that reads in progress can finish.
  Status remove_replaced(Log& log);

  // --- Start-up, pool, before logs are loaded.
  // Removes each log that was replaced by one in another directory (kReplacedDirectories) but had
  // not been removed when the broker stopped.
  void remove_replaced_logs();

  // --- Start-up, pool. DirectoryLoader adds the logs that it finds. Several logs of one partition
  // become a single OfflineLog, because only an operator can decide which one is correct.
  void add(const PartitionLogPtr& log) EXCLUDES(mutex_);
  void add_future(const FutureLogPtr& future) EXCLUDES(mutex_);
  void add_offline(OfflineLog log) EXCLUDES(mutex_);

 private:
  bool is_in(const PartitionLog& log, const LogDirectory& directory) const {
    return directories_.size() == 1 || log.health() == directory.health();
  }
  // Returns the removal queue of the log directory. Removals run one at a time, so that a hung disk
  // blocks only one pool thread with them.
  Serial& removals_in(const LogDirectory& directory) EXCLUDES(mutex_);
  // Returns logs_ for modification, and invalidates the list that all() caches.
  std::map<TopicPartition, PartitionLogPtr>& changing_logs() REQUIRES(mutex_) {
    listed_.reset();
    return logs_;
  }
  Status refuse_offline(const TopicPartition& partition,
                        const std::optional<PartitionMetadata>& topic) const EXCLUDES(mutex_);
  Result<LogDirectory*> choose(const std::optional<std::string>& wanted) const;
  // Returns the logs whose directories it created, which excludes those that already existed.
  // Returns an empty list if anything fails.
  std::vector<const NewLog*> make_durable_directories(const std::string& parent,
                                                      const std::vector<const NewLog*>& logs);
  // Durably replaces the record that an earlier log may have left with that of a new log.
  Status store_first_record(LogDirectory& directory, const ReplicaKey& key) EXCLUDES(mutex_);
  // nullptr if the log was not prepared.
  LogDirectory* take_prepared(const TopicPartition& partition) EXCLUDES(mutex_);
  Result<std::unique_ptr<Log>> create_in(LogDirectory& directory, const std::string& name,
                                         const TopicPartition& partition, LogConfigPtr config,
                                         const std::optional<PartitionMetadata>& topic,
                                         bool is_prepared = false);
  // Makes the future log the current one. Returns nullptr if there is no suitable future log.
  Result<PartitionLogPtr> adopt_future(const TopicPartition& partition,
                                       const std::optional<PartitionMetadata>& topic,
                                       const std::optional<std::string>& wanted);
  Status note_offline_directories(const Log& log);
  bool names_as_replaced(const std::string& path, const std::string& other);
  void remove_replaced_by(const TopicPartition& partition, const std::string& path,
                          const std::vector<std::string>& all);
  OffsetCheckpoint collect(LogDirectory& directory, Checkpoint which) const EXCLUDES(mutex_);
  Status forget_in_checkpoints(LogDirectory& directory, const TopicPartition& partition);
  using Paths = std::vector<std::string>;  // An OfflineLog may have several directories.
  Result<Paths> copy_away(const TopicPartition& partition, Offset from);
  Result<Paths> rename_away(const TopicPartition& partition, DirectoryName::Kind kind);
  Result<Paths> rename_log(const PartitionLogPtr& log, DirectoryName::Kind kind);
  Result<Paths> rename_offline(const OfflineLog& log, DirectoryName::Kind kind);
  void note_stray(const TopicPartition& partition, const std::string& path, StrayReason reason,
                  std::optional<Offset> from = std::nullopt);
  Status rename_marked(LogPlace& place, const TopicPartition& partition, const std::string& after,
                       int64_t delete_delay_ms);
  Uuid draw_unique();

  Disk& disk_;
  LogScheduler& scheduler_;
  Random& random_;
  std::deque<LogDirectory>& directories_;
  const std::shared_ptr<OpenSegments> open_segments_;

  mutable Mutex mutex_;
  std::map<TopicPartition, PartitionLogPtr> logs_ GUARDED_BY(mutex_);
  // The cached result of all(), or nullptr after logs_ has changed. All logs are scanned every
  // second, and a map with ten thousand entries is slow to iterate.
  mutable std::shared_ptr<const std::vector<PartitionLogPtr>> listed_ GUARDED_BY(mutex_);
  std::map<TopicPartition, FutureLogPtr> future_logs_ GUARDED_BY(mutex_);
  std::map<TopicPartition, OfflineLog> offline_logs_ GUARDED_BY(mutex_);
  // The logs that prepare() has set up and create() has not used yet.
  std::map<TopicPartition, LogDirectory*> prepared_ GUARDED_BY(mutex_);
  std::set<ReplicaKey> expected_recreated_ GUARDED_BY(mutex_);
  std::map<std::string, Serial> removals_ GUARDED_BY(mutex_);  // by log directory
};

}  // namespace quokka
