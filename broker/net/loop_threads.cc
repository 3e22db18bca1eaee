#include "broker/net/loop_threads.h"

#include <pthread.h>

#include <algorithm>
#include <chrono>
#include <system_error>
#include <utility>

#include "protocol/base/crash_report.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

using WatchClock = std::chrono::steady_clock;

std::chrono::microseconds chrono_of(Duration duration) {
  return std::chrono::microseconds(duration.us);
}

void name_this_thread(const std::string& name) {
  pthread_setname_np(pthread_self(), name.substr(0, 15).c_str());
}

}  // namespace

void LoopThreads::start() {
  MutexLock lock(mutex_);
  start_thread(&LoopThreads::run_loop);
}

void LoopThreads::stop() {
  std::list<std::thread> threads;
  {
    MutexLock lock(mutex_);
    stopped_ = true;
    threads.swap(threads_);
    threads.splice(threads.end(), ended_threads_);
    standby_event_.notify_all();
    for (auto& [disk, slow] : slow_disks_) slow.filled.notify_all();
  }
  for (std::thread& thread : threads) thread.join();
}

void LoopThreads::discard() {
  std::map<const void*, SlowDisk> slow_disks;
  {
    MutexLock lock(mutex_);
    slow_disks.swap(slow_disks_);
  }
  const std::deque<Work> dropped = std::exchange(queue_, {});
}

// A thread cannot join itself, so the next start or stop() joins it.
void LoopThreads::start_thread(void (LoopThreads::*body)()) {
  for (std::thread& ended : ended_threads_) ended.join();
  ended_threads_.clear();
  threads_.emplace_back([this, body] {
    const SignalStack signal_stack;
    (this->*body)();
    MutexLock lock(mutex_);
    const auto self = std::ranges::find(threads_, std::this_thread::get_id(), &std::thread::get_id);
    if (self != threads_.end()) ended_threads_.splice(ended_threads_.end(), threads_, self);
  });
}

void LoopThreads::run_loop() {
  name_this_thread(name_);
  loop_thread_.store(std::this_thread::get_id(), std::memory_order_release);
  run_loop_();
}

bool LoopThreads::perform() {
  if (queue_.empty()) return true;
  const WatchClock::time_point until = WatchClock::now() + std::chrono::milliseconds(1);
  do {
    Work work = std::move(queue_.front());
    queue_.pop_front();
    if (has_slow_disks_.load(std::memory_order_acquire) && pass_to_slow_disk(work)) continue;
    loop_thread_.store({}, std::memory_order_release);
    current_disk_.store(work.disk, std::memory_order_relaxed);
    uint64_t turn = ++turn_;
    if (!is_watched_) wake_standby();
    std::exchange(work.task, nullptr)();
    if (!turn_.compare_exchange_strong(turn, turn + 1)) {
      serve_slow_disk(work.disk);
      return false;
    }
    loop_thread_.store(std::this_thread::get_id(), std::memory_order_release);
  } while (!queue_.empty() && WatchClock::now() < until);
  return true;
}

bool LoopThreads::pass_to_slow_disk(Work& work) {
  MutexLock lock(mutex_);
  const auto found = slow_disks_.find(work.disk);
  if (found == slow_disks_.end()) return false;
  found->second.queue.push_back(std::move(work.task));
  found->second.filled.notify_one();
  return true;
}

void LoopThreads::wake_standby() {
  MutexLock lock(mutex_);
  if (stopped_) return;
  try {
    if (!has_standby_) start_thread(&LoopThreads::stand_by);
  } catch (const std::system_error& error) {
    return log_warn_every(Duration::seconds(60),
                          "Cannot start a standby thread for {}, so a slow disk would delay all "
                          "its connections: {}. Raise the limit on threads",
                          name_, error.what());
  }
  has_standby_ = true;
  is_watched_ = true;
  standby_event_.notify_one();
}

void LoopThreads::stand_by() {
  name_this_thread("standby");
  if (await_blocked_work()) run_loop();
}

// Returns true if this thread has taken over the loop, and false after stop().
bool LoopThreads::await_blocked_work() {
  MutexLock lock(mutex_);
  while (!stopped_) {
    uint64_t seen = turn_;
    const WatchClock::time_point until = WatchClock::now() + chrono_of(kWatchInterval);
    while (!stopped_ && WatchClock::now() < until) standby_event_.wait_until(mutex_, until);
    if (stopped_ || turn_ != seen) continue;
    // The flag is cleared before `turn_` is read again, and perform() does the reverse. So work
    // that begins now is noticed by one of the two.
    is_watched_ = false;
    const void* const disk = current_disk_.load(std::memory_order_relaxed);
    if (seen % 2 == 1 && turn_.compare_exchange_strong(seen, seen + 1)) {
      slow_disks_.try_emplace(disk);
      has_slow_disks_ = true;
      has_standby_ = false;
      return true;
    }
    if (turn_ % 2 == 1) is_watched_ = true;
    while (!stopped_ && !is_watched_) standby_event_.wait(mutex_);
  }
  return false;
}

void LoopThreads::serve_slow_disk(const void* disk) {
  name_this_thread("slow-disk");
  WatchClock::time_point slow_until = WatchClock::now() + chrono_of(kSlowFor);
  while (true) {
    Task task;
    {
      MutexLock lock(mutex_);
      SlowDisk& slow = slow_disks_.at(disk);
      while (!stopped_ && slow.queue.empty() && WatchClock::now() < slow_until)
        slow.filled.wait_until(mutex_, slow_until);
      if (stopped_) return;
      if (slow.queue.empty()) {
        slow_disks_.erase(disk);
        has_slow_disks_ = !slow_disks_.empty();
        return;
      }
      task = std::move(slow.queue.front());
      slow.queue.pop_front();
    }
    const WatchClock::time_point began = WatchClock::now();
    task();
    const WatchClock::time_point ended = WatchClock::now();
    if (ended - began >= chrono_of(kWatchInterval)) slow_until = ended + chrono_of(kSlowFor);
  }
}

}  // namespace quokka
