// Provides the clock and the threads for work on log directories. It runs tasks on the pool
// immediately, after a delay or periodically. LogDirectories owns it.
#pragma once

#include <memory>

#include "protocol/base/loop.h"

namespace quokka {

class LogScheduler {
 public:
  // The pool and the loop must outlive the scheduler.
  LogScheduler(Pool& pool, Loop& loop)
      : pool_(pool), loop_(loop), running_(std::make_shared<bool>(true)) {}
  ~LogScheduler() { *running_ = false; }
  LogScheduler(const LogScheduler&) = delete;
  LogScheduler& operator=(const LogScheduler&) = delete;

  // --- Any thread.
  Pool& pool() const { return pool_; }
  MonoTime now() const { return loop_.now(); }
  WallTime wall_now() const { return loop_.wall_now(); }
  // Runs the work on the pool, even after stop().
  void run(Task work) { pool_.run(std::move(work)); }
  // Runs the work on the pool after the delay, unless stop() has been called by then.
  void run_after(Duration delay, Task work);
  // Runs the task on the loop. After stop() it does nothing.
  void post(Task task);

  // --- Loop.
  // Runs the work on `pool`, first after `initial_delay` and then `interval` after the end of
  // each run, so that runs do not pile up on a slow disk. Without an interval it runs once, as in
  // Kafka.
  void run_every(Pool& pool, Duration initial_delay, Duration interval, Task work);
  void stop() { *running_ = false; }

 private:
  Pool& pool_;
  Loop& loop_;
  // Only the loop accesses this flag. Tasks that are still queued on the loop check it before they
  // touch the scheduler.
  const std::shared_ptr<bool> running_;
};

}  // namespace quokka
