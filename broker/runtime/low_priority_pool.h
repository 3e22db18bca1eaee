// Runs work that can wait, while producers cannot.
#pragma once

#include <sys/resource.h>
#include <unistd.h>

#include <utility>

#include "protocol/base/loop.h"

namespace quokka {

// Lowers the CPU priority of a pool's threads. A busy thread still gets about a tenth of the time
// of an ordinary one. Any thread may call it, and `threads` must outlive it.
class LowPriorityPool final : public Pool {
 public:
  explicit LowPriorityPool(Pool& threads) : threads_(threads) {}

  void run(Task work) override {
    threads_.run([this, work = std::move(work)]() mutable {
      setpriority(PRIO_PROCESS, static_cast<id_t>(gettid()), nice_);
      work();
    });
  }

 private:
  Pool& threads_;
  const int nice_ = getpriority(PRIO_PROCESS, 0) + 10;
};

}  // namespace quokka
