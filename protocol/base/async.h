// Coroutines for sequences of requests on one Loop.
//
//   Async<Status> Cache::refresh(std::string key) {
//     Awaited<Result<Value>> read(scope_.loop());
//     store_.read(key, read.callback());
//     const Result<Value> value = co_await read;
//     co_return value ? Status() : value.error();
//   }
//   spawn(scope_, refresh("a"), [](Status) {});
//
// Anything can change during a co_await, so check epochs and look up shared state again after it
// (hazard A12). A reference parameter must outlive the Async.
#pragma once

#include <coroutine>
#include <exception>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/base/scope.h"

namespace quokka {

// The T of a coroutine that returns nothing.
struct NoResult {};

// Owns a coroutine, which starts at once. Several can therefore run while the caller awaits them
// in turn. The destructor cancels the coroutine, so a coroutine must not destroy its own owner.
template <class T>
class [[nodiscard]] Async {
 public:
  struct Promise;
  using promise_type = Promise;
  using Handle = std::coroutine_handle<Promise>;

  struct Final : std::suspend_always {
    std::coroutine_handle<> await_suspend(Handle ended) noexcept { return ended.promise().waiter; }
  };
  struct Promise {
    // An aggregate would be initialized with the coroutine's arguments.
    Promise() : waiter(std::noop_coroutine()) {}
    Async get_return_object() { return Async(Handle::from_promise(*this)); }
    std::suspend_never initial_suspend() noexcept { return {}; }
    Final final_suspend() noexcept { return {}; }
    void return_value(T value) { result.emplace(std::move(value)); }
    void unhandled_exception() { std::terminate(); }

    std::optional<T> result;
    std::coroutine_handle<> waiter;
  };
  struct Awaiter {
    bool await_ready() const { return handle.done(); }
    void await_suspend(std::coroutine_handle<> waiter) const { handle.promise().waiter = waiter; }
    T await_resume() const { return std::move(handle.promise().result).value(); }

    Handle handle;
  };

  Async(Async&& other) noexcept : handle_(std::exchange(other.handle_, nullptr)) {}
  ~Async() {
    if (handle_) handle_.destroy();
  }
  // Only its owner awaits it, and only once.
  Awaiter operator co_await() const { return {handle_}; }

 private:
  explicit Async(Handle handle) : handle_(handle) {}

  Handle handle_;
};

// A local variable of a coroutine that receives the result of a function with a callback. The
// coroutine resumes in a task of the loop, so a seed of the simulation still decides the order.
template <class T = bool>
class Awaited {
 public:
  struct Awaiter {
    bool await_ready() const { return awaited->result_.has_value(); }
    void await_suspend(std::coroutine_handle<> waiter) const { awaited->waiter_ = waiter; }
    T await_resume() const { return std::move(awaited->result_).value(); }

    Awaited* awaited;
  };

  explicit Awaited(Loop& loop) : scope_(loop) {}

  // Any thread may call the result, also after the coroutine has ended. Its arguments construct
  // the T. Only the first call counts.
  auto callback() {
    return [this, &loop = scope_.loop(), ticket = scope_.ticket()](auto&&... arguments) {
      loop.post(
          [this, ticket, result = T(std::forward<decltype(arguments)>(arguments)...)]() mutable {
            if (ticket.is_valid()) complete(std::move(result));
          });
    };
  }
  void end_within(Duration timeout, T result) {
    scope_.call_after(timeout,
                      [this, late = std::move(result)]() mutable { complete(std::move(late)); });
  }
  // It ends with this object.
  Scope& scope() { return scope_; }
  Awaiter operator co_await() { return {this}; }

 private:
  void complete(T result) {
    if (result_) return;
    result_.emplace(std::move(result));
    if (waiter_) waiter_.resume();
  }

  std::optional<T> result_;
  std::coroutine_handle<> waiter_;
  Scope scope_;
};

template <class T>
Async<NoResult> pass_result(Async<T> work, Function<void(T)> done) {
  T result = co_await work;
  done(std::move(result));
  co_return {};
}

// The scope owns the coroutine, and cancels it when it ends. Otherwise `done` gets the result in a
// task of its own, and may destroy the scope.
template <class T>
void spawn(Scope& scope, Async<T> work, std::type_identity_t<Function<void(T)>> done = nullptr) {
  const auto owned = std::make_shared<std::optional<Async<NoResult>>>();
  auto finish = [&scope, key = owned.get(), done = std::move(done)](T result) mutable {
    scope.post([&scope, key, done = std::move(done), result = std::move(result)]() mutable {
      scope.release(key);
      if (done) done(std::move(result));
    });
  };
  owned->emplace(pass_result<T>(std::move(work), std::move(finish)));
  scope.own(owned);
}

// Cancels `work` and returns `otherwise` if it takes longer than `timeout`.
template <class T>
Async<T> with_timeout(Loop& loop, Duration timeout, Async<T> work,
                      std::type_identity_t<T> otherwise) {
  Awaited<T> first(loop);
  first.end_within(timeout, std::move(otherwise));
  spawn(first.scope(), std::move(work), first.callback());
  co_return co_await first;
}

// Waits for all of them.
inline Async<Status> first_error(const std::vector<Async<Status>>& running) {
  Status first;
  for (const Async<Status>& each : running) {
    Status status = co_await each;
    if (first) first = std::move(status);
  }
  co_return first;
}

inline Async<NoResult> pause_for(Loop& loop, Duration delay) {
  Awaited<> timer(loop);
  timer.end_within(delay, true);
  co_await timer;
  co_return {};
}

}  // namespace quokka
