// The loop on which a coordinator shard runs.
#pragma once

#include <algorithm>
#include <atomic>
#include <deque>
#include <thread>
#include <vector>

#include "protocol/base/loop.h"
#include "protocol/base/mutex.h"
#include "protocol/base/timer_queue.h"

namespace quokka {

// Runs its tasks one after another as disk work of an event loop (Loop::run_disk_work). A journal
// appends within a task, so a slow disk delays the shards of this loop, but not the event loop.
//
// CoordinatorSubsystem owns it. The event loop must run nothing any more when it is destroyed.
class ShardLoop final : public Loop {
 public:
  explicit ShardLoop(Loop& event_loop) : event_loop_(event_loop) {}

  void post(Task task) override EXCLUDES(mutex_);
  bool in_loop() const override { return running_on_ == std::this_thread::get_id(); }
  MonoTime now() const override { return event_loop_.now(); }
  WallTime wall_now() const override { return event_loop_.wall_now(); }
  TimerId call_at(MonoTime when, Task task) override { return timers_.add(when, std::move(task)); }
  void cancel(TimerId timer) override { timers_.cancel(timer); }

 private:
  void schedule();
  void run_tasks() EXCLUDES(mutex_);
  void set_alarm(MonoTime when);

  Loop& event_loop_;
  std::atomic<std::thread::id> running_on_{};
  TimerQueue timers_;
  TimerId alarm_ = 0;  // belongs to the event loop

  Mutex mutex_;
  std::vector<Task> posted_ GUARDED_BY(mutex_);
  bool is_scheduled_ GUARDED_BY(mutex_) = false;
};

// Adds the loops for the shards of one coordinator to `all`. With the default number of partitions
// each shard has a loop of its own, so a blocked write delays no other shard.
std::vector<Loop*> add_shard_loops(const auto& event_loops, std::deque<ShardLoop>& all) {
  constexpr size_t kDefaultPartitions = 50;
  std::vector<Loop*> loops;
  for (size_t i = 0; i < std::max(kDefaultPartitions, event_loops.size()); ++i)
    loops.push_back(&all.emplace_back(event_loops[i % event_loops.size()].loop));
  return loops;
}

}  // namespace quokka
