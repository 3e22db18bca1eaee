#include "broker/log/bounded_pool.h"

#include <utility>

namespace quokka {

void BoundedPool::run(Task work) {
  {
    MutexLock lock(mutex_);
    if (running_ == threads_max_) {
      waiting_.push_back(std::move(work));
      return;
    }
    ++running_;
  }
  start(std::move(work));
}

void BoundedPool::start(Task work) {
  pool_.run([this, work = std::move(work)]() mutable {
    work();
    Task next;
    {
      MutexLock lock(mutex_);
      if (waiting_.empty()) {
        --running_;
        return;
      }
      next = std::move(waiting_.front());
      waiting_.pop_front();
    }
    start(std::move(next));
  });
}

}  // namespace quokka
