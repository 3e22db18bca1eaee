// Wakes the fetches that wait for this broker's next request from the controller.
#pragma once

#include <atomic>
#include <cstdint>
#include <utility>
#include <vector>

#include "broker/replica/parked_requests.h"
#include "protocol/base/mutex.h"

namespace quokka {

// The controller notifies brokers one after another, so a follower often asks for a partition or a
// leader epoch that its leader does not know yet. ReplicaTable owns it, and any thread may call it.
class ControlNews {
 public:
  // Read it before looking at the roles or the view.
  uint64_t revision() const { return revision_; }

  // The next publish() wakes the waiter. Returns false without keeping it if publish() has been
  // called since `revision` was read. The caller must then check the roles again.
  bool park(const FetchWaiterPtr& waiter, uint64_t revision) EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    if (revision != revision_) return false;
    // The waiter of a fetch that has ended is referenced only from here.
    if (waiters_.size() == waiters_.capacity())
      std::erase_if(waiters_, [](const FetchWaiterPtr& each) { return each.use_count() == 1; });
    waiters_.push_back(waiter);
    return true;
  }

  // Call it after roles or the view have changed.
  void publish() EXCLUDES(mutex_) {
    std::vector<FetchWaiterPtr> waiters;
    {
      const MutexLock lock(mutex_);
      ++revision_;
      waiters.swap(waiters_);
    }
    for (const FetchWaiterPtr& waiter : waiters) waiter->wake();
  }

 private:
  Mutex mutex_;
  std::atomic<uint64_t> revision_{0};  // changes under the mutex
  std::vector<FetchWaiterPtr> waiters_ GUARDED_BY(mutex_);
};

}  // namespace quokka
