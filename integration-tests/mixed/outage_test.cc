// Quokka's controller compares its own logs with Kafka's after an outage.
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <string>

#include "integration-tests/clients/cluster_znodes.h"
#include "integration-tests/clients/transactional_client.h"
#include "integration-tests/cluster/local_cluster.h"

namespace quokka::outage_test {
namespace {

constexpr int kQuokka = 1, kKafka = 2;

void produce(const LocalCluster& cluster, const std::string& topic, int count) {
  KafkaProducer producer(cluster.address(kQuokka), {{"batch.num.messages", "10"}});
  for (int i = 0; i < count; ++i) producer.send(topic, 0, "record");
  producer.flush_all_delivered();
}

TEST(MixedOutageTest, TheLongerLogWinsAfterASoleLeaderHasCrashed) {
  const char* tree = std::getenv("QUOKKA_KAFKA_TREE");
  if (tree == nullptr) GTEST_SKIP() << "QUOKKA_KAFKA_TREE is not set. Run make mixed-test.";
  LocalCluster cluster({.brokers = 2,
                        .keys = {{"inter.broker.protocol.version", "2.8"}},
                        .start_brokers = false,
                        .kafka_brokers = {kKafka},
                        .kafka_tree = tree});
  ClusterZnodes znodes(cluster.zookeeper_connect());
  const auto start_both = [&] {
    for (const int id : {kQuokka, kKafka}) {
      cluster.start_broker(id);
      ASSERT_TRUE(eventually(LocalCluster::ready_timeout_ms, [&] {
        return znodes.registration(id) && znodes.controller() == kQuokka;
      }));
    }
  };
  const auto are_in_sync = [&] { return znodes.all_in_sync("cut") && znodes.all_in_sync("whole"); };
  ASSERT_NO_FATAL_FAILURE(start_both());
  for (const std::string topic : {"cut", "whole"}) {
    znodes.write("/config/topics/" + topic, R"({"version":1,"config":{}})");
    znodes.write("/brokers/topics/" + topic, R"({"version":1,"partitions":{"0":[1,2]}})");
  }
  ASSERT_TRUE(eventually(client_timeout_ms, are_in_sync));
  for (const char* topic : {"cut", "whole"}) produce(cluster, topic, 100);
  ASSERT_TRUE(eventually(client_timeout_ms, are_in_sync));
  cluster.stop_broker(kKafka);
  produce(cluster, "whole", 50);

  cluster.kill_broker(kQuokka);
  const std::string segment = cluster.data_directory(kQuokka) + "/cut-0/00000000000000000000.log";
  std::filesystem::resize_file(segment, std::filesystem::file_size(segment) / 2);
  ASSERT_TRUE(eventually(client_timeout_ms, [&] { return !znodes.registration(kQuokka); }));
  ASSERT_NO_FATAL_FAILURE(start_both());

  ASSERT_TRUE(eventually(client_timeout_ms, are_in_sync)) << cluster.explanation();
  EXPECT_EQ(records_of(cluster.bootstrap(), "cut").size(), 100u);
  EXPECT_EQ(records_of(cluster.bootstrap(), "whole").size(), 150u);
}

}  // namespace
}  // namespace quokka::outage_test
