// Draws latencies by percentile, as SVG. PURE.
#pragma once

#include <string>
#include <vector>

#include "tools/bench/latencies.h"

namespace quokka {

struct LatencyCurve {
  std::string name;  // must not contain characters that need escaping in SVG
  Latencies latencies;
};

// Both axes are logarithmic. The y axis is the latency, and the x axis is the percentile, from the
// 50th to the 99.999th.
std::string latency_plot(const std::vector<LatencyCurve>& curves);

}  // namespace quokka
