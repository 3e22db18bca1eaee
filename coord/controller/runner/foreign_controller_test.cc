#include <gtest/gtest.h>

#include "coord/controller/runner/testing/runner_harness.h"
#include "coord/znodes/recovery.h"

namespace quokka::foreign_controller_test {
namespace {

constexpr Duration kSeveralAudits = Duration::seconds(20);

// Broker 9 runs Kafka, and is the controller of epoch 1.
class ForeignControllerTest : public testing::Test {
 protected:
  ForeignControllerTest() {
    cluster_.zookeeper.put(std::string(znodes::kControllerEpoch), "1");
    let_kafka_stand();
    cluster_.create_topic("t", {{1, 2, 3}});
    for (const int32_t id : {1, 2}) cluster_.start(id);
  }
  void let_kafka_stand() {
    kafka_.create(std::string(znodes::kController), R"({"version":1,"brokerid":9,"timestamp":"1"})",
                  CreateMode::ephemeral, [this](ZkOutcome outcome, const std::string&) {
                    if (outcome == ZkOutcome::ok) ++kafka_terms_;
                  });
  }
  void store_generation(bool is_finished) {
    cluster_.zookeeper.put(std::string(znodes::kGeneration),
                           znodes::encode(znodes::Generation{1, {}, {}, is_finished, is_finished}));
  }
  // Kafka writes none of Quokka's keys.
  void publish_leaderless_state(const std::vector<BrokerId>& isr) {
    cluster_.zookeeper.put(
        znodes::partition_state_path("t", PartitionIndex(0)),
        znodes::encode(znodes::PartitionState{kNoLeader, LeaderEpoch(3), ControllerEpoch(1), isr}));
    const PartitionView partition{.index = PartitionIndex(0), .isr = isr};
    for (const auto& [id, node] : cluster_.nodes)
      node->view.apply({BrokerId(9), ControllerEpoch(1), {}, {{"t", {}, {partition}}}});
  }
  std::string epoch_after_audits() {
    cluster_.loop.advance(kSeveralAudits);
    return *cluster_.zookeeper.data(std::string(znodes::kControllerEpoch));
  }

  RunnerCluster cluster_;
  FakeSession kafka_{cluster_.zookeeper, cluster_.loop};
  int kafka_terms_ = 0;
};

TEST_F(ForeignControllerTest, ItStaysDuringAnOrdinaryOutage) {
  store_generation(true);
  publish_leaderless_state({BrokerId(3)});
  EXPECT_EQ(epoch_after_audits(), "1");
}

TEST_F(ForeignControllerTest, OneBrokerReplacesItUntilARestoreIsConfirmed) {
  store_generation(false);
  EXPECT_EQ(epoch_after_audits(), "2");
  EXPECT_NE(cluster_.controller(), 0);
}

TEST_F(ForeignControllerTest, ARestoreMarkOutlastsItAlsoAfterTheConfirmation) {
  store_generation(true);
  publish_leaderless_state({});
  EXPECT_EQ(epoch_after_audits(), "2");
  EXPECT_TRUE(cluster_.state("t", 0).eligibility.is_restored) << "broker 3 may have more records";
  const PartitionView sent = *cluster_.nodes.at(1)->view.get()->partition("t", PartitionIndex(0));
  EXPECT_TRUE(sent.eligibility.is_restored);
  EXPECT_TRUE(sent.isr.empty());

  cluster_.zookeeper.erase(znodes::partition_state_path("t", PartitionIndex(0)));
  cluster_.kill(cluster_.controller());
  EXPECT_TRUE(cluster_.state("t", 0).eligibility.is_restored) << "the successor has remembered it";
  EXPECT_EQ(cluster_.state("t", 0).isr.size(), 3u);
}

TEST_F(ForeignControllerTest, APendingRemovalReplacesItOnlyIfThereWasARestore) {
  cluster_.zookeeper.put("/cluster/quokka_removed_replicas/3", std::nullopt);
  EXPECT_EQ(epoch_after_audits(), "1");
  store_generation(true);
  EXPECT_EQ(epoch_after_audits(), "2");
}

TEST_F(ForeignControllerTest, AFailingBrokerTakesTheRoleFromKafkaOnlyOnceAMinute) {
  cluster_.stop(2);
  store_generation(false);
  cluster_.zookeeper.set_data_bytes_max(90);  // too small for a marked state
  for (int step = 0; step < 1000; ++step) {
    cluster_.loop.advance(Duration::millis(100));
    let_kafka_stand();
  }
  EXPECT_EQ(kafka_terms_, 3);
}

TEST_F(ForeignControllerTest, AnEarlierReleaseIsReplacedOnlyIfThereWasARestore) {
  const BrokerView controller{.id = BrokerId(9), .registration = BrokerEpoch(1)};
  cluster_.nodes.at(1)->view.apply({controller.id, ControllerEpoch(1), {controller}, {}});
  EXPECT_EQ(epoch_after_audits(), "1");
  store_generation(true);
  EXPECT_EQ(epoch_after_audits(), "2");
}

}  // namespace
}  // namespace quokka::foreign_controller_test
