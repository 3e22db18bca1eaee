// A service manager starts a broker on a backup of ZooKeeper, and nobody has run a tool.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "integration-tests/clients/cluster_znodes.h"
#include "integration-tests/clients/kafka_client.h"
#include "integration-tests/cluster/local_cluster.h"

namespace quokka {
namespace {

class UnconfirmedRestoreTest : public ::testing::Test {
 protected:
  std::string tool(std::vector<std::string> words, int status = 0) {
    words.insert(words.begin(), built_programs_directory() + "/quokka-tools");
    words.insert(words.end(), {"--bootstrap-server", cluster_.bootstrap()});
    Child child;
    child.start(words, cluster_.directory() + "/tool-" + std::to_string(++tools_));
    EXPECT_EQ(child.wait(client_timeout_ms), status) << child.output();
    return child.output();
  }
  void keep_forever(const std::string& topic) {
    tool({"kafka-configs", "--alter", "--topic", topic, "--add-config", "retention.ms=-1"});
  }
  // Each call has a new producer id. The record is from 1970.
  void produce(const std::string& topic) {
    KafkaProducer producer(cluster_.bootstrap(), {{"enable.idempotence", "true"}});
    producer.send(topic, KafkaRecord{0, -1, 1000, "key", "value", {}});
    producer.flush_all_delivered();
  }
  size_t count(const std::string& topic) { return records_of(cluster_.bootstrap(), topic).size(); }
  bool is_mixed() {
    return ClusterZnodes(cluster_.zookeeper_connect())
        .text("/cluster/quokka_generation")
        .value()
        .contains("mixed");
  }
  // Leaves the log directory as Kafka does after a clean shutdown.
  void restart_after_kafka() {
    cluster_.stop_broker(1);
    std::ofstream(cluster_.data_directory(1) + "/.kafka_cleanshutdown")
        << R"({"version":0,"brokerEpoch":-1})";
    cluster_.start_broker(1);
    cluster_.wait_until_ready(1);
  }
  void restart_with_copy(const std::string& from, const std::string& to,
                         const BrokerKeys& keys = {}) {
    cluster_.stop_broker(1);
    cluster_.zookeeper(1).kill();
    std::filesystem::remove_all(to);
    std::filesystem::copy(from, to);
    cluster_.start_zookeeper(1);
    cluster_.wait_for_zookeeper(1);
    cluster_.start_broker(1, keys);
    cluster_.wait_until_ready(1);
  }

  LocalCluster cluster_{
      {.brokers = 1,
       .keys = {{"log.initial.task.delay.ms", "600000"}, {"offsets.topic.num.partitions", "1"}},
       .has_own_zookeeper = true}};
  const std::string data_ = cluster_.directory() + "/zookeeper-1/data/version-2",
                    backup_ = cluster_.directory() + "/backup";
  int tools_ = 0;
};

TEST_F(UnconfirmedRestoreTest, NothingIsLostAndOnlyTheConfirmationDeletes) {
  const std::string metric = "kafka_server_KafkaServer_Value{name=\"UnconfirmedRestore\"}";
  for (const char* topic : {"ledger", "scratch"})
    KafkaAdmin(cluster_.bootstrap()).create_topic_and_wait(topic, 1, 1);
  restart_with_copy(data_, backup_);
  EXPECT_EQ(cluster_.metric(1, metric), 0) << "a restart is no restore";

  KafkaAdmin(cluster_.bootstrap()).create_topic_and_wait("newer", 1, 1);
  for (const char* topic : {"ledger", "scratch", "newer"}) {
    keep_forever(topic);
    produce(topic);
  }
  tool({"kafka-consumer-groups", "--reset-offsets", "--group", "billing", "--topic", "newer",
        "--to-latest", "--execute"});
  // Retention runs only from here on, because a broker applies a config shortly after its response.
  restart_with_copy(
      backup_, data_,
      {{"log.initial.task.delay.ms", "0"}, {"log.retention.check.interval.ms", "50"}});

  EXPECT_EQ(cluster_.metric(1, metric), 1);
  produce("ledger");
  EXPECT_THAT(tool({"confirm-restore"}), ::testing::HasSubstr("scratch"));
  EXPECT_EQ(count("scratch"), 1u);
  // The confirmation overtakes the notifications of these changes.
  ClusterZnodes znodes(cluster_.zookeeper_connect());
  znodes.write("/config/topics/ledger", R"({"version":1,"config":{"retention.ms":"-1"})");
  EXPECT_THAT(tool({"confirm-restore", "--execute"}, 1),
              ::testing::HasSubstr("/config/topics/ledger cannot be parsed"));
  znodes.write("/config/topics/ledger", R"({"version":1,"config":{"retention.msec":"-1"}})");
  znodes.change_config("brokers/<default>",
                       {{"log.retention.hours", "-1"}, {"log.retention.bytes", "1G"}});
  EXPECT_THAT(tool({"confirm-restore", "--execute", "--force"}, 1),
              ::testing::ContainsRegex("log.retention.bytes.*log.retention.hours.*retention.msec"));
  znodes.change_config("brokers/<default>", {});
  znodes.write("/config/topics/ledger", R"({"version":1,"config":{"retention.ms":"-1"}})");
  znodes.write("/config/topics/scratch", R"({"version":1,"config":{"retention.ms":"2592000"}})");
  EXPECT_THAT(tool({"confirm-restore", "--execute"}), ::testing::HasSubstr("retention.ms=2592000"));
  EXPECT_TRUE(eventually_slowly(client_timeout_ms, [&] {
    return tool({"kafka-get-offsets", "--topic", "scratch", "--time", "earliest"}) ==
           "scratch:0:1\n";
  }));
  EXPECT_EQ(count("ledger"), 2u);
  EXPECT_EQ(count("newer"), 1u);
  EXPECT_THAT(tool({"kafka-consumer-groups", "--describe", "--group", "billing"}),
              ::testing::ContainsRegex("newer +0 +1 +1"));
}

TEST_F(UnconfirmedRestoreTest, OnlyAKafkaThatRanAfterTheBackupMakesTheGenerationMixed) {
  restart_after_kafka();
  restart_with_copy(data_, backup_);
  restart_with_copy(backup_, data_);
  EXPECT_FALSE(is_mixed());
  tool({"confirm-restore", "--execute"});
  restart_after_kafka();
  EXPECT_TRUE(is_mixed());
  restart_with_copy(backup_, data_);
  EXPECT_TRUE(is_mixed()) << "only the disk knows it now";
}

}  // namespace
}  // namespace quokka
