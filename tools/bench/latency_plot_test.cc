#include "tools/bench/latency_plot.h"

#include <gtest/gtest.h>

#include <regex>

namespace quokka {
namespace {

// Returns the y coordinates of a curve's points, measured from the top.
std::vector<double> heights_in(const std::string& svg) {
  std::smatch points;
  EXPECT_TRUE(std::regex_search(svg, points, std::regex("polyline points=\"([^\"]*)\"")));
  const std::string text = points[1];
  std::vector<double> heights;
  const std::regex height(",([0-9.]+)");
  for (std::sregex_iterator at(text.begin(), text.end(), height), end; at != end; ++at)
    heights.push_back(std::stod((*at)[1]));
  return heights;
}

TEST(LatencyPlot, LongerLatenciesAreHigherAndLieWithinTheAxes) {
  LatencyCurve curve{"produce", {}};
  for (int64_t us = 1; us <= 100000; ++us) curve.latencies.add(Duration::micros(us));
  const std::vector<double> heights = heights_in(latency_plot({curve}));
  ASSERT_EQ(heights.size(), 101u);
  for (size_t i = 1; i < heights.size(); ++i) EXPECT_LE(heights[i], heights[i - 1]);
  EXPECT_LT(heights.back(), heights.front());
  EXPECT_GE(heights.back(), 19);
  EXPECT_LE(heights.front(), 341);
}

TEST(LatencyPlot, EndsWhereNoValuesAreLeft) {
  LatencyCurve few{"group", {}};
  few.latencies.add(Duration::millis(3));
  few.latencies.add(Duration::millis(3));
  EXPECT_EQ(heights_in(latency_plot({few})).size(), 1u);
  EXPECT_NE(latency_plot({{"nothing", {}}}).find("points=\"\""), std::string::npos);
}

}  // namespace
}  // namespace quokka
