// The leader epoch of a partition state that is marked as restored. PURE.
#pragma once

#include <cstdint>

#include "protocol/base/ids.h"

namespace quokka::znodes {

// An unclean election of Kafka takes the next epoch. If a lost leader had used it, followers would
// take the records of both for equal. So the mark skips all epochs that a log can plausibly have.
inline LeaderEpoch epoch_of_restore_mark(LeaderEpoch stored) {
  constexpr int32_t kEpochsSkipped = 1'000'000;
  return stored.value > INT32_MAX / 2 ? stored.next() : LeaderEpoch(stored.value + kEpochsSkipped);
}

}  // namespace quokka::znodes
