// A proxy delays the AlterPartition request of a leader, or its response, in a mixed cluster.
#include <gtest/gtest.h>

#include <cstdlib>
#include <memory>
#include <set>
#include <string>

#include "integration-tests/clients/cluster_znodes.h"
#include "integration-tests/clients/transactional_client.h"
#include "integration-tests/cluster/local_cluster.h"
#include "integration-tests/faults/proxy.h"
#include "protocol/messages/api_table.h"

namespace quokka::late_proposal_test {
namespace {

constexpr int kController = 1, kLeader = 2, kFollower = 3, kSpare = 4;

// Topic "t" has one partition on the leader and the follower. The proxy is in front of the
// controller.
class MixedLateProposalTest : public ::testing::Test {
 protected:
  void SetUp() override {
    if (tree_ == nullptr) GTEST_SKIP() << "QUOKKA_KAFKA_TREE is not set. Run make mixed-test.";
  }
  void start_cluster(const std::set<int>& kafka_brokers, const BrokerKeys& common,
                     const std::string& tree_suffix = "") {
    const int proxy_port = free_port();
    const auto keys_of = [this, proxy_port, common](int id, int port) {
      BrokerKeys keys = common;
      if (id != kController) return keys;
      if (!proxy_) proxy_ = std::make_unique<Proxy>(proxy_port, port, 1);
      keys["advertised.listeners"] = "PLAINTEXT://127.0.0.1:" + std::to_string(proxy_port);
      return keys;
    };
    cluster_ = std::make_unique<LocalCluster>(ClusterOptions{.brokers = kSpare,
                                                             .session_timeout_ms = 18000,
                                                             .start_brokers = false,
                                                             .keys_of = keys_of,
                                                             .kafka_brokers = kafka_brokers,
                                                             .kafka_tree = tree_ + tree_suffix});
    znodes_ = std::make_unique<ClusterZnodes>(cluster_->zookeeper_connect());
    for (const int id : {kController, kLeader, kFollower}) {
      cluster_->start_broker(id);
      cluster_->wait_until_ready(id);
    }
    ASSERT_EQ(znodes_->controller(), kController);
    znodes_->write("/config/topics/t", R"({"version":1,"config":{}})");
    znodes_->write("/brokers/topics/t", R"({"version":1,"partitions":{"0":[2,3]}})");
    ASSERT_TRUE(eventually(client_timeout_ms, [&] { return is_in_sync(); }));
  }
  bool is_in_sync() { return znodes_->all_in_sync("t"); }
  void produce() {
    KafkaProducer producer(cluster_->address(kLeader), {});
    for (size_t i = 0; i < kRecords; ++i) producer.send("t", 0, "record");
    producer.flush_all_delivered();
  }
  void start_spare() {
    cluster_->start_broker(kSpare);
    ASSERT_TRUE(eventually(client_timeout_ms, [&] { return cluster_->is_ready(kSpare); }));
  }
  // The follower must be stopped. The other brokers are paused, so that they cannot win.
  void move_controller(int from, int to) {
    for (const int id : {from, kLeader}) cluster_->broker(id).pause();
    znodes_->remove("/controller");
    const bool has_won = eventually(client_timeout_ms, [&] { return znodes_->controller() == to; });
    for (const int id : {from, kLeader}) cluster_->broker(id).resume();
    ASSERT_TRUE(has_won);
  }
  void wait_for_retry() {
    ASSERT_TRUE(eventually(2 * client_timeout_ms, [&] { return proxy_->was_given_up(); }));
  }
  void expect_follower_to_join_despite_delays(int delay_ms) {
    cluster_->stop_broker(kFollower);
    ASSERT_TRUE(eventually(client_timeout_ms, [&] { return !is_in_sync(); }));
    proxy_->behave({.delay_ms_min = delay_ms, .delay_ms_max = delay_ms});
    cluster_->start_broker(kFollower);
    EXPECT_TRUE(eventually(client_timeout_ms, [&] { return is_in_sync(); }))
        << cluster_->explanation();
    proxy_->behave({});
  }
  // The follower is stopped afterwards.
  void hold_proposal_of_follower() {
    cluster_->stop_broker(kFollower);
    ASSERT_TRUE(eventually(client_timeout_ms, [&] { return !is_in_sync(); }));
    proxy_->hold_next(static_cast<int16_t>(ApiKey::ALTER_PARTITION), "");
    cluster_->start_broker(kFollower);
    ASSERT_TRUE(eventually(client_timeout_ms, [&] { return proxy_->holds(); }));
    cluster_->stop_broker(kFollower);
  }
  // The proposal arrives while the follower is live again, but cannot fetch.
  void expect_follower_to_join_only_after_a_fetch() {
    cluster_->broker(kLeader).pause();
    cluster_->start_broker(kFollower);
    ASSERT_TRUE(eventually(client_timeout_ms, [&] { return cluster_->is_ready(kFollower); }));
    proxy_->release(false);
    ASSERT_TRUE(eventually(client_timeout_ms, [&] { return proxy_->was_handled(); }));
    EXPECT_FALSE(is_in_sync());

    cluster_->broker(kLeader).resume();
    ASSERT_TRUE(eventually(client_timeout_ms, [&] { return is_in_sync(); }))
        << cluster_->explanation();
    EXPECT_EQ(records_of(cluster_->bootstrap(), "t").size(), kRecords);
  }

 private:
  static constexpr size_t kRecords = 100;

  const char* tree_ = std::getenv("QUOKKA_KAFKA_TREE");
  std::unique_ptr<Proxy> proxy_;
  std::unique_ptr<LocalCluster> cluster_;
  std::unique_ptr<ClusterZnodes> znodes_;
};

TEST_F(MixedLateProposalTest, AWithdrawnProposalAddsNobodyToAnIsrOfOne) {
  ASSERT_NO_FATAL_FAILURE(start_cluster({kController}, {{"request.timeout.ms", "6000"}}));
  ASSERT_NO_FATAL_FAILURE(hold_proposal_of_follower());
  produce();
  expect_follower_to_join_only_after_a_fetch();
}

TEST_F(MixedLateProposalTest, AKafkaLeaderAddsNoRestartedFollower) {
  ASSERT_NO_FATAL_FAILURE(start_cluster({kLeader}, {}));
  produce();
  ASSERT_NO_FATAL_FAILURE(hold_proposal_of_follower());
  expect_follower_to_join_only_after_a_fetch();
}

// The retry follows after controller.socket.timeout.ms, and goes to the controller in between.
TEST_F(MixedLateProposalTest, AKafkaControllerThatReturnsRejectsTheFirstCopy) {
  ASSERT_NO_FATAL_FAILURE(start_cluster({kController, kLeader}, {}));
  ASSERT_NO_FATAL_FAILURE(start_spare());
  ASSERT_NO_FATAL_FAILURE(hold_proposal_of_follower());
  ASSERT_NO_FATAL_FAILURE(move_controller(kController, kSpare));
  ASSERT_NO_FATAL_FAILURE(wait_for_retry());
  produce();
  ASSERT_NO_FATAL_FAILURE(move_controller(kSpare, kController));
  expect_follower_to_join_only_after_a_fetch();
}

TEST_F(MixedLateProposalTest, AKafka28LeaderSurvivesALeaderAndIsrThatOvertakesTheResponse) {
  ASSERT_NO_FATAL_FAILURE(
      start_cluster({kLeader}, {{"inter.broker.protocol.version", "2.8"}}, "-2.8.2"));
  produce();
  expect_follower_to_join_despite_delays(2000);
}

}  // namespace
}  // namespace quokka::late_proposal_test
