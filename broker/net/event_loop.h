// Event loops, the pool for work that blocks and the source of random numbers, as production runs them: Asio and threads. Asio itself
// stays in the .cc files.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "protocol/base/loop.h"
#include "protocol/base/mutex.h"

namespace boost::asio {
class io_context;
}

namespace quokka {

class TurnQueue;

// One io_context run by one thread at a time (LoopThreads). Posts are batched: a burst from another thread wakes the loop once. Timers are a heap over one timer
// of the kernel, so that ten thousand of them cost memory only.
class EventLoop final : public Loop {
 public:
  // `name` is shown by ps and top (15 characters). The thread starts with start(); what is posted before runs then.
  // `slot` is the loop_slot of its threads.
  explicit EventLoop(std::string name, size_t slot = 0);
  // Stops, then destroys what has not run.
  ~EventLoop() override;
  EventLoop(const EventLoop&) = delete;
  EventLoop& operator=(const EventLoop&) = delete;

  void start();
  // Any thread but the loop's own; returns when the thread has ended. Later posts are destroyed unrun.
  void stop();
  // Any thread. Destroys what was posted or timed and has not run. After stop() only; the destructor does it too.
  void discard();

  void post(Task task) override;
  void run_disk_work(const void* disk, Task work) override;
  void post_behind_requests(Task task) override;
  bool in_loop() const override;
  MonoTime now() const override;
  WallTime wall_now() const override;
  TimerId call_at(MonoTime when, Task task) override;
  void cancel(TimerId timer) override;

  // For sockets of this loop.
  boost::asio::io_context& io_context();
  // The loop's own thread only. Timers, posted tasks and the handlers of sockets run between the turns, so they never wait for more than one.
  TurnQueue& turns();

 private:
  struct Core;
  std::unique_ptr<Core> core_;
};

// The loops of a broker: connections are spread over them in turn. Any thread, but for the constructor and the destructor.
class EventLoops {
 public:
  // At least one; more loops than cores only take turns, so `count` is cut to those that this process may use.
  explicit EventLoops(int count, const std::string& name = "loop");
  ~EventLoops();

  void start() EXCLUDES(mutex_);
  // Stops all, then destroys what has not run.
  void stop() EXCLUDES(mutex_);
  // Adds loops until there are `count`, within the same bounds, and starts them if the others are started. Loops never go before stop().
  // Returns how many of them `count` asks for.
  size_t grow(int count) EXCLUDES(mutex_);

  size_t size() const EXCLUDES(mutex_);
  EventLoop& at(size_t index) EXCLUDES(mutex_);

 private:
  enum class State { made, running, stopped };

  const std::string name_;
  mutable Mutex mutex_;
  State state_ GUARDED_BY(mutex_) = State::made;
  std::vector<std::unique_ptr<EventLoop>> loops_ GUARDED_BY(mutex_);
};

// A few threads. When queue_max pieces of work wait, run() blocks its caller until there is room: work is never lost while the pool runs.
class ThreadPool final : public Pool {
 public:
  explicit ThreadPool(int threads, size_t queue_max = 100000, const std::string& name = "pool");
  // Stops.
  ~ThreadPool() override;

  void run(Task work) override;
  // Any thread. Threads that are too many end when they have finished what they do.
  void resize(int threads);
  // Any thread but the pool's own. What runs is finished, what waits is destroyed unrun.
  void stop();
  // Any thread: how much waits.
  size_t queued() const;

 private:
  struct Core;
  std::unique_ptr<Core> core_;
};

// The kernel's random numbers.
class SystemRandom final : public Random {
 public:
  uint64_t next() override;
};

}  // namespace quokka
