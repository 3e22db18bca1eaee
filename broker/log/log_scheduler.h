// Time and threads for the work on log directories: runs it on the pool, once, after a delay or
// regularly. LogDirectories owns it.
#pragma once

#include <memory>

#include "protocol/base/loop.h"

namespace quokka {

class LogScheduler {
 public:
  // Both outlive it.
  LogScheduler(Pool& pool, Loop& loop)
      : pool_(pool), loop_(loop), running_(std::make_shared<bool>(true)) {}
  ~LogScheduler() { *running_ = false; }
  LogScheduler(const LogScheduler&) = delete;
  LogScheduler& operator=(const LogScheduler&) = delete;

  // --- Any thread.
  MonoTime now() const { return loop_.now(); }
  WallTime wall_now() const { return loop_.wall_now(); }
  // Runs the work on the pool, also after stop().
  void run(Task work) { pool_.run(std::move(work)); }
  // Runs the work on the pool after the delay. After stop() nothing begins.
  void run_after(Duration delay, Task work);
  // Runs the task on the loop. After stop() it does nothing.
  void post(Task task);

  // --- Loop.
  // Runs the work on the pool, first after `initial_delay` and then `interval` after each end, so
  // that slow disks do not pile work up. Without an interval it runs once, as in Kafka.
  void run_every(Duration initial_delay, Duration interval, Task work);
  void stop() { *running_ = false; }

 private:
  Pool& pool_;
  Loop& loop_;
  const std::shared_ptr<bool> running_;  // the loop's own; tasks that are left on the loop look at
                                         // it before they touch anything else
};

}  // namespace quokka
