// The leader epoch of a partition state that is marked as restored. PURE.
#pragma once

#include <cstdint>

#include "protocol/base/ids.h"

namespace quokka::znodes {

// An unclean election of Kafka takes the next epoch. If a lost leader had used it, followers would
// take the records of both for equal. So the mark skips the epochs of the lost history. `variation`
// must differ between two restores of one backup, so that they continue in different epochs.
inline LeaderEpoch epoch_of_restore_mark(LeaderEpoch stored, uint64_t variation) {
  constexpr int32_t kEpochsSkippedMin = 1'000'000;
  if (stored.value > INT32_MAX / 2) return stored.next();
  return LeaderEpoch(stored.value + kEpochsSkippedMin +
                     static_cast<int32_t>(variation % kEpochsSkippedMin));
}

// The variation for a caller without random numbers. A broker that has seen an earlier restore
// begins a higher generation.
constexpr uint64_t variation_of_generation(int32_t number) {
  return static_cast<uint64_t>(number) * 1000;
}

}  // namespace quokka::znodes
