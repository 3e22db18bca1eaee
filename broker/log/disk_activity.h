// The operations in progress on one log directory, and what their ages say about its disk.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>

#include "broker/log/disk_condition.h"
#include "protocol/base/per_loop.h"

namespace quokka {

// Measures the age of the oldest operation in progress without reading a clock. An operation counts
// in the current one of two buckets, and sample() switches buckets whenever the other one is empty.
// DiskActivity and HungDiskMonitor own the instances. Any thread may begin and end operations, and
// no method blocks.
class PendingOperations {
 public:
  struct End {
    void operator()(std::atomic<int32_t>* bucket) const {
      bucket->fetch_sub(1, std::memory_order_relaxed);
    }
  };
  // The operation ends when this is destroyed or reset. It must not outlive its PendingOperations.
  using Operation = std::unique_ptr<std::atomic<int32_t>, End>;

  [[nodiscard]] Operation begin() {
    std::atomic<int32_t>& bucket = buckets_.local()[current_.load(std::memory_order_relaxed)];
    bucket.fetch_add(1, std::memory_order_relaxed);
    return Operation(&bucket);
  }

  // One thread calls it at regular intervals. Returns a number of intervals for which some
  // operation has been in progress. If an older operation has just ended, the number is too low.
  int64_t sample() {
    const size_t other = 1 - current_.load(std::memory_order_relaxed);
    bool is_pending = false;
    buckets_.for_each([&](const Buckets& each) {
      is_pending |= each[other].load(std::memory_order_relaxed) > 0;
    });
    if (is_pending) return ++age_;
    current_.store(other, std::memory_order_relaxed);
    age_ = 0;
    return 0;
  }

 private:
  using Buckets = std::array<std::atomic<int32_t>, 2>;

  PerLoop<Buckets> buckets_;
  std::atomic<size_t> current_{0};
  int64_t age_ = 0;
};

// DirectoryHealth owns it, and any thread may use it. HungDiskMonitor samples the operations and
// sets the condition. Background flushes are not counted, because no client waits for them. The
// creation and deletion of a log count, because the broker takes no new role while they block.
struct DiskActivity {
  // Clients wait for these, and each is about one system call: an append, or the fsync of one.
  PendingOperations simple;
  // Clients wait for these too, but they take many fsyncs, so their age alone proves no hang.
  PendingOperations compound;

  std::atomic<DiskCondition> condition{DiskCondition::responsive};
  // True while the broker reports the disk as hung, which lasts a while after it responds again.
  std::atomic<bool> is_reported{false};
  // The number of times that the condition has ceased to be `hanging`.
  std::atomic<uint64_t> recoveries{0};
};

}  // namespace quokka
