// A proxy delays the AlterPartition request of a Quokka leader to a Kafka controller.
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

TEST(MixedLateProposalTest, AWithdrawnProposalAddsNobodyToAnIsrOfOne) {
  const char* tree = std::getenv("QUOKKA_KAFKA_TREE");
  if (tree == nullptr) GTEST_SKIP() << "QUOKKA_KAFKA_TREE is not set. Run make mixed-test.";
  std::unique_ptr<Proxy> proxy;
  const int proxy_port = free_port();
  const auto keys_of = [&](int id, int port) -> BrokerKeys {
    if (id != kController) return {{"request.timeout.ms", "6000"}};
    if (!proxy) proxy = std::make_unique<Proxy>(proxy_port, port, 1);
    return {{"advertised.listeners", "PLAINTEXT://127.0.0.1:" + std::to_string(proxy_port)}};
  };
  LocalCluster cluster({.session_timeout_ms = 18000,
                        .start_brokers = false,
                        .keys_of = keys_of,
                        .kafka_brokers = {kController},
                        .kafka_tree = tree});
  ClusterZnodes znodes(cluster.zookeeper_connect());
  const auto start = [&](int id) {
    cluster.start_broker(id);
    cluster.wait_until_ready(id);
  };
  const auto is_in_sync = [&] { return znodes.all_in_sync("t"); };
  for (const int id : {kController, kLeader, kFollower}) start(id);
  ASSERT_EQ(znodes.controller(), kController);
  znodes.write("/config/topics/t", R"({"version":1,"config":{}})");
  znodes.write("/brokers/topics/t", R"({"version":1,"partitions":{"0":[2,3]}})");
  ASSERT_TRUE(eventually(client_timeout_ms, is_in_sync));

  cluster.stop_broker(kFollower);
  ASSERT_TRUE(eventually(client_timeout_ms, [&] { return !is_in_sync(); }));
  proxy->hold_next(static_cast<int16_t>(ApiKey::ALTER_PARTITION), "");
  cluster.start_broker(kFollower);
  ASSERT_TRUE(eventually(client_timeout_ms, [&] { return proxy->holds(); }));
  cluster.stop_broker(kFollower);
  KafkaProducer producer(cluster.address(kLeader), {});
  for (int i = 0; i < 100; ++i) producer.send("t", 0, "record");
  producer.flush_all_delivered();

  // The follower is live again, but cannot copy these records.
  cluster.broker(kLeader).pause();
  cluster.start_broker(kFollower);
  ASSERT_TRUE(eventually(client_timeout_ms, [&] { return cluster.is_ready(kFollower); }));
  proxy->release(false);
  ASSERT_TRUE(eventually(client_timeout_ms, [&] { return proxy->was_handled(); }));
  EXPECT_FALSE(is_in_sync());

  cluster.broker(kLeader).resume();
  ASSERT_TRUE(eventually(client_timeout_ms, is_in_sync)) << cluster.explanation();
  EXPECT_EQ(records_of(cluster.bootstrap(), "t").size(), 100U);
}

}  // namespace
}  // namespace quokka::late_proposal_test
