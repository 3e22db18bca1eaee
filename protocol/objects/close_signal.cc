#include "protocol/objects/close_signal.h"

#include <chrono>
#include <random>

namespace quokka {

void CloseSignal::close() {
  const MutexLock lock(mutex_);
  is_closed_ = true;
  closed_.notify_all();
}

bool CloseSignal::back_off(Backoff& backoff) {
  backoff.jitter = 0.5;
  backoff.seed = std::random_device()();
  const std::chrono::microseconds time(backoff.next_delay().us);
  const MutexLock lock(mutex_);
  return !closed_.wait_for(mutex_, time, [this] { return is_closed(); });
}

}  // namespace quokka
