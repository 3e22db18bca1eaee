#include "protocol/objects/watched_calls.h"

#include <fmt/core.h>

#include <chrono>
#include <condition_variable>
#include <future>
#include <system_error>
#include <thread>

#include "protocol/base/crash_report.h"
#include "protocol/objects/close_signal.h"

namespace quokka {

struct WatchedCalls::Shared {
  Mutex mutex;
  std::condition_variable_any changed;
  bool is_closed = false;
  int abandoned = 0;
};

// Shared::mutex guards the fields of both structs.
struct WatchedCalls::Call {
  using Clock = std::chrono::steady_clock;

  explicit Call(std::shared_ptr<Shared> of_all) : shared(std::move(of_all)) {}

  Status with_caller(const std::function<Status()>& step) {
    {
      const MutexLock lock(shared->mutex);
      if (is_abandoned || shared->is_closed) return CloseSignal::error();
      is_in_step = true;
    }
    Status status = step ? step() : Status();
    const MutexLock lock(shared->mutex);
    is_in_step = false;
    moved_at = Clock::now();
    return status;
  }

  void finish() {
    const MutexLock lock(shared->mutex);
    is_finished = true;
    if (is_abandoned) --shared->abandoned;
    shared->changed.notify_all();
  }

  // Returns false if the work is abandoned.
  bool await(Duration timeout) {
    const MutexLock lock(shared->mutex);
    while (!is_finished) {
      // After close(), healthy work still gets the time to remove its temporary file.
      const std::chrono::microseconds limit(
          (shared->is_closed ? std::min(timeout, Duration::seconds(1)) : timeout).us);
      if (is_in_step) moved_at = Clock::now();
      if (!is_in_step && Clock::now() >= moved_at + limit) {
        is_abandoned = true;
        ++shared->abandoned;
        return false;
      }
      shared->changed.wait_until(shared->mutex, moved_at + limit);
    }
    return true;
  }

  const std::shared_ptr<Shared> shared;
  Clock::time_point moved_at = Clock::now();
  bool is_in_step = false, is_finished = false, is_abandoned = false;
};

WatchedCalls::WatchedCalls() : shared_(std::make_shared<Shared>()) {}

Status WatchedCalls::run(Duration timeout, Work work) {
  const auto hanging = [](const std::string& sign) {
    return Error{ErrorCode::NETWORK_EXCEPTION,
                 "the file system does not respond (" + sign + "); check the mount and its server"};
  };
  {
    const MutexLock lock(shared_->mutex);
    if (shared_->is_closed) return CloseSignal::error();
    if (shared_->abandoned >= kAbandonedMax) return hanging("earlier calls still wait");
  }
  const auto call = std::make_shared<Call>(shared_);
  // The task passes an exception of a step on to the caller.
  std::packaged_task<Status()> task([call, own = std::move(work)] {
    return own(std::bind_front(&Call::with_caller, call.get()));
  });
  std::future<Status> result = task.get_future();
  std::thread thread;
  try {
    thread = std::thread([call, own = std::move(task)]() mutable {
      const SignalStack signal_stack;
      own();
      call->finish();
    });
  } catch (const std::system_error& error) {
    return Error{ErrorCode::NETWORK_EXCEPTION, fmt::format("no new thread: {}", error.what())};
  }
  if (call->await(timeout)) {
    thread.join();
    return result.get();
  }
  thread.detach();
  const MutexLock lock(shared_->mutex);
  if (shared_->is_closed) return CloseSignal::error();
  return hanging(fmt::format("no progress for {} ms", timeout.to_millis()));
}

void WatchedCalls::close() {
  const MutexLock lock(shared_->mutex);
  shared_->is_closed = true;
  shared_->changed.notify_all();
}

}  // namespace quokka
