// Shares the brokers that are reported as failed with the code that explains cluster problems.
#pragma once

#include <memory>
#include <utility>

#include "coord/causes/suspect_causes.h"
#include "protocol/base/mutex.h"

namespace quokka {

// Holds an immutable snapshot of the accused brokers. FailoverLog owns it and replaces the
// snapshot. Any thread may call it.
class AccusedHolder {
 public:
  // Never returns null.
  std::shared_ptr<const AccusedBrokers> get() const EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    return accused_;
  }
  void set(AccusedBrokers accused) EXCLUDES(mutex_) {
    auto next = std::make_shared<const AccusedBrokers>(std::move(accused));
    MutexLock lock(mutex_);
    accused_.swap(next);
  }

 private:
  mutable Mutex mutex_;
  std::shared_ptr<const AccusedBrokers> accused_ GUARDED_BY(mutex_) =
      std::make_shared<const AccusedBrokers>();
};

}  // namespace quokka
