// The threads behind one event loop, which keep it running while a disk blocks.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <string>
#include <thread>
#include <vector>

#include "protocol/base/function.h"
#include "protocol/base/mutex.h"
#include "protocol/base/time.h"

namespace quokka {

// Implements Loop::run_disk_work. The loop's thread runs disk work itself, between its tasks, while
// a standby thread watches it. If one piece of work blocks, the standby thread takes over the loop.
// The blocked thread then serves only that disk, and ends when the disk is fast again.
//
// Only one thread runs the loop at any time, so the loop's state needs no lock. EventLoop owns this
// class.
class LoopThreads {
 public:
  // The standby thread takes over after one to two of these intervals.
  static constexpr Duration kWatchInterval = Duration::millis(20);
  // A disk keeps its own thread for this long after its last slow piece of work.
  static constexpr Duration kSlowFor = Duration::seconds(1);

  // `run_loop` must return when the loop stops, and at once when perform() has returned false.
  LoopThreads(std::string name, std::function<void()> run_loop)
      : name_(std::move(name)), run_loop_(std::move(run_loop)) {}

  void start() EXCLUDES(mutex_);
  // Any other thread, after it has told the loop to stop. Waits for work that has begun.
  void stop() EXCLUDES(mutex_);
  // After stop(). Destroys the work that has not run.
  void discard() EXCLUDES(mutex_);
  // Any thread. It is false during disk work, because the loop may move on at any moment.
  bool is_loop_thread() const {
    return loop_thread_.load(std::memory_order_acquire) == std::this_thread::get_id();
  }

  // --- The loop's thread.
  void add(const void* disk, Task work) { queue_.push_back({disk, std::move(work)}); }
  bool has_work() const { return !queue_.empty(); }
  // Runs queued work for about a millisecond. Returns false if another thread has taken over the
  // loop meanwhile.
  [[nodiscard]] bool perform() EXCLUDES(mutex_);

 private:
  struct Work {
    const void* disk;
    Task task;
  };
  struct SlowDisk {
    std::deque<Task> queue;
    std::condition_variable_any filled;
  };

  bool pass_to_slow_disk(Work& work) EXCLUDES(mutex_);
  void wake_standby() EXCLUDES(mutex_);
  void start_thread(void (LoopThreads::*body)()) REQUIRES(mutex_);
  void run_loop();
  void stand_by() EXCLUDES(mutex_);
  bool await_blocked_work() EXCLUDES(mutex_);
  void serve_slow_disk(const void* disk) EXCLUDES(mutex_);

  const std::string name_;
  const std::function<void()> run_loop_;
  std::atomic<std::thread::id> loop_thread_{};
  std::deque<Work> queue_;  // belongs to the loop's thread

  // It is odd while the loop's thread runs disk work. The thread that makes it even again owns the
  // loop: either the same thread after the work, or the standby thread before that.
  std::atomic<uint64_t> turn_{0};
  std::atomic<const void*> current_disk_{nullptr};
  std::atomic<bool> is_watched_{false};
  std::atomic<bool> has_slow_disks_{false};

  Mutex mutex_;
  std::condition_variable_any standby_event_;
  bool has_standby_ GUARDED_BY(mutex_) = false;
  bool stopped_ GUARDED_BY(mutex_) = false;
  std::map<const void*, SlowDisk> slow_disks_ GUARDED_BY(mutex_);
  std::list<std::thread> threads_ GUARDED_BY(mutex_);
  std::list<std::thread> ended_threads_ GUARDED_BY(mutex_);
};

}  // namespace quokka
