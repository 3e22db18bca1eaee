// Draws latencies by percentile, as SVG. PURE.
#pragma once

#include <string>
#include <vector>

#include "tools/bench/latencies.h"

namespace quokka {

struct LatencyCurve {
  std::string name;  // plain text without characters that SVG would take as its own
  Latencies latencies;
};

// Both axes are logarithmic: latency upwards, and to the right how few values are longer, from half
// of them to one in 100,000.
std::string latency_plot(const std::vector<LatencyCurve>& curves);

}  // namespace quokka
