#include "broker/journal/shard_loop.h"

#include <utility>

namespace quokka {

void ShardLoop::post(Task task) {
  {
    MutexLock lock(mutex_);
    posted_.push_back(std::move(task));
    if (std::exchange(is_scheduled_, true)) return;
  }
  schedule();
}

void ShardLoop::schedule() {
  if (event_loop_.in_loop()) return event_loop_.run_disk_work(this, [this] { run_tasks(); });
  event_loop_.post([this] { event_loop_.run_disk_work(this, [this] { run_tasks(); }); });
}

void ShardLoop::run_tasks() {
  std::vector<Task> tasks;
  {
    MutexLock lock(mutex_);
    tasks.swap(posted_);
  }
  running_on_ = std::this_thread::get_id();
  for (Task& task : tasks) std::exchange(task, nullptr)();
  running_on_ = std::thread::id();
  if (const std::optional<MonoTime> alarm = timers_.take_earlier_alarm())
    event_loop_.post([this, when = *alarm] { set_alarm(when); });
  {
    MutexLock lock(mutex_);
    is_scheduled_ = !posted_.empty();
    if (!is_scheduled_) return;
  }
  schedule();
}

void ShardLoop::set_alarm(MonoTime when) {
  if (alarm_ != 0) event_loop_.cancel(alarm_);
  alarm_ = event_loop_.call_at(when, [this] {
    alarm_ = 0;
    // Only timers that were due at the alarm run. If a slow disk delays this task, heartbeats that
    // queue up behind it still renew their sessions in time.
    post([this, at = now()] { timers_.run_due(at, [] { return true; }); });
  });
}

}  // namespace quokka
