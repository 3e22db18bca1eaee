// The limit on what connections remember of their fetches.
#pragma once

#include <atomic>
#include <cstddef>

namespace quokka {

// Counts the partitions that all connections of a broker remember (FetchMemory), at about 250 bytes
// each. A topic counts as three partitions. FetchReader and the connections share it. Any thread
// may call it.
class FetchMemoryBudget {
 public:
  explicit FetchMemoryBudget(size_t partitions_max) : partitions_max_(partitions_max) {}

  bool try_take(size_t partitions) {
    size_t used = used_;
    while (used + partitions <= partitions_max_)
      if (used_.compare_exchange_weak(used, used + partitions)) return true;
    return false;
  }
  void give_back(size_t partitions) { used_ -= partitions; }
  size_t used() const { return used_; }

 private:
  const size_t partitions_max_;
  std::atomic<size_t> used_{0};
};

}  // namespace quokka
