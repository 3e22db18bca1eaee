// Tests that a new controller handles a restart that its predecessor has overlooked.
#include "coord/znodes/known_brokers.h"

#include <gtest/gtest.h>

#include "coord/controller/runner/testing/runner_harness.h"

namespace quokka::known_brokers_test {
namespace {

class KnownBrokersTest : public ::testing::Test, public RunnerCluster {
 protected:
  KnownBrokersTest() {
    for (const int32_t id : {1, 2, 3}) start(id);
    create_topic("t", {{2, 3}});
  }

  // The state is written after the restart of its leader, by a controller that has not noticed it.
  // The leader then becomes the controller, without any metadata from its predecessor.
  void restart_leader_unnoticed(int32_t writers_epoch) {
    nodes.at(1)->session->hold();
    nodes.at(3)->session->hold();
    kill(2);
    start(2);
    znodes::PartitionState written = state("t", 0);
    written.controller_epoch = ControllerEpoch(writers_epoch);
    zookeeper.put(znodes::partition_state_path("t", PartitionIndex(0)), znodes::encode(written));
    kill(1);
    ASSERT_EQ(controller(), 2);
  }
};

TEST_F(KnownBrokersTest, H32ARestartIsFoundAlthoughTheStatesAreNewer) {
  restart_leader_unnoticed(1);
  EXPECT_EQ(state("t", 0).leader, BrokerId(3));
  EXPECT_EQ(state("t", 0).isr, std::vector{BrokerId(3)});
}

TEST_F(KnownBrokersTest, TheRecordIsIgnoredOnceAnotherKindOfControllerHasWrittenStates) {
  zookeeper.put("/controller_epoch", "2");
  restart_leader_unnoticed(2);
  EXPECT_EQ(state("t", 0).leader, BrokerId(2));
}

TEST_F(KnownBrokersTest, TheRecordIsWrittenOnceForEachNewRegistration) {
  const std::string path(znodes::kKnownBrokers);
  const int32_t version = zookeeper.stat(path).version;
  kill(3);
  create_topic("u", {{1}});
  EXPECT_EQ(zookeeper.stat(path).version, version);
  start(3);
  create_topic("v", {{3}});
  EXPECT_EQ(zookeeper.stat(path).version, version + 1);
  EXPECT_EQ(znodes::parse_known_brokers(*zookeeper.data(path))->epochs.at(BrokerId(3)), epoch(3));
}

TEST_F(KnownBrokersTest, ADamagedRecordIsReplaced) {
  const std::string path(znodes::kKnownBrokers);
  zookeeper.put(path, R"({"controller_epoch":1,"brokers":{"two":true}})");
  kill(1);
  create_topic("u", {{2}});
  EXPECT_EQ(state("t", 0).leader, BrokerId(2));
  EXPECT_TRUE(znodes::parse_known_brokers(*zookeeper.data(path)).ok());
}

}  // namespace
}  // namespace quokka::known_brokers_test
