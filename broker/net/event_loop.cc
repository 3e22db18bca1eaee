#include "broker/net/event_loop.h"

#include <sys/random.h>

#include <algorithm>
#include <atomic>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>

#include "broker/net/loop_threads.h"
#include "broker/net/machine_share.h"
#include "broker/net/turn_queue.h"
#include "protocol/base/mutex.h"
#include "protocol/base/per_loop.h"
#include "protocol/base/timer_queue.h"

namespace quokka {
namespace {

namespace asio = boost::asio;

MonoTime steady_now() {
  auto since = std::chrono::steady_clock::now().time_since_epoch();
  return {std::chrono::duration_cast<std::chrono::microseconds>(since).count()};
}

// The loop takes in network events, and then runs turns, for about this long each before it runs tasks and disk work.
constexpr Duration kPollingMax = Duration::micros(100);
// A task that ends a request asks for a turn that sends the response. Both run before the loop polls again.
constexpr int kTaskRoundsMax = 3;

}  // namespace

struct EventLoop::Core {
  Core(std::string name, size_t slot)
      : threads(std::move(name), [this, slot] {
          loop_slot = slot;
          run();
        }) {}

  // Tasks and disk work run outside of Asio, so that another thread can take over in between.
  void run() {
    while (!stopped) {
      const MonoTime before = steady_now();
      const bool waits = begin_waiting();
      if (waits) io.run_one();
      // A loop that has slept is not busy, so it saves the system call that would find nothing more.
      if (const MonoTime now = steady_now(); !waits || now - before < kPollingMax) {
        // Most events only ask for a turn. Thousands of them must not need a long turn each to get into the queue.
        const Duration polling_max = std::max(kPollingMax, turns_took);
        while (io.poll_one() > 0 && steady_now() - now < polling_max) {
        }
      }
      turns_took = {};
      run_turns();
      run_posted();
      if (!threads.perform()) return;
      for (int round = 1; round < kTaskRoundsMax && run_posted(); ++round) run_turns();
    }
  }

  void run_turns() {
    if (turns.empty()) return;
    for (MonoTime began = steady_now(); !stopped && !turns.empty() && turns_took < kPollingMax;) {
      turns.take()();
      const MonoTime ended = steady_now();
      turns.on_ended(ended - began);
      turns_took = turns_took + (ended - std::exchange(began, ended));
    }
  }

  // False if there is something to do already.
  bool begin_waiting() {
    if (threads.has_work() || !turns.empty()) return false;
    MutexLock lock(mutex);
    is_waiting = posted.empty();
    return is_waiting;
  }

  // False if there was no task.
  bool run_posted() {
    {
      MutexLock lock(mutex);
      is_waiting = false;
      running.swap(posted);
    }
    if (running.empty()) return false;
    for (Task& task : running) {
      if (stopped) break;
      Task current = std::move(task);
      current();
    }
    running.clear();
    return true;
  }

  void arm() {
    const std::optional<MonoTime> first = timers.take_earlier_alarm();
    if (!first) return;
    timer.expires_at(std::chrono::steady_clock::time_point(std::chrono::microseconds(first->us)));
    timer.async_wait([this](const boost::system::error_code& error) {
      if (error) return;
      timers.run_due(steady_now(), [this] { return !stopped; });
      arm();
    });
  }

  asio::io_context io{1};
  asio::executor_work_guard<asio::io_context::executor_type> work{io.get_executor()};
  LoopThreads threads;

  Mutex mutex;
  std::vector<Task> posted GUARDED_BY(mutex);
  bool is_waiting GUARDED_BY(mutex) = false;  // a post from another thread must wake Asio
  std::atomic<bool> stopped{false};           // set under the mutex

  // The loop's own thread.
  std::vector<Task> running;
  TurnQueue turns;
  Duration turns_took;  // since the loop has polled
  asio::steady_timer timer{io};
  TimerQueue timers;
};

EventLoop::EventLoop(std::string name, size_t slot) : core_(std::make_unique<Core>(std::move(name), slot)) {}

EventLoop::~EventLoop() {
  stop();
  discard();
}

void EventLoop::start() { core_->threads.start(); }

void EventLoop::stop() {
  {
    MutexLock lock(core_->mutex);
    core_->stopped = true;
  }
  core_->io.stop();
  core_->threads.stop();
}

void EventLoop::discard() {
  // Destroyed outside the lock: a task may own what posts while it is destroyed.
  std::vector<Task> posted;
  {
    MutexLock lock(core_->mutex);
    posted.swap(core_->posted);
  }
  posted.clear();
  core_->running.clear();
  core_->turns = {};
  core_->threads.discard();
  core_->timers.clear();
}

void EventLoop::post(Task task) {
  bool must_wake = false;
  {
    MutexLock lock(core_->mutex);
    if (!core_->stopped) {
      must_wake = std::exchange(core_->is_waiting, false);
      core_->posted.push_back(std::move(task));
    }
  }
  if (must_wake && !in_loop()) asio::post(core_->io, [] {});
}

void EventLoop::run_disk_work(const void* disk, Task work) { core_->threads.add(disk, std::move(work)); }

void EventLoop::post_behind_requests(Task task) {
  post([this, task = std::move(task)]() mutable { core_->turns.add_last(WorkClass::handshake, std::move(task)); });
}

TurnQueue& EventLoop::turns() { return core_->turns; }

bool EventLoop::in_loop() const { return core_->threads.is_loop_thread(); }

MonoTime EventLoop::now() const { return steady_now(); }

WallTime EventLoop::wall_now() const {
  auto since = std::chrono::system_clock::now().time_since_epoch();
  return {std::chrono::duration_cast<std::chrono::milliseconds>(since).count()};
}

Loop::TimerId EventLoop::call_at(MonoTime when, Task task) {
  const TimerId id = core_->timers.add(when, std::move(task));
  core_->arm();
  return id;
}

void EventLoop::cancel(TimerId timer) { core_->timers.cancel(timer); }

boost::asio::io_context& EventLoop::io_context() { return core_->io; }

EventLoops::EventLoops(int count, const std::string& name) : name_(name) { grow(count); }

EventLoops::~EventLoops() { stop(); }

void EventLoops::start() {
  MutexLock lock(mutex_);
  state_ = State::running;
  for (auto& loop : loops_) loop->start();
}

size_t EventLoops::grow(int count) {
  const auto wanted = static_cast<size_t>(std::clamp(count, 1, usable_cores()));
  MutexLock lock(mutex_);
  while (loops_.size() < wanted && state_ != State::stopped) {
    loops_.push_back(std::make_unique<EventLoop>(name_ + "-" + std::to_string(loops_.size()), 1 + loops_.size() % kLoopSlots));
    if (state_ == State::running) loops_.back()->start();
  }
  return std::min(wanted, loops_.size());
}

// Not under the lock: what runs on the loops until then may use it.
void EventLoops::stop() {
  std::vector<EventLoop*> all;
  {
    MutexLock lock(mutex_);
    state_ = State::stopped;
    for (auto& loop : loops_) all.push_back(loop.get());
  }
  for (EventLoop* loop : all) loop->stop();
  for (EventLoop* loop : all) loop->discard();
}

size_t EventLoops::size() const {
  MutexLock lock(mutex_);
  return loops_.size();
}

EventLoop& EventLoops::at(size_t index) {
  MutexLock lock(mutex_);
  return *loops_[index];
}

uint64_t SystemRandom::next() {
  uint64_t value = 0;
  ssize_t got = getrandom(&value, sizeof value, 0);
  QUOKKA_CHECK_EQ(got, static_cast<ssize_t>(sizeof value));
  return value;
}

}  // namespace quokka
