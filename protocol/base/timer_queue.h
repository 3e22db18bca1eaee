// The pending timers of a Loop implementation.
#pragma once

#include <map>
#include <optional>
#include <unordered_map>
#include <utility>

#include "protocol/base/loop.h"

namespace quokka {

// Keeps timers in the order in which they are due. It has no clock and no lock: its loop owns it,
// and calls run_due() at the time that take_earlier_alarm() returns.
class TimerQueue {
 public:
  Loop::TimerId add(MonoTime when, Task task) {
    const Loop::TimerId id = next_id_++;
    tasks_.emplace(Key{when, id}, std::move(task));
    due_at_.emplace(id, when);
    return id;
  }

  void cancel(Loop::TimerId id) {
    const auto found = due_at_.find(id);
    if (found == due_at_.end()) return;
    // The task is destroyed last, because its destructor may add or cancel timers.
    const auto cancelled = tasks_.extract(Key{found->second, id});
    due_at_.erase(found);
  }

  // Returns the time of the first timer if it is before the alarm that the loop has set. A
  // cancelled timer leaves its alarm in place, which saves a system call for most timeouts.
  std::optional<MonoTime> take_earlier_alarm() {
    if (tasks_.empty() || tasks_.begin()->first.when >= alarm_) return std::nullopt;
    alarm_ = tasks_.begin()->first.when;
    return alarm_;
  }

  // Runs the timers that are due, while `goes_on()` returns true. Timers that they add wait for the
  // next call, so that a task that repeats itself cannot starve the loop.
  template <class GoesOn>
  void run_due(MonoTime now, GoesOn goes_on) {
    alarm_ = kNoAlarm;
    const Loop::TimerId added_before = next_id_;
    while (!tasks_.empty() && tasks_.begin()->first.when <= now &&
           tasks_.begin()->first.id < added_before && goes_on()) {
      auto first = tasks_.extract(tasks_.begin());
      due_at_.erase(first.key().id);
      first.mapped()();
    }
  }

  void clear() {
    const auto dropped = std::exchange(tasks_, {});
    due_at_.clear();
  }

 private:
  struct Key {
    MonoTime when;
    Loop::TimerId id;
    auto operator<=>(const Key&) const = default;
  };
  static constexpr MonoTime kNoAlarm{INT64_MAX};

  std::map<Key, Task> tasks_;
  std::unordered_map<Loop::TimerId, MonoTime> due_at_;
  Loop::TimerId next_id_ = 1;
  MonoTime alarm_ = kNoAlarm;
};

}  // namespace quokka
