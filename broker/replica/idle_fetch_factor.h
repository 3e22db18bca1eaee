// How much longer an idle replica fetch may wait in a large cluster.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace quokka {

// Nearly every pair of brokers has an idle fetch, so their number grows with the square of the
// cluster. The leader and the follower both multiply their limits of the wait by this factor.
inline int64_t idle_fetch_factor(size_t live_brokers) {
  constexpr size_t kBrokersPerStep = 50, kFactorMax = 4;
  return static_cast<int64_t>(std::clamp<size_t>(live_brokers / kBrokersPerStep, 1, kFactorMax));
}

}  // namespace quokka
