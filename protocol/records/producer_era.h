// An era is a range of leader epochs. A log forgets its producers when its epoch rises by a whole
// era, which resets the producer state without a record that consumers could see. PURE.
#pragma once

#include <optional>

#include "protocol/base/ids.h"

namespace quokka {

// A restore of ZooKeeper skips up to three million epochs, which must not count as a whole era.
inline constexpr int32_t kEpochsPerEra = 1 << 24;
// It leaves room for elections and restores below INT32_MAX / 2, where epochs become implausible.
inline constexpr int32_t kEraMax = 48;

constexpr int32_t era_of(LeaderEpoch epoch) {
  return epoch.value < 0 ? 0 : epoch.value / kEpochsPerEra;
}

// Returns nullopt if no era is left. The position within the era stays, so that two histories whose
// epochs differ after a restore of ZooKeeper do not meet in one epoch.
constexpr std::optional<LeaderEpoch> one_era_later(LeaderEpoch epoch) {
  if (era_of(epoch) >= kEraMax) return std::nullopt;
  return LeaderEpoch(epoch.value + kEpochsPerEra);
}

}  // namespace quokka
