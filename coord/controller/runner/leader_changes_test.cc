// Tests that the runner lets a leader prepare for a planned change.
#include <gtest/gtest.h>

#include "coord/controller/runner/testing/runner_harness.h"

namespace quokka::leader_changes_test {
namespace {

// Broker 1 is the controller, and is moving the leadership of t-0 from broker 2 to broker 3.
class PlannedChangeTest : public ::testing::Test, public RunnerCluster {
 protected:
  PlannedChangeTest() {
    for (const int32_t id : {1, 2, 3, 4}) start(id);
    create_topic("t", {{2, 3}, {4, 1}});
    runner().set_failover_hooks({[this](const PartitionsByLeader& planned, Task done) {
                                   planned_.push_back(planned);
                                   done_ = std::move(done);
                                 },
                                 nullptr});
    runner().set_maintenance({BrokerId(2)});
    loop.advance(Duration::seconds(1));
  }
  ControllerRunner& runner() { return nodes.at(1)->runner; }

  std::vector<PartitionsByLeader> planned_;
  Task done_;
};

TEST_F(PlannedChangeTest, TheNewLeaderIsWrittenAfterTheOldOneHasResponded) {
  EXPECT_EQ(planned_,
            (std::vector<PartitionsByLeader>{{{BrokerId(2), {{"t", PartitionIndex(0)}}}}}));
  EXPECT_EQ(state("t", 0).leader, BrokerId(2));
  done_();
  loop.run_ready();
  EXPECT_EQ(state("t", 0).leader, BrokerId(3));
}

TEST_F(PlannedChangeTest, AFailoverEndsTheWaitAndNeedsNoneItself) {
  runner().set_suspicions({{{BrokerId(4), {epoch(4), "is silent"}}}});
  loop.advance(Duration::millis(200));
  EXPECT_EQ(state("t", 0).leader, BrokerId(3));
  EXPECT_EQ(state("t", 1).leader, BrokerId(1));
  EXPECT_EQ(planned_.size(), 1u);
  zookeeper.forget_writes();
  done_();
  loop.run_ready();
  EXPECT_TRUE(zookeeper.writes().empty());
}

}  // namespace
}  // namespace quokka::leader_changes_test
