// Runs background work with a lower CPU priority than the event loops.
#pragma once

#include <sys/resource.h>
#include <unistd.h>

#include <utility>

#include "protocol/base/loop.h"

namespace quokka {

// Lowers the CPU priority of a pool's threads. Any thread may call it, and `threads` must outlive
// it.
class LowPriorityPool final : public Pool {
 public:
  // Nice values, with which a busy thread gets half or a tenth of the time of an ordinary one.
  static constexpr int kSlightly = 3, kMuch = 10;

  explicit LowPriorityPool(Pool& threads, int lower_by = kMuch)
      : threads_(threads), nice_(getpriority(PRIO_PROCESS, 0) + lower_by) {}

  void run(Task work) override {
    threads_.run([this, work = std::move(work)]() mutable {
      setpriority(PRIO_PROCESS, static_cast<id_t>(gettid()), nice_);
      work();
    });
  }

 private:
  Pool& threads_;
  const int nice_;
};

}  // namespace quokka
