// Ends timers and callbacks when their owner ends, or when it starts over.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "protocol/base/loop.h"

namespace quokka {

// A member of an object whose callbacks capture `this`. Whatever was bound to the scope or
// scheduled through it does nothing once the scope is restarted, closed or destroyed. It does not
// keep the object alive and does not wait for work that has begun.
//
// It belongs to its loop, which outlives it, and may also be destroyed when that loop no longer
// runs. bind(), post() and ticket() may be called on any thread. What they return may be moved and
// destroyed anywhere, but is only safe to run on the loop.
class Scope {
 public:
  // Tells whether the scope has ended since the ticket was taken. It may outlive the scope. Code
  // that calls out, and may be destroyed or restarted by the callee, checks one before it goes on.
  class Ticket {
   public:
    Ticket(std::shared_ptr<const std::atomic<uint64_t>> current, uint64_t round)
        : current_(std::move(current)), round_(round) {}
    bool is_valid() const { return round_ != kClosed && *current_ == round_; }

   private:
    std::shared_ptr<const std::atomic<uint64_t>> current_;
    uint64_t round_;
  };

  // A timer that can be moved to another time or cancelled. It is declared after its scope.
  class Timer {
   public:
    explicit Timer(Scope& scope) : scope_(scope) {}
    ~Timer() { cancel(); }
    Timer(const Timer&) = delete;
    Timer& operator=(const Timer&) = delete;

    // Both replace the pending task, if there is one.
    void call_at(MonoTime when, Task task);
    void call_after(Duration delay, Task task);
    void cancel();
    // This is already false while the task runs.
    bool is_pending() const { return scope_.timers_.contains(key_); }

   private:
    Scope& scope_;
    uint64_t key_ = 0;
  };

  // A scope without a loop offers only tickets and bound callbacks.
  Scope() = default;
  explicit Scope(Loop& loop) : loop_(&loop) {}
  ~Scope() { close(); }
  Scope(const Scope&) = delete;
  Scope& operator=(const Scope&) = delete;

  Loop& loop() const;
  Ticket ticket() const { return {round_, *round_}; }

  // Returns a callback that passes its arguments to `callback` unless the scope has ended.
  template <class Callback>
  auto bind(Callback callback) const {
    return [ticket = ticket(), callback = std::move(callback)](auto&&... arguments) mutable {
      if (ticket.is_valid()) callback(std::forward<decltype(arguments)>(arguments)...);
    };
  }

  void post(Task task) const;
  void call_at(MonoTime when, Task task) { add_timer(when, std::move(task)); }
  void call_after(Duration delay, Task task) { add_timer(loop().now() + delay, std::move(task)); }

  // Runs `work` on the pool, and then `then` with its result on the loop. `work` runs even if the
  // scope ends first, so it must own what it uses.
  template <class Work, class Then>
  void on_pool(Pool& pool, Work work, Then then) const {
    pool.run([&to = loop(), work = std::move(work), then = bind(std::move(then))]() mutable {
      to.post([then = std::move(then), result = work()]() mutable { then(std::move(result)); });
    });
  }

  // Keeps `owned` until the scope ends or release() is called. See spawn() in async.h.
  void own(std::shared_ptr<void> owned);
  void release(const void* owned);

  // Ends everything so far, for example when a session expires. Later callbacks run. A closed scope
  // stays closed.
  void restart();
  // Ends everything so far, and everything that is bound or scheduled later.
  void close();
  bool is_closed() const { return *round_ == kClosed; }

 private:
  static constexpr uint64_t kClosed = 0;

  uint64_t add_timer(MonoTime when, Task task);
  void cancel_all();

  Loop* const loop_ = nullptr;
  const std::shared_ptr<std::atomic<uint64_t>> round_ = std::make_shared<std::atomic<uint64_t>>(1);
  std::map<uint64_t, Loop::TimerId> timers_;  // the pending ones, by a key that is never 0
  std::vector<std::shared_ptr<void>> owned_;
  uint64_t last_key_ = 0;
};

}  // namespace quokka
