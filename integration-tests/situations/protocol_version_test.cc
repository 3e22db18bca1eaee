// A cluster that Kafka 2 has left behind: its protocol version, and the keys of its files.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "integration-tests/clients/cluster_znodes.h"
#include "integration-tests/clients/group_member.h"
#include "integration-tests/clients/kafka_client.h"
#include "integration-tests/cluster/local_cluster.h"

namespace quokka {
namespace {

class ProtocolVersionTest : public testing::Test {
 protected:
  void restart(const BrokerKeys& keys) {
    cluster_.stop_broker(1);
    start(keys);
  }
  void start(const BrokerKeys& keys) {
    cluster_.start_broker(1, keys);
    cluster_.wait_until_ready(1);
  }
  std::string text(const std::string& path) { return znodes_.text(path).value_or(""); }
  std::string stored() { return text("/cluster/quokka_protocol_version"); }

  LocalCluster cluster_{{.brokers = 1, .start_brokers = false}};
  ClusterZnodes znodes_{cluster_.zookeeper_connect()};
};

TEST_F(ProtocolVersionTest, TheVersionOfKafka2StaysUntilTheFileRaisesIt) {
  using testing::HasSubstr;
  znodes_.write("/controller_epoch", "3");
  start({});
  EXPECT_THAT(stored(), HasSubstr(R"("protocol_version":"2.3-IV1","from_kafka2":1)"));

  KafkaProducer producer(cluster_.bootstrap(), {{"enable.idempotence", "true"}});
  KafkaAdmin(cluster_.bootstrap()).create_topic_and_wait("orders", 1, 1);
  producer.send("orders", 0, "first");
  producer.flush_all_delivered();
  EXPECT_THAT(text("/latest_producer_id_block"), HasSubstr(R"("broker":1,)"));

  restart({});
  EXPECT_THAT(stored(), HasSubstr("2.3-IV1"));
  EXPECT_THAT(text("/feature"), HasSubstr(R"("version":1,"status":0)"));
  EXPECT_THAT(text("/brokers/ids/1"), testing::Not(HasSubstr("consumer_protocol")));

  restart({{"inter.broker.protocol.version", "3.9"}});
  EXPECT_THAT(stored(), HasSubstr(R"("protocol_version":"3.9-IV0","from_kafka2":1)"));
  EXPECT_THAT(text("/feature"), HasSubstr(R"("version":2,"status":1)"));
  EXPECT_THAT(text("/brokers/ids/1"), HasSubstr("consumer_protocol"));
}

TEST_F(ProtocolVersionTest, GroupsAtVersion22HaveLagMetricsButNoStaticMembers) {
  start({{"inter.broker.protocol.version", "2.2"},
         {"offsets.topic.num.partitions", "1"},
         {"offsets.topic.replication.factor", "1"},
         {"group.initial.rebalance.delay.ms", "0"}});
  KafkaAdmin(cluster_.bootstrap()).create_topic_and_wait("orders", 1, 1);
  KafkaProducer producer(cluster_.bootstrap());
  producer.send("orders", 0, "read");
  producer.flush_all_delivered();
  {
    const GroupMember member(cluster_.bootstrap(), "billing", "orders");
    ASSERT_TRUE(eventually(client_timeout_ms, [&] { return member.committed()[0] == 1; }));
  }
  producer.send("orders", 0, "unread");
  producer.flush_all_delivered();
  EXPECT_TRUE(eventually(client_timeout_ms, [&] {
    return cluster_.page(1, "/metrics")
        .contains("kafka_consumergroup_lag{consumergroup=\"billing\",topic=\"orders\"} 1\n");
  }));

  const GroupMember refused(cluster_.bootstrap(), "billing", "orders",
                            {{"group.instance.id", "one"}});
  EXPECT_TRUE(eventually(client_timeout_ms, [&] {
    return refused.errors().contains(RdKafka::ERR_UNSUPPORTED_VERSION);
  }));
  EXPECT_THAT(refused.tenures(), testing::IsEmpty());
}

TEST_F(ProtocolVersionTest, TheShutdownMarkerOfKafka3OutweighsAnOldVersion) {
  std::filesystem::create_directories(cluster_.data_directory(1));
  std::ofstream(cluster_.data_directory(1) + "/.kafka_cleanshutdown")
      << R"({"version":0,"brokerEpoch":-1})";
  start({{"inter.broker.protocol.version", "2.8"}});
  EXPECT_THAT(stored(), testing::HasSubstr(R"("protocol_version":"2.8-IV1","from_kafka2":0)"));
}

TEST_F(ProtocolVersionTest, KeysOfKafka2ApplyOnlyInAClusterThatCameFromIt) {
  using testing::HasSubstr;
  const BrokerKeys keys = {{"advertised.host.name", "localhost"}, {"advertised.port", "9093"}};
  start({});
  cluster_.stop_broker(1);
  cluster_.start_broker(1, keys);
  cluster_.wait_until_ready(1);
  EXPECT_THAT(text("/brokers/ids/1"), HasSubstr(cluster_.address(1)));
  EXPECT_THAT(cluster_.broker(1).output(),
              HasSubstr("write advertised.listeners=PLAINTEXT://localhost:9093"));

  cluster_.stop_broker(1);
  znodes_.write("/cluster/quokka_protocol_version",
                R"({"version":1,"protocol_version":"3.9-IV0","from_kafka2":1})");
  const int port = std::stoi(cluster_.address(1).substr(cluster_.address(1).find(':') + 1));
  start({{"advertised.host.name", "localhost"}, {"advertised.port", std::to_string(port)}});
  EXPECT_THAT(text("/brokers/ids/1"), HasSubstr("PLAINTEXT://localhost:" + std::to_string(port)));
}

}  // namespace
}  // namespace quokka
