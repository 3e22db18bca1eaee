#include "protocol/objects/close_signal.h"

#include <chrono>
#include <random>

namespace quokka {

void CloseSignal::close() {
  const MutexLock lock(mutex_);
  is_closed_ = true;
  closed_.notify_all();
}

bool CloseSignal::back_off(Duration longest) {
  std::random_device random;
  const std::chrono::microseconds time(
      std::uniform_int_distribution<int64_t>(longest.us / 2, longest.us)(random));
  const MutexLock lock(mutex_);
  return !closed_.wait_for(mutex_, time, [this] { return is_closed(); });
}

}  // namespace quokka
