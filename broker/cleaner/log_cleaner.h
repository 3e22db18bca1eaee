// Cleans the compacted logs of this broker: chooses the dirtiest one, cleans it step by step on the pool, and so on; log.cleaner.threads at a time.
//
// It cannot die. What goes wrong with a log (a damaged batch, a full disk) concerns this log alone: it is tried again after a pause that doubles up to
// an hour, and at once when its settings change; the reason is in the log and in the metrics until then. The I/O of all cleanings together keeps to
// log.cleaner.io.max.bytes.per.second.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/cleaner/cleaning.h"
#include "broker/cleaner/log_choice.h"
#include "broker/metrics/registry.h"
#include "protocol/base/backoff.h"
#include "protocol/base/mutex.h"
#include "protocol/base/scope.h"

namespace quokka {

class LogCleaner {
 public:
  struct Settings {
    int32_t threads = 1;                            // log.cleaner.threads
    Cleaning::Settings cleaning;                    // of one of them; the secret is drawn
    double bytes_per_second = 1e300;                // log.cleaner.io.max.bytes.per.second
    Duration backoff = Duration::seconds(15);       // log.cleaner.backoff.ms: nothing to clean
    Duration failure_backoff_max = Duration::seconds(3600);

    bool operator==(const Settings&) const = default;
  };
  struct Ports {
    Disk& disk;
    LogDirectories& directories;
    Pool& pool;
    Loop& loop;
    Random& random;
  };

  // The ports outlive it.
  LogCleaner(Settings settings, Ports ports);
  LogCleaner(const LogCleaner&) = delete;
  LogCleaner& operator=(const LogCleaner&) = delete;

  // Loop.
  void start();
  // Loop, at any time. Cleanings that are under way go on with the buffers that they have. Unchanged settings do not end a backoff, so that an
  // operator has that long to correct a wrong cleanup.policy.
  void reconfigure(Settings settings);
  // Loop. Cleanings end between two steps; `done` runs on the loop when none is under way.
  void stop(Task done);
  // Any thread.
  void collect(MetricSink& sink) const EXCLUDES(mutex_);
  // Why the last attempt to compact this log failed, and when the first failure was. nullopt if the last attempt succeeded or there was none.
  struct Uncleanable {
    std::string reason;
    WallTime since;
  };
  std::optional<Uncleanable> why_uncleanable(const TopicPartition& partition) const EXCLUDES(mutex_);
  // Pool. How much of the log could be compacted now.
  struct Outlook {
    size_t closed_segments = 0;
    size_t cleanable_segments = 0;  // of these, as far as transactions and replicas allow it
    double dirty_ratio = 0;
    bool is_due = false;
  };
  Result<Outlook> look_ahead(const PartitionLogPtr& log) const;

 private:
  struct Worker {
    explicit Worker(Scope& scope) : timer(scope) {}
    std::shared_ptr<Cleaning> cleaning;
    TopicPartition partition;
    MonoTime began;
    Scope::Timer timer;
    void (LogCleaner::*after_rest)(size_t) = nullptr;
    bool busy = false;    // something of it is on the pool
    bool parked = false;  // there are more workers than threads: it does nothing
  };
  struct Failure {
    std::string reason;
    std::string directory;
    int64_t dirty_bytes = 0;
    Backoff backoff;
    MonoTime retry_at;
    LogConfigPtr config;  // when it failed
    WallTime since;       // of the first failure
  };
  using Failures = std::map<TopicPartition, Failure>;
  // What a look at all logs found.
  struct Look {
    std::shared_ptr<Cleaning> cleaning;  // of the dirtiest log that is due
    std::vector<std::pair<PartitionLogPtr, Error>> unreadable;
    std::set<TopicPartition> gone;  // logs that have failed and no longer exist
    double dirtiest = 0;
    int64_t overdue_ms = 0;
  };
  struct Candidate;

  void look(size_t worker);
  Look look_at_all(const std::set<TopicPartition>& busy, const Failures& failures, Cleaning::Settings cleaning, MonoTime now);
  Result<Candidate> look_at(const PartitionLogPtr& log, CompactionView view) const;
  void on_look(size_t worker, Look look);
  void step(size_t worker);
  void on_step(size_t worker, Result<Cleaning::State> state);
  void on_done(Worker& worker);
  void on_failure(const PartitionLogPtr& log, const Error& error, int64_t dirty_bytes);
  void rest(size_t worker, MonoTime until, void (LogCleaner::*then)(size_t));
  void finish(size_t worker);
  MonoTime io_allowed_at(int64_t bytes);
  template <class Work, class Then>
  void on_pool(size_t worker, Work work, Then then);

  const Ports ports_;
  const HashSecret secret_;

  // The loop's own.
  Settings settings_;
  Scope scope_{ports_.loop};
  std::deque<Worker> workers_;
  std::deque<size_t> wait_to_look_;  // one looks at a time, so that no two choose the same log
  bool looking_ = false;
  std::set<TopicPartition> busy_;
  MonoTime io_free_at_;
  bool stopping_ = false;
  Task on_stopped_;

  mutable Mutex mutex_;
  Failures failures_ GUARDED_BY(mutex_);  // changed on the loop only
  struct Report {
    double dirtiest = 0;
    int64_t overdue_ms = 0;
    MonoTime last_run;
    double recopy_percent = 0;
    double map_utilization = 0;
    double seconds = 0;
  } report_ GUARDED_BY(mutex_);
};

}  // namespace quokka
