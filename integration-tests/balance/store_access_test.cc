// Balances a tiered topic while the store's directory is not mounted on the new broker.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>

#include "integration-tests/balance/balanced_cluster.h"
#include "integration-tests/clients/kafka_client.h"

namespace quokka::store_access_test {
namespace {

void start_with_store(LocalCluster& servers, int id, const std::string& store) {
  std::filesystem::create_directory(store);
  servers.start_broker(id, {{"remote.log.storage.system.enable", "true"},
                            {"quokka.remote.storage.url", "file://" + store},
                            {"remote.log.manager.task.interval.ms", "100"}});
  servers.wait_until_ready(id);
}

TEST(BalanceTieredTopic, ABrokerGetsReplicasOnlyOnceItCanUseTheStore) {
  BalancedCluster cluster(1);
  LocalCluster& servers = cluster.servers();
  const std::string store = servers.directory() + "/store";
  servers.stop_broker(1);
  start_with_store(servers, 1, store);
  KafkaAdmin(servers.bootstrap())
      .create_topic_and_wait("t", 6, 1, {{"remote.storage.enable", "true"}});
  ASSERT_TRUE(
      eventually(BalancedCluster::kTimeoutMs, [&] { return !std::filesystem::is_empty(store); }));
  start_with_store(servers, 2, servers.directory() + "/unmounted");

  const ShellResult result = cluster.tool("balance --execute --wait");
  EXPECT_EQ(result.status, 1) << result.output;
  EXPECT_THAT(result.output, testing::HasSubstr("object store"));
  EXPECT_EQ(broker_in(cluster.status(), 2).now.replicas, 0);

  servers.stop_broker(2);
  start_with_store(servers, 2, store);
  cluster.await("the balancing to finish by itself", [](const BalanceReport& report) {
    return report.state == BalanceState::idle && broker_in(report, 2).now.replicas == 3;
  });
}

}  // namespace
}  // namespace quokka::store_access_test
