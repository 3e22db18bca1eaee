#include "broker/journal/coordinator_metrics.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace quokka {
namespace {

TEST(CoordinatorMetrics, ReportLoadsInProgressAndRecentOnes) {
  Registry registry;
  CoordinatorMetrics metrics(registry, "family");
  EXPECT_THAT(registry.render(), ::testing::HasSubstr("\"partition-load-time-max\"} NaN\n"));
  metrics.set({1, 2, {Duration::millis(10), Duration::millis(30)}});
  for (const char* sample : {"\"loading\"} 1\n", "\"active\"} 2\n", "max\"} 30\n", "avg\"} 20\n"})
    EXPECT_THAT(registry.render(), ::testing::HasSubstr(sample));
}

}  // namespace
}  // namespace quokka
