// The logs of this broker and the log directories that they are in. Creates, deletes and sets aside
// logs. LogDirectories owns it.
//
// A partition has at most one current log: find() returns it, or it is an OfflineLog. Beside it
// there may be a future log, a copy that is to take its place in another directory.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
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

namespace quokka {

// Ends messages about strays.
inline constexpr std::string_view kHowToReadStray =
    "To read them: create a topic whose only replica is on this broker, stop the broker, replace "
    "the directory of the new partition by this one, "
    "delete partition.metadata in it if there is one, and start the broker";

// A partition whose log cannot be used although its directory can: the log is damaged, unreadable
// or in two directories. Its files stay as they are, it is reported as an offline replica, and no
// other log takes its place until a person repairs it or its topic is deleted.
struct OfflineLog {
  TopicPartition partition;
  std::vector<std::string>
      paths;           // of its directories; empty if something that is no directory has its name
  std::string reason;  // names the path, and says what to do
  LogConfigPtr config;
  std::optional<PartitionMetadata> topic;  // nullopt if it is not known
};

// A log directory that cannot be used until the broker starts again.
struct FailedDirectory {
  std::string directory;
  std::string reason;
  std::vector<TopicPartition> partitions;  // whose logs are in it, as far as they were loaded
};

struct NewLog {
  TopicPartition partition;
  PartitionMetadata topic;
};

class LogTable {
 public:
  // All references outlive this. `random` draws segment jitter and names of deleted directories.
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
  std::vector<PartitionLogPtr> all_in(const LogDirectory& directory) const EXCLUDES(mutex_);
  bool is_in(const PartitionLog& log, const LogDirectory& directory) const {
    return directories_.size() == 1 || log.health() == directory.health();
  }
  FailedDirectory describe_failure(const LogDirectory& directory) const EXCLUDES(mutex_);
  LogDirectory& directory_of(const DirectoryHealthPtr& health) const;
  std::vector<OfflineLog> offline_logs() const EXCLUDES(mutex_);
  bool is_offline(const TopicPartition& partition) const EXCLUDES(mutex_);
  // The topic that an OfflineLog belongs to, if it is known.
  std::optional<PartitionMetadata> offline_topic(const TopicPartition& partition) const
      EXCLUDES(mutex_);
  // Removes files, and whole directories whose name ends in -delete, after the delay. If the broker
  // stops before, they are removed after its next start.
  void remove_later(std::vector<std::string> paths, Duration delay);

  // --- Pool. These wait for the device and take the lock of the partition themselves.
  // Creates the log in the online directory with the most free space, unless `directory` names one.
  // Returns an existing log as it is. If there is only a future log, it becomes the partition's: it
  // has a beginning of the records that are lost with the original. Errors: KAFKA_STORAGE_ERROR
  // (also for an OfflineLog), LOG_DIR_NOT_FOUND, INVALID_TOPIC_EXCEPTION, INCONSISTENT_TOPIC_ID.
  Result<PartitionLogPtr> create(const TopicPartition& partition,
                                 const std::optional<PartitionMetadata>& topic, LogConfigPtr config,
                                 const std::optional<std::string>& directory = std::nullopt);
  // Makes the directories of logs that create() is called for next, if they do not exist. One log
  // takes three syncs of some milliseconds each, and a topic may have ten thousand partitions;
  // these take two together. What fails is left to create(). A prepared log stays where it was
  // prepared.
  void prepare(const std::vector<NewLog>& logs) EXCLUDES(mutex_);
  // Forgets the log if its directory is offline, so that the replica can be created in another. Its
  // files stay.
  void forget_offline(const TopicPartition& partition) EXCLUDES(mutex_);
  // Renames the directory at once and removes it after file.delete.delay.ms.
  // UNKNOWN_TOPIC_OR_PARTITION if there is no log.
  Status remove(const TopicPartition& partition);
  // Renames the directory and keeps it, because the topic of the log does not exist any more.
  // Returns the new path.
  Result<std::string> set_aside_stray(const TopicPartition& partition);
  // Copies the records from `from` on into a directory that is named like a stray. Returns its
  // path. Nobody truncates the log meanwhile.
  Result<std::string> keep_records(const PartitionLogPtr& log, Offset from);
  // Writes the offsets of all logs in the directory. They are durable when this returns
  // successfully.
  Status write_checkpoint(LogDirectory& directory, Checkpoint which);
  // Closes the logs in the directory and writes its checkpoints. Returns false if anything failed.
  // Nobody uses the logs any more.
  bool close_all_in(LogDirectory& directory);

  // --- Future logs, at most one for a partition. log_table_futures.cc
  // Any thread. nullptr if there is none.
  FutureLogPtr find_future(const TopicPartition& partition) const EXCLUDES(mutex_);
  std::vector<FutureLogPtr> futures() const EXCLUDES(mutex_);
  // Pool, as all that follows. An empty copy of the log, to be filled. KAFKA_STORAGE_ERROR,
  // INVALID_TOPIC_EXCEPTION (the name of its directory is too long).
  Result<FutureLogPtr> create_future(const PartitionLogPtr& original, LogDirectory& directory);
  // Removes the copy, if there is one, and its files once nobody works on it.
  void give_up_future(const TopicPartition& partition);
  // Forgets it, because it is the partition's log now or its directory is offline. Files stay.
  void forget_future(const FutureLogPtr& future) EXCLUDES(mutex_);
  void remove_files(FutureLog& future);
  // A log whose place was taken. Renames its directory at once and removes it after
  // file.delete.delay.ms, so that reads can end.
  Status remove_replaced(Log& log);

  // --- Start-up, pool, before logs are loaded.
  // Removes logs whose place was taken (kReplacedDirectories) by one in another directory shortly
  // before the broker ended.
  void remove_replaced_logs();

  // --- Start-up, pool: what DirectoryLoader found. If a partition has several logs, all of them
  // are one OfflineLog: only a person can tell which is right.
  void add(const PartitionLogPtr& log) EXCLUDES(mutex_);
  void add_future(const FutureLogPtr& future) EXCLUDES(mutex_);
  void add_offline(OfflineLog log) EXCLUDES(mutex_);

 private:
  // Returns logs_ for a change, and drops the list that all() keeps.
  std::map<TopicPartition, PartitionLogPtr>& changing_logs() REQUIRES(mutex_) {
    listed_.reset();
    return logs_;
  }
  Status refuse_offline(const TopicPartition& partition,
                        const std::optional<PartitionMetadata>& topic) const EXCLUDES(mutex_);
  Result<LogDirectory*> choose(const std::optional<std::string>& wanted) const;
  // Returns the logs whose directories it made, without those that were there. Returns none if
  // anything fails.
  std::vector<const NewLog*> make_durable_directories(const std::string& parent,
                                                      const std::vector<const NewLog*>& logs);
  // nullptr if the log was not prepared.
  LogDirectory* take_prepared(const TopicPartition& partition) EXCLUDES(mutex_);
  Result<std::unique_ptr<Log>> create_in(LogDirectory& directory, const std::string& name,
                                         const TopicPartition& partition, LogConfigPtr config,
                                         bool is_prepared = false);
  // nullptr if there is no future log that could be the partition's.
  Result<PartitionLogPtr> adopt_future(const TopicPartition& partition,
                                       const std::optional<PartitionMetadata>& topic,
                                       const std::optional<std::string>& wanted);
  Status note_offline_directories(const Log& log);
  bool names_as_replaced(const std::string& path, const std::string& other);
  void remove_replaced_by(const TopicPartition& partition, const std::string& path,
                          const std::vector<std::string>& all);
  OffsetCheckpoint collect(LogDirectory& directory, Checkpoint which) const EXCLUDES(mutex_);
  Status forget_in_checkpoints(LogDirectory& directory, const TopicPartition& partition);
  Result<std::string> rename_away(const TopicPartition& partition, DirectoryName::Kind kind);
  Result<std::string> rename_log(const PartitionLogPtr& log, DirectoryName::Kind kind);
  Result<std::string> rename_offline(const OfflineLog& log, DirectoryName::Kind kind);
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
  // The list that all() returns, or nullptr after a change of logs_. It is kept because every
  // second all logs are looked at, and a map of ten thousand is slow to walk.
  mutable std::shared_ptr<const std::vector<PartitionLogPtr>> listed_ GUARDED_BY(mutex_);
  std::map<TopicPartition, FutureLogPtr> future_logs_ GUARDED_BY(mutex_);
  std::map<TopicPartition, OfflineLog> offline_logs_ GUARDED_BY(mutex_);
  std::map<TopicPartition, LogDirectory*> prepared_
      GUARDED_BY(mutex_);  // what prepare() has made and create() has not used yet
};

}  // namespace quokka
