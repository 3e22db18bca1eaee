// Loads the logs of all log directories on the pool when the broker starts. Directories are loaded
// in parallel. Each one uses num.recovery.threads.per.data.dir threads, or more if loading hardly
// reads from the disk. LogDirectories creates the loader, which lives as long as its tasks.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/disk/disk.h"
#include "broker/log/log_directory.h"
#include "broker/log/log_scheduler.h"
#include "broker/log/log_table.h"
#include "protocol/base/loop.h"
#include "protocol/base/mutex.h"

namespace quokka {

class DirectoryLoader : public std::enable_shared_from_this<DirectoryLoader> {
 public:
  struct Settings {
    int32_t threads_per_directory = 1;
    // Returns the config of a topic. Several pool threads may call it at once.
    std::function<LogConfigPtr(const std::string& topic)> config_of;
  };
  // The loader's dependencies. They must outlive its tasks.
  struct Ports {
    Disk& disk;
    LogScheduler& scheduler;
    Random& random;
    std::deque<LogDirectory>& directories;
    LogTable& logs;  // receives the loaded logs
  };
  // Reported after each log.
  struct Progress {
    std::string directory;
    size_t partitions_done = 0;  // in this directory
    size_t partitions_total = 0;
    TopicPartition partition;  // the one that was loaded last
    Log::Recovery recovery;    // the recovery that this log needed
  };
  struct Report {
    size_t partitions = 0;
    std::vector<FailedDirectory> offline;  // directories that cannot be used
    std::vector<OfflineLog> offline_logs;  // unusable logs in online directories
    std::vector<std::string> notes;        // messages to log about what was ignored
  };
  using OnProgress = Function<void(const Progress&)>;
  using OnLoaded = Function<void(Result<Report>)>;

  // Both callbacks run on the loop. `loaded` receives an error if no directory can be used, or if
  // there are too few file descriptors.
  DirectoryLoader(const Ports& ports, Settings settings, OnProgress progress, OnLoaded loaded);

  void start();

 private:
  struct ToLoad {
    std::string name;  // the name of the partition's directory
    bool is_elsewhere = false;
  };
  // The loading progress of one log directory.
  struct Part {
    explicit Part(LogDirectory& of) : directory(of) {}

    LogDirectory& directory;
    Mutex mutex;
    std::deque<ToLoad> to_load GUARDED_BY(mutex);
    size_t total GUARDED_BY(mutex) = 0;
    size_t done GUARDED_BY(mutex) = 0;
    int workers GUARDED_BY(mutex) = 0;  // the number of running load_some() chains
  };

  void prepare(Part& part);
  Status find_logs(Part& part);
  bool is_in_memory(Part& part);
  // Returns true if the directory entry is a log that must be loaded.
  Result<bool> examine(const LogDirectory& directory, const DirectoryEntry& entry);
  void load_some(Part& part);
  std::optional<ToLoad> take_next(Part& part);
  Log::Recovery load(LogDirectory& directory, const ToLoad& found);
  Result<std::unique_ptr<Log>> open(LogDirectory& directory, const ToLoad& found,
                                    Log::Recovery& recovery);
  ReplicaRecord restore_facts(LogDirectory& directory, Log& log);
  void renew_records(LogDirectory& directory);
  void finish_directory(LogDirectory& directory);
  void finish();
  void note(std::string text) EXCLUDES(mutex_);

  const Ports ports_;
  const Settings settings_;
  std::deque<Part> parts_;

  // Only the loop accesses these callbacks.
  OnProgress on_progress_;
  OnLoaded on_loaded_;

  Mutex mutex_;
  std::vector<std::string> notes_ GUARDED_BY(mutex_);
  std::optional<Error> refusal_ GUARDED_BY(mutex_);
  size_t directories_left_ GUARDED_BY(mutex_);
};

}  // namespace quokka
