// Moves logs from one log directory to another while they are written and read
// (AlterReplicaLogDirs). LogDirectories owns it.
//
// A move copies the log into a future log (LogCopy). When that has caught up it takes the place of
// the original:
//
//   /a/t-0   /b/t-0.<id>-future          the copy has a file that names /a/t-0
//   (kReplacedDirectories), and is on the device as far as the original is /a/t-0   /b/t-0 under
//   the lock of the partition, with the last records; /b is synced /a/t-0.<id>-delete   /b/t-0 only
//   now, so that a crash leaves one of the two at least; /a is synced, and the file is removed
//
// If the broker ends between the last two, there are two logs, and the next start removes the one
// that the other names. Kafka leaves the same state there, and asks for a person.
//
// So many moves run at a time as num.replica.alter.log.dirs.threads says, in steps on the pool. One
// that fails is tried again after a pause.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>

#include "broker/log/log_copy.h"
#include "broker/log/log_scheduler.h"
#include "broker/log/log_table.h"
#include "broker/log/log_upkeep.h"
#include "broker/metrics/registry.h"
#include "protocol/base/mutex.h"

namespace quokka {

class LogMoves {
 public:
  // All outlive it.
  struct Ports {
    Disk& disk;
    LogScheduler& scheduler;
    std::deque<LogDirectory>& directories;
    LogTable& logs;
    LogUpkeep& upkeep;
  };
  LogMoves(const Ports& ports, int32_t threads) : ports_(ports), threads_(threads) {}
  LogMoves(const LogMoves&) = delete;
  LogMoves& operator=(const LogMoves&) = delete;

  // Loop, once. Goes on with moves that were not finished when the broker ended.
  void resume();
  // Pool, one caller at a time. Begins to move the log to another of log.dirs, and ends a move to
  // any other; none is left if the log is there already. LOG_DIR_NOT_FOUND, KAFKA_STORAGE_ERROR
  // (any directory is offline, since a copy may lie there), INVALID_TOPIC_EXCEPTION.
  Status move(const PartitionLogPtr& log, const std::string& directory);
  // Any thread. replica.alter.log.dirs.io.max.bytes.per.second, for all moves together.
  void set_rate(int64_t bytes_per_second) EXCLUDES(mutex_);
  void collect(MetricSink& sink) const;

 private:
  struct Move {
    Move(const PartitionLogPtr& log, FutureLogPtr copy)
        : original(log), future(std::move(copy)), copying(original, future) {}
    const PartitionLogPtr original;
    const FutureLogPtr future;
    LogCopy copying;
    bool is_prepared = false;  // to take the place of the original
  };
  using MovePtr = std::shared_ptr<Move>;
  enum class Outcome { going_on, later, done };

  void enqueue(MovePtr move) EXCLUDES(mutex_);
  void begin_next() EXCLUDES(mutex_);
  void continue_with(MovePtr move, Duration pause);
  void step(const MovePtr& move);
  void end(const MovePtr& move, Duration again_after);
  void on_failure(const MovePtr& move, const Error& error);
  Duration io_pause() const EXCLUDES(mutex_);
  void count_io(int64_t bytes) EXCLUDES(mutex_);
  Result<Outcome> work(Move& move);
  Status settle_truncation(Move& move);
  Result<Outcome> take_place(Move& move);
  Status prepare(Move& move);
  Status fail(const DirectoryHealthPtr& directory, const Error& error);
  // The log whose place was taken; nullptr if the copy is not ready yet.
  Result<std::shared_ptr<Log>> replace(Move& move);
  void note_that_original_stays(Move& move);
  void finish(Move& move, Log& replaced);

  const Ports ports_;
  const int32_t threads_;

  mutable Mutex mutex_;
  std::deque<MovePtr> waiting_ GUARDED_BY(mutex_);
  int32_t running_ GUARDED_BY(mutex_) = 0;
  int64_t bytes_per_second_ GUARDED_BY(mutex_) = INT64_MAX;
  MonoTime io_free_at_ GUARDED_BY(mutex_);
};

}  // namespace quokka
