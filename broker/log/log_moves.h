// Moves logs between log directories while they are being written and read (AlterReplicaLogDirs).
// LogDirectories owns it.
//
// A move copies the log into a future log (LogCopy). Once the copy has caught up, it replaces the
// original. A move of t-0 from /a to /b passes through these states:
//
// 1. /a/t-0 and /b/t-0.<id>-future
//    The copy has a marker file (kReplacedDirectories) that names /a/t-0, and is fsynced as far as
//    the original.
// 2. /a/t-0 and /b/t-0
//    The copy receives the last records and is renamed under the partition lock. Then /b is
//    fsynced.
// 3. /a/t-0.<id>-delete and /b/t-0
//    The original is renamed only now, so that a crash leaves at least one of the two logs. Then /a
//    is fsynced and the marker file is removed.
//
// If the broker stops in state 2, the partition has two logs, and the next start removes the one
// that the marker file names. Kafka can leave the same state, but requires a manual repair.
//
// At most num.replica.alter.log.dirs.threads moves run at a time, in steps on the pool. A failed
// move is retried after a delay.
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
  // The dependencies of LogMoves. They must outlive it.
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

  // Loop, once. Resumes the moves that were in progress when the broker stopped.
  void resume();
  // Pool, one caller at a time. Starts moving the log to `directory`, and cancels a move to any
  // other directory. If the log is already there, no move remains. Errors: LOG_DIR_NOT_FOUND,
  // INVALID_TOPIC_EXCEPTION, and KAFKA_STORAGE_ERROR if any directory is offline, because it may
  // hold a copy.
  Status move(const PartitionLogPtr& log, const std::string& directory);
  // Any thread. Sets replica.alter.log.dirs.io.max.bytes.per.second, which all moves share.
  void set_rate(int64_t bytes_per_second) EXCLUDES(mutex_);
  // Any thread. The balancer's rate applies while that config is not set. 0 removes it.
  void set_balancer_rate(int64_t bytes_per_second) EXCLUDES(mutex_);
  void collect(MetricSink& sink) const;

 private:
  struct Move {
    Move(const PartitionLogPtr& log, FutureLogPtr copy)
        : original(log), future(std::move(copy)), copying(original, future) {}
    const PartitionLogPtr original;
    const FutureLogPtr future;
    LogCopy copying;
    bool is_prepared = false;  // prepare() has run for this move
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
  // Returns the replaced log, or nullptr if the copy is not ready yet.
  Result<std::shared_ptr<Log>> replace(Move& move);
  void note_that_original_stays(Move& move);
  void finish(Move& move, Log& replaced);

  const Ports ports_;
  const int32_t threads_;

  mutable Mutex mutex_;
  std::deque<MovePtr> waiting_ GUARDED_BY(mutex_);
  int32_t running_ GUARDED_BY(mutex_) = 0;
  int64_t bytes_per_second_ GUARDED_BY(mutex_) = INT64_MAX;
  int64_t balancer_bytes_per_second_ GUARDED_BY(mutex_) = 0;
  MonoTime io_free_at_ GUARDED_BY(mutex_);
};

}  // namespace quokka
