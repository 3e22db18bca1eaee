// The pool for reads that miss the page cache.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "protocol/base/loop.h"

namespace quokka {

// Runs reads for clients on threads that do nothing else, so that a slow disk or many consumers of
// old records cannot delay an fsync or a leader change. It rejects a read when too many are
// pending, because its callers are event loops and must not block. The owner of the threads owns
// it, and stops them before destroying it. Any thread may call it.
class ColdReadPool {
 public:
  static constexpr size_t kPendingMax = 1024;

  // `threads` must be able to queue `pending_max` tasks without blocking.
  explicit ColdReadPool(Pool& threads, size_t pending_max = kPendingMax)
      : threads_(threads), pending_max_(pending_max) {}

  // Returns false, and destroys `read` without running it, if `pending_max` reads are queued or
  // running.
  [[nodiscard]] bool try_run(Task read) {
    if (pending_.fetch_add(1) >= pending_max_) {
      pending_.fetch_sub(1);
      ++rejected_;
      return false;
    }
    ++accepted_;
    threads_.run([this, read = std::move(read)]() mutable {
      read();
      pending_.fetch_sub(1);
    });
    return true;
  }

  // For metrics: the reads that are queued or running now, and the totals since the start.
  size_t pending() const { return pending_; }
  uint64_t accepted() const { return accepted_; }
  uint64_t rejected() const { return rejected_; }

 private:
  Pool& threads_;
  const size_t pending_max_;
  std::atomic<size_t> pending_{0};
  std::atomic<uint64_t> accepted_{0};
  std::atomic<uint64_t> rejected_{0};
};

}  // namespace quokka
