// The state of the partitions that one coordinator has loaded or is loading, for metrics.
#pragma once

#include <cstddef>
#include <vector>

#include "protocol/base/time.h"

namespace quokka {

struct CoordinatorLoads {
  // A load counts as recent for this long after its end.
  static constexpr Duration kRecent = Duration::seconds(60);

  size_t loading = 0;
  size_t active = 0;
  std::vector<Duration> recent;  // the durations of recent loads, at most one for each partition
};

}  // namespace quokka
