#include <gtest/gtest.h>

#include "integration-tests/simulation/world.h"
#include "protocol/base/log.h"

namespace quokka::simulation {
namespace {

struct SimulationTest : testing::Test {
  SimulationTest() { set_log_level(LogLevel::off); }
  ~SimulationTest() override { set_log_level(LogLevel::warn); }
};

RunReport run(uint64_t seed, Duration disturbed) {
  RunSettings settings;
  settings.seed = seed;
  settings.disturbed = disturbed;
  return run_seed(settings);
}

TEST_F(SimulationTest, TheSameSeedGivesTheSameRun) {
  const RunReport first = run(7, Duration::seconds(20)), again = run(7, Duration::seconds(20)), other = run(8, Duration::seconds(20));
  EXPECT_EQ(first.fingerprint, again.fingerprint);
  EXPECT_EQ(first.events, again.events);
  EXPECT_EQ(first.acknowledged, again.acknowledged);
  EXPECT_NE(first.fingerprint, other.fingerprint);
}

TEST_F(SimulationTest, WhatIsAcknowledgedIsKept) {
  uint64_t faults = 0;
  for (uint64_t seed = 1; seed <= 6; ++seed) {
    const RunReport report = run(seed, Duration::seconds(30));
    EXPECT_FALSE(report.violation) << "make simulation SEEDS=" << seed << "-" << seed << ": " << report.violation.value_or("");
    EXPECT_GT(report.acknowledged, 50u) << seed;
    for (const uint64_t count : report.faults) faults += count;
  }
  EXPECT_GT(faults, 30u);
}

// Random commands alone often move nothing, so each run begins with a decommission.
TEST_F(SimulationTest, TheBalancerMovesReplicasAndComesToRest) {
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    const RunReport report = run_seed({seed, Duration::seconds(20), false, Fault::command_balancer, true});
    EXPECT_FALSE(report.violation) << seed << ": " << report.violation.value_or("");
    EXPECT_GT(report.balancer_moves, 0u) << seed;
  }
}

TEST_F(SimulationTest, TieredTopicsAreReadFromTheStore) {
  const RunReport report = run_seed({3, Duration::seconds(20), false, Fault::kill});
  EXPECT_FALSE(report.violation) << report.violation.value_or("");
  EXPECT_GT(report.remote_downloads, 3u);
}

TEST_F(SimulationTest, AQueueKeepsItsPromises) {
  const RunReport report = run_seed({8, Duration::seconds(20), false, Fault::kill});
  EXPECT_FALSE(report.violation) << report.violation.value_or("");
  const QueueChecker::Counts& counts = report.queue;
  EXPECT_GT(std::min({counts.accepted, counts.released, counts.rejected, counts.renewed, counts.at_limit}), 0u) << counts.str();
}

// The reads hang for two minutes, so a step of the failover that waits for one cannot pass.
TEST_F(SimulationTest, HungColdReadsDoNotDelayAFailover) {
  RunSettings settings;
  settings.only = Fault::reads_hang;
  const FailoverReport report = World(settings).fail_over_while_reads_hang();
  ASSERT_FALSE(report.violation) << *report.violation;
  EXPECT_GT(report.hung_reads_before, 0u);
  EXPECT_GT(report.hung_reads_after, 0u);
  EXPECT_LT(report.duration.to_millis(), 4000);
}

}  // namespace
}  // namespace quokka::simulation
