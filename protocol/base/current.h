// Holds an immutable value that is replaced as a whole. A reader keeps the snapshot that it got.
// Thread-safe. Each event loop has its own lock and reference count for the value.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <utility>

#include "protocol/base/mutex.h"
#include "protocol/base/per_loop.h"

namespace quokka {

template <class Value>
class Current {
 public:
  using Pointer = std::shared_ptr<const Value>;

  explicit Current(Pointer first) : value_(std::move(first)) {}

  Pointer get() const {
    if (loop_slot == 0) return latest();
    Copy& copy = copies_.local();
    const uint64_t version = version_;
    {
      MutexLock lock(copy.mutex);
      if (copy.version == version) return copy.value;
    }
    Pointer fresh = with_own_count(latest());
    copy.replace(fresh, version);
    return fresh;
  }
  void set(Pointer next) {
    {
      MutexLock lock(mutex_);
      value_.swap(next);
      ++version_;
    }
    // An idle loop must not keep the old value in memory.
    copies_.for_each([](Copy& copy) { copy.replace(nullptr, 0); });
  }

 private:
  struct Copy {
    void replace(Pointer next, uint64_t next_version) {
      MutexLock lock(mutex);
      value.swap(next);  // The old one is destroyed after the lock is released.
      version = next_version;
    }

    Mutex mutex;
    Pointer value GUARDED_BY(mutex);
    uint64_t version GUARDED_BY(mutex) = 0;
  };

  Pointer latest() const {
    MutexLock lock(mutex_);
    return value_;
  }

  mutable Mutex mutex_;
  Pointer value_ GUARDED_BY(mutex_);
  std::atomic<uint64_t> version_{1};  // It changes under the lock.
  PerLoop<Copy> copies_;
};

}  // namespace quokka
