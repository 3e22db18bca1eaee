#include "integration-tests/simulation/link/link_world.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "protocol/base/log.h"

namespace quokka::simulation {
namespace {

struct LinkSimulationTest : testing::Test {
  LinkSimulationTest() { set_log_level(LogLevel::off); }
  ~LinkSimulationTest() override { set_log_level(LogLevel::warn); }
};

LinkRunReport run_during_faults(uint64_t seed) {
  LinkRunReport report = run_link_seed({.seed = seed});
  EXPECT_FALSE(report.violation) << "make simulation LINKS=1 SEEDS=" << seed << "-" << seed << ": "
                                 << report.violation.value_or("");
  return report;
}

// One test checks both, because a run takes several seconds.
TEST_F(LinkSimulationTest, TheInvariantsHoldAndTheSameSeedGivesTheSameRun) {
  const LinkRunReport failover = run_during_faults(3), promotion = run_during_faults(2);
  EXPECT_EQ(run_during_faults(3).fingerprint, failover.fingerprint);
  LinkCounts sum = failover.counts;
  sum += promotion.counts;
  EXPECT_GT(sum.faults, 10U) << sum.str();
  EXPECT_GT(sum.mirrored_batches, 100U) << sum.str();
  EXPECT_GT(std::min({sum.rejected_by_mirrors, sum.committed_transactions, sum.stray_batches}), 0U)
      << sum.str();
}

TEST_F(LinkSimulationTest, ARestoredZnodeLeavesPromotedTopicsWritable) {
  const LinkRunReport report = run_link_seed({.seed = 1, .has_faults = false, .restores = true});
  EXPECT_FALSE(report.violation) << report.violation.value_or("");
  EXPECT_EQ(report.counts.restores, 6U);
}

}  // namespace
}  // namespace quokka::simulation
