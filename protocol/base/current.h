// Holds an immutable value that is replaced as a whole. A reader keeps the snapshot that it got.
// Thread-safe.
#pragma once

#include <memory>
#include <utility>

#include "protocol/base/mutex.h"

namespace quokka {

template <class Value>
class Current {
 public:
  explicit Current(std::shared_ptr<const Value> first) : value_(std::move(first)) {}

  std::shared_ptr<const Value> get() const {
    MutexLock lock(mutex_);
    return value_;
  }
  void set(std::shared_ptr<const Value> next) {
    MutexLock lock(mutex_);
    value_.swap(next);  // the old one is destroyed after the lock is released
  }

 private:
  mutable Mutex mutex_;
  std::shared_ptr<const Value> value_ GUARDED_BY(mutex_);
};

}  // namespace quokka
