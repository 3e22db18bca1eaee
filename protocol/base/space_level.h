// How full the log directory of a replica is. PURE.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "protocol/base/ids.h"

namespace quokka {

// Brokers send these numbers to each other, so they must not change.
enum class SpaceLevel : int8_t {
  ample = 0,     // Also the level of Apache Kafka and earlier releases, which do not report one.
  low = 1,       // The free space is below the reserve, so records of clients are rejected.
  critical = 2,  // Half of the reserve is used up, or a write has failed for lack of space.
};

// A replica whose level is not `ample`.
struct FullReplica {
  BrokerId broker;
  SpaceLevel level = SpaceLevel::low;

  bool operator==(const FullReplica&) const = default;
};
using FullReplicas = std::vector<FullReplica>;

inline SpaceLevel level_of(const FullReplicas& replicas, BrokerId broker) {
  const auto found = std::ranges::find(replicas, broker, &FullReplica::broker);
  return found == replicas.end() ? SpaceLevel::ample : found->level;
}

}  // namespace quokka
