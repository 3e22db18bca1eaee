#include "integration-tests/simulation/restore/restore_world.h"

#include <gtest/gtest.h>

#include "protocol/base/log.h"

namespace quokka::simulation {
namespace {

struct RestoreSimulationTest : testing::Test {
  RestoreSimulationTest() { set_log_level(LogLevel::off); }
  ~RestoreSimulationTest() override { set_log_level(LogLevel::warn); }
};

TEST_F(RestoreSimulationTest, NoAcknowledgedRecordLeavesItsTopic) {
  RestoreCounts sum;
  for (uint64_t seed = 1; seed <= 6; ++seed) {
    const RestoreRunReport report = run_restore_seed({.seed = seed});
    EXPECT_FALSE(report.violation) << "make simulation RESTORES=1 SEEDS=" << seed << "-" << seed
                                   << ": " << report.violation.value_or("");
    sum += report.counts;
  }
  EXPECT_GT(sum.acknowledged, 50U) << sum.str();
  EXPECT_GE(sum.restores, 5U) << sum.str();
  EXPECT_GE(sum.noticed, 3U) << sum.str();
}

// In these seeds, ZooKeeper fails directly after a failover, and the stale broker starts first.
TEST_F(RestoreSimulationTest, ABackupThatLacksOnlyTheLastFailoverIsNoticed) {
  for (uint64_t seed = 7; seed < 100; seed += 10)
    EXPECT_EQ(run_restore_seed({.seed = seed}).violation.value_or(""), "") << "seed " << seed;
}

TEST_F(RestoreSimulationTest, TheSameSeedGivesTheSameRun) {
  EXPECT_EQ(run_restore_seed({.seed = 1}).fingerprint, run_restore_seed({.seed = 1}).fingerprint);
}

}  // namespace
}  // namespace quokka::simulation
