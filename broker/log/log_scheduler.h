// Provides the clock and the threads for work on log directories. It runs tasks on the pool
// immediately, after a delay or periodically. LogDirectories owns it.
#pragma once

#include <utility>

#include "protocol/base/scope.h"

namespace quokka {

class LogScheduler {
 public:
  // The pool and the loop must outlive the scheduler.
  LogScheduler(Pool& pool, Loop& loop) : pool_(pool), scope_(loop) {}

  // --- Any thread.
  Pool& pool() const { return pool_; }
  MonoTime now() const { return scope_.loop().now(); }
  WallTime wall_now() const { return scope_.loop().wall_now(); }
  // Runs the work on the pool, even after stop().
  void run(Task work) { pool_.run(std::move(work)); }
  // Runs the work on the pool after the delay, unless stop() has been called by then.
  void run_after(Duration delay, Task work);
  // Runs the task on the loop. After stop() it does nothing.
  void post(Task task) { scope_.post(std::move(task)); }

  // --- Loop.
  // Runs the work on `pool`, first after `initial_delay` and then `interval` after the end of
  // each run, so that runs do not pile up on a slow disk. Without an interval it runs once, as in
  // Kafka. On the grid, a run may begin up to kTimerGrid early.
  enum class Schedule { on_grid, exact };
  void run_every(Pool& pool, Duration initial_delay, Duration interval, Task work,
                 Schedule schedule = Schedule::on_grid);
  void stop() { scope_.close(); }

 private:
  Pool& pool_;
  Scope scope_;
};

}  // namespace quokka
