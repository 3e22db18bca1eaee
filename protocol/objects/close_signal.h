// Lets ObjectStore::close() interrupt the calls that other threads are making.
#pragma once

#include <atomic>
#include <condition_variable>

#include "protocol/base/backoff.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"

namespace quokka {

// Thread-safe. Once closed, it stays closed.
class CloseSignal {
 public:
  static Error error() { return {ErrorCode::NETWORK_EXCEPTION, "the store is closed"}; }

  void close();
  bool is_closed() const { return is_closed_; }

  // Counts a failure, and waits for a random time between half of its delay and all of it, so that
  // competing clients spread their retries. Returns false as soon as the store is closed.
  bool back_off(Backoff& backoff);

 private:
  Mutex mutex_;
  std::condition_variable_any closed_;
  std::atomic<bool> is_closed_ = false;
};

}  // namespace quokka
