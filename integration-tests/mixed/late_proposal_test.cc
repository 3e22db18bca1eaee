// A proxy delays the AlterPartition request of a leader while one of leader and controller runs
// Kafka.
#include <gtest/gtest.h>

#include <cstdlib>
#include <memory>
#include <string>

#include "integration-tests/clients/cluster_znodes.h"
#include "integration-tests/clients/transactional_client.h"
#include "integration-tests/cluster/local_cluster.h"
#include "integration-tests/faults/proxy.h"
#include "protocol/messages/api_table.h"

namespace quokka::late_proposal_test {
namespace {

constexpr int kController = 1, kLeader = 2, kFollower = 3;

// Topic "t" has one partition on the leader and the follower. The proxy is in front of the
// controller.
class MixedLateProposalTest : public ::testing::Test {
 protected:
  void SetUp() override {
    if (tree_ == nullptr) GTEST_SKIP() << "QUOKKA_KAFKA_TREE is not set. Run make mixed-test.";
  }
  void start_cluster(int kafka_broker, const BrokerKeys& common) {
    const int proxy_port = free_port();
    const auto keys_of = [this, proxy_port, common](int id, int port) {
      BrokerKeys keys = common;
      if (id != kController) return keys;
      if (!proxy_) proxy_ = std::make_unique<Proxy>(proxy_port, port, 1);
      keys["advertised.listeners"] = "PLAINTEXT://127.0.0.1:" + std::to_string(proxy_port);
      return keys;
    };
    cluster_ = std::make_unique<LocalCluster>(ClusterOptions{.session_timeout_ms = 18000,
                                                             .start_brokers = false,
                                                             .keys_of = keys_of,
                                                             .kafka_brokers = {kafka_broker},
                                                             .kafka_tree = tree_});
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
  ASSERT_NO_FATAL_FAILURE(start_cluster(kController, {{"request.timeout.ms", "6000"}}));
  ASSERT_NO_FATAL_FAILURE(hold_proposal_of_follower());
  produce();
  expect_follower_to_join_only_after_a_fetch();
}

TEST_F(MixedLateProposalTest, AKafkaLeaderAddsNoRestartedFollower) {
  ASSERT_NO_FATAL_FAILURE(start_cluster(kLeader, {}));
  produce();
  ASSERT_NO_FATAL_FAILURE(hold_proposal_of_follower());
  expect_follower_to_join_only_after_a_fetch();
}

}  // namespace
}  // namespace quokka::late_proposal_test
