// A copy of a partition's log in another log directory, named "<topic>-<partition>.<32
// hex>-future". It replaces the original once it has caught up. LogMoves fills it, and LogTable
// owns it.
#pragma once

#include <array>
#include <condition_variable>
#include <memory>
#include <optional>

#include "broker/log/log.h"
#include "broker/log/log_directory.h"
#include "protocol/base/mutex.h"

namespace quokka {

// Returns the log's entry for the given checkpoint file, or nullopt if it needs none.
std::optional<Offset> checkpointed_offset(const Log& log, Checkpoint which);

// No lock protects the log itself. One worker thread at a time has exclusive access to it, between
// begin_work() and end_work(). Other threads use view(), a snapshot that end_work() refreshes.
class FutureLog {
 public:
  struct View {
    int64_t bytes = 0;
    Offset log_end;
    std::array<std::optional<Offset>, kCheckpointKinds> checkpointed;  // indexed by Checkpoint
  };

  explicit FutureLog(std::shared_ptr<Log> copy);

  const TopicPartition partition;
  const DirectoryHealthPtr health;  // the health of its log directory

  // --- Pool.
  // Returns false if another thread is working on the log, or after stop_work() or give_up().
  bool begin_work() EXCLUDES(mutex_);
  // Returns true if give_up() was called in the meantime. The caller must then remove the files.
  bool end_work() EXCLUDES(mutex_);
  // Prevents further work on the log, and waits until the work in progress has ended.
  void stop_work() EXCLUDES(mutex_);
  // Only the current worker, or the caller of stop_work(), may use the next four functions.
  Log& log() { return *log_; }
  bool has_log() const { return log_ != nullptr; }
  // Releases the log so that it can become the partition's current log.
  std::shared_ptr<Log> hand_over() { return std::exchange(log_, nullptr); }
  void update_view() EXCLUDES(mutex_);

  // --- Any thread.
  // Abandons the copy. Returns true if the caller must remove its files, which is the case on the
  // first call if no thread is working on the log.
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
