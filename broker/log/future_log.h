// A copy of a partition's log in another log directory, "<topic>-<partition>.<32 hex>-future", that
// takes the place of the original when it has caught up. LogMoves fills it, LogTable keeps it.
#pragma once

#include <array>
#include <condition_variable>
#include <memory>
#include <optional>

#include "broker/log/log.h"
#include "broker/log/log_directory.h"
#include "protocol/base/mutex.h"

namespace quokka {

// What a checkpoint keeps of a log; nullopt: nothing.
std::optional<Offset> checkpointed_offset(const Log& log, Checkpoint which);

// The log has no lock: one thread at a time works on it, between begin_work() and end_work(). What
// others are told is how it was at the end of the last work.
class FutureLog {
 public:
  struct View {
    int64_t bytes = 0;
    Offset log_end;
    std::array<std::optional<Offset>, 4> checkpointed;  // by Checkpoint
  };

  explicit FutureLog(std::shared_ptr<Log> copy);

  const TopicPartition partition;
  const DirectoryHealthPtr health;  // of its log directory

  // --- Pool.
  // False if somebody works on the log, or nobody may any more.
  bool begin_work() EXCLUDES(mutex_);
  // True if the copy was given up meanwhile, so that the caller has to remove its files.
  bool end_work() EXCLUDES(mutex_);
  // Prevents further work on the log, and waits until the work in progress has ended.
  void stop_work() EXCLUDES(mutex_);
  // The next three: for whoever works on the log, or has stopped the work.
  Log& log() { return *log_; }
  bool has_log() const { return log_ != nullptr; }
  // The log is a partition's current one from now on.
  std::shared_ptr<Log> hand_over() { return std::exchange(log_, nullptr); }
  void update_view() EXCLUDES(mutex_);

  // --- Any thread.
  // Nobody needs the copy any more. True if nobody works on it, so that the caller has to remove
  // its files.
  bool give_up() EXCLUDES(mutex_);
  bool is_given_up() const EXCLUDES(mutex_);
  View view() const EXCLUDES(mutex_);

 private:
  std::shared_ptr<Log> log_;

  mutable Mutex mutex_;
  std::condition_variable_any work_ended_;
  bool working_ GUARDED_BY(mutex_) = false;
  bool stopped_ GUARDED_BY(mutex_) = false;
  bool given_up_ GUARDED_BY(mutex_) = false;
  View view_ GUARDED_BY(mutex_);
};
using FutureLogPtr = std::shared_ptr<FutureLog>;

}  // namespace quokka
