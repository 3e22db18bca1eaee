// A share of the threads of another pool.
#pragma once

#include <cstddef>
#include <deque>

#include "protocol/base/loop.h"
#include "protocol/base/mutex.h"

namespace quokka {

// Runs at most `threads_max` tasks at a time on the underlying pool, and starts the others in the
// order of their arrival. Each log directory has one, so that a disk that hangs leaves threads for
// the other disks. Its users bound the number of tasks that they queue. Any thread may call it.
class BoundedPool final : public Pool {
 public:
  BoundedPool(Pool& pool, size_t threads_max) : pool_(pool), threads_max_(threads_max) {}

  size_t threads_max() const { return threads_max_; }
  void run(Task work) override EXCLUDES(mutex_);

 private:
  void start(Task work) EXCLUDES(mutex_);

  Pool& pool_;
  const size_t threads_max_;
  Mutex mutex_;  // No other lock is taken under it.
  size_t running_ GUARDED_BY(mutex_) = 0;
  std::deque<Task> waiting_ GUARDED_BY(mutex_);
};

}  // namespace quokka
