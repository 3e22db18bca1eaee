#include "integration-tests/simulation/link/link_world.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "integration-tests/simulation/link/site_world.h"
#include "protocol/base/log.h"

namespace quokka::simulation {
namespace {

struct LinkSimulationTest : testing::Test {
  LinkSimulationTest() { set_log_level(LogLevel::off); }
  ~LinkSimulationTest() override { set_log_level(LogLevel::warn); }
};

TEST_F(LinkSimulationTest, TheSitesConfirmEveryClaim) {
  LinkCounts sum;
  for (uint64_t seed = 1; seed <= 14; ++seed) {
    const LinkRunReport report = run_site_seed(seed, false);
    EXPECT_FALSE(report.violation) << "make simulation LINKS=1 SEEDS=" << seed << "-" << seed
                                   << ": " << report.violation.value_or("");
    sum += report.counts;
  }
  for (const std::string check :
       {"protected topics", "protected links", "ages of topics at risk", "chains",
        "compacted records", "purged logs", "promoted topics", "group offsets",
        "kept group offsets", "writable topics", "read-only topics"})
    EXPECT_GT(sum.of_sites["checked: " + check], 0U) << check;
  EXPECT_GT(sum.of_sites["throttled responses"], 0U);
}

TEST_F(LinkSimulationTest, TheSameSeedGivesTheSameRun) {
  EXPECT_EQ(run_site_seed(3, false).fingerprint, run_site_seed(3, false).fingerprint);
}

TEST_F(LinkSimulationTest, AFailoverAndTheReturnSurviveFaults) {
  const LinkRunReport report = run_link_seed({.seed = 25});
  EXPECT_FALSE(report.violation) << "make simulation LINKS=1 SEEDS=25-25: "
                                 << report.violation.value_or("");
  const LinkCounts& sum = report.counts;
  EXPECT_GT(sum.faults, 10U) << sum.str();
  EXPECT_GT(sum.mirrored_batches, 100U) << sum.str();
  EXPECT_GT(std::min({sum.rejected_by_mirrors, sum.committed_transactions, sum.stray_batches}), 0U)
      << sum.str();
}

TEST_F(LinkSimulationTest, ARestoredZnodeLeavesPromotedTopicsWritable) {
  const LinkRunReport report = run_link_seed({.seed = 2, .has_faults = false, .restores = true});
  EXPECT_FALSE(report.violation) << report.violation.value_or("");
  EXPECT_EQ(report.counts.restores, 6U);
}

}  // namespace
}  // namespace quokka::simulation
