// A cluster that Apache Kafka ran before kept settings of its brokers in ZooKeeper. They are in force here from the first start, and followed
// afterwards.
#include <gtest/gtest.h>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "integration-tests/clients/broker_configs.h"
#include "integration-tests/clients/cluster_znodes.h"
#include "integration-tests/clients/kafka_client.h"
#include "integration-tests/cluster/local_cluster.h"
#include "protocol/base/testing/config_files.h"
#include "protocol/client/blocking_client.h"
#include "protocol/messages/produce.h"
#include "protocol/records/batch_builder.h"

namespace quokka {
namespace {

RdKafka::ErrorCode produce(const LocalCluster& cluster, size_t bytes) {
  KafkaProducer producer(cluster.bootstrap(), {{"acks", "all"}, {"message.send.max.retries", "0"}, {"message.max.bytes", "1000000"}});
  producer.send("t", 0, std::string(bytes, 'x'));
  return producer.flush().front().error;
}

// The producers of these tests do not retry, and the metadata may name a leader that is still creating its logs.
void await_leaders(const LocalCluster& cluster, int32_t partitions) {
  KafkaAdmin admin(cluster.bootstrap());
  for (int32_t partition = 0; partition < partitions; ++partition) admin.watermarks("t", partition);
}

TEST(SettingsTest, TheHighestProtocolVersionComesFromZooKeeperAndNotFromTheFile) {
  const std::string key = "quokka.protocol.version.highest";
  LocalCluster cluster({.brokers = 1, .keys = {{key, "2.8-IV1"}}});
  EXPECT_EQ(describe_config(cluster, 1, key).value, "not described");

  cluster.stop_broker(1);
  cluster.start_broker(1, {{"inter.broker.protocol.version", "3.0"}});
  cluster.wait_until_ready(1);
  EXPECT_EQ(describe_config(cluster, 1, key).value, "3.9-IV0");
}

TEST(SettingsTest, StoredSettingsOfBrokersAreInForceAndFollowed) {
  LocalCluster cluster({.brokers = 2, .start_brokers = false});
  ClusterZnodes znodes(cluster.zookeeper_connect());
  for (const char* parent : {"/config", "/config/brokers"}) znodes.write(parent, "");
  znodes.write("/config/brokers/<default>",
               R"({"version":1,"config":{"min.insync.replicas":"2","message.max.bytes":"20000","log.cleaner.threads":"several"}})");
  znodes.write("/config/brokers/2", R"({"version":1,"config":{"message.max.bytes":"30000"}})");
  for (int id : cluster.broker_ids()) cluster.start_broker(id);
  for (int id : cluster.broker_ids()) cluster.wait_until_ready(id);

  EXPECT_EQ(describe_config(cluster, 1, "min.insync.replicas"), (DescribedConfig{"2", DescribedConfig::kDynamicDefault}));
  EXPECT_EQ(describe_config(cluster, 1, "message.max.bytes"), (DescribedConfig{"20000", DescribedConfig::kDynamicDefault}));
  EXPECT_EQ(describe_config(cluster, 2, "message.max.bytes"), (DescribedConfig{"30000", DescribedConfig::kDynamicBroker}));
  EXPECT_NE(cluster.broker(1).output().find("Ignoring log.cleaner.threads, which is stored in znode /config/brokers/<default>"), std::string::npos)
      << cluster.broker(1).last_lines();

  KafkaAdmin(cluster.bootstrap()).create_topic_and_wait("t", 1, 2);
  await_leaders(cluster, 1);
  EXPECT_EQ(produce(cluster, 100), RdKafka::ERR_NO_ERROR);
  EXPECT_EQ(produce(cluster, 50'000), RdKafka::ERR_MSG_SIZE_TOO_LARGE);

  EXPECT_EQ(cluster.stop_broker(2), 0);
  const auto is_alone = [&] {
    const auto state = znodes.partition_state("t", 0);
    return state && state->leader == BrokerId(1) && state->isr.size() == 1;
  };
  ASSERT_TRUE(eventually(60'000, is_alone));
  EXPECT_EQ(produce(cluster, 100), RdKafka::ERR_NOT_ENOUGH_REPLICAS) << "min.insync.replicas=2 is stored: one replica must not acknowledge alone";

  // The setting goes while the broker runs.
  znodes.change_config("brokers/<default>", {{"message.max.bytes", "20000"}});
  EXPECT_TRUE(eventually(60'000, [&] { return produce(cluster, 100) == RdKafka::ERR_NO_ERROR; })) << cluster.broker(1).last_lines();
  EXPECT_EQ(describe_config(cluster, 1, "min.insync.replicas").value, "1");
  EXPECT_NE(cluster.broker(1).output().find(R"(min.insync.replicas from "2" to (unset))"), std::string::npos);
  EXPECT_EQ(produce(cluster, 50'000), RdKafka::ERR_MSG_SIZE_TOO_LARGE);
}

// Produces with acks=all and min.insync.replicas=2: a partition that nobody fetches would be noticed.
TEST(SettingsTest, TheNumberOfReplicaFetchersChangesWhileRecordsAreCopied) {
  constexpr int kPartitions = 64;
  LocalCluster cluster({.brokers = 2, .keys = {{"min.insync.replicas", "2"}}});
  ClusterZnodes znodes(cluster.zookeeper_connect());
  KafkaAdmin(cluster.bootstrap()).create_topic_and_wait("t", kPartitions, 2);
  await_leaders(cluster, kPartitions);
  KafkaProducer producer(cluster.bootstrap(), {{"acks", "all"}, {"message.send.max.retries", "0"}});
  const auto copies = [&] {
    for (int i = 0; i < 20 * kPartitions; ++i) producer.send("t", i % kPartitions, "x");
    for (const auto& delivery : producer.flush())
      if (delivery.error != RdKafka::ERR_NO_ERROR) return false;
    return true;
  };
  const auto connections = [&] { return cluster.metric(1, "kafka_server_socket_server_metrics_Value{name=\"connection_count\"}").value_or(0); };
  ASSERT_TRUE(copies());
  // Broker 2 also keeps a connection open to copy the dashboard's samples.
  ASSERT_TRUE(eventually(30'000, [&] {
    return cluster.metric(1, "kafka_network_RequestMetrics_Count{name=\"RequestsPerSec\",request=\"DescribeCluster\"}") > 0;
  }));
  const double before = connections();
  // Broker 2 may open one more connection at any time, to tell the controller of a changed in-sync set. That cannot be taken for a fetcher, because
  // the numbers of fetchers differ by at least two.
  for (const int fetchers : {4, 1, 3}) {
    znodes.change_config("brokers/<default>", {{"num.replica.fetchers", std::to_string(fetchers)}});
    const auto has_connections = [&] {
      if (!copies()) return false;
      const double others = connections() - before - (fetchers - 1);
      return others == 0 || others == 1;
    };
    EXPECT_TRUE(eventually(30'000, has_connections)) << fetchers << " fetchers: " << connections() << " connections, at first " << before;
  }
  EXPECT_TRUE(copies());
}

// Of a transaction that no coordinator knows.
ErrorCode produce_unknown_transaction(const LocalCluster& cluster) {
  BatchFields fields;
  fields.producer_id = ProducerId(4711);
  fields.producer_epoch = ProducerEpoch(0);
  fields.base_sequence = 0;
  fields.is_transactional = true;
  BatchBuilder builder(fields);
  builder.add(1, std::nullopt, bytes_of("value"));
  const std::vector<uint8_t> records = builder.build();
  std::vector<ProduceRequest::TopicProduceData::PartitionProduceData> partitions(1);
  partitions[0].records.bytes = Bytes(records);
  const std::vector<ProduceRequest::TopicProduceData> topics{{"t", partitions}};
  ProduceRequest request;
  request.transactional_id = "unknown";
  request.acks = -1;
  request.timeout_ms = 10'000;
  request.topic_data = topics;
  BlockingClient client({.servers = *parse_servers(cluster.address(1))}, [](const std::string&) {});
  const Result<BlockingConnection*> connection = client.any_broker();
  if (!connection) return connection.code();
  const auto answer = (*connection)->call<ProduceResponse>(request, Duration::seconds(30));
  return answer ? answer->message.responses[0].partition_responses[0].error_code : answer.code();
}

TEST(SettingsTest, VerificationOfTransactionsIsSwitchedWhileTheBrokerRuns) {
  LocalCluster cluster({.brokers = 1});
  ClusterZnodes znodes(cluster.zookeeper_connect());
  KafkaAdmin(cluster.bootstrap()).create_topic_and_wait("t", 1, 1);
  EXPECT_NE(produce_unknown_transaction(cluster), ErrorCode::NONE);
  znodes.change_config("brokers/<default>", {{"transaction.partition.verification.enable", "false"}});
  EXPECT_TRUE(eventually(30'000, [&] { return produce_unknown_transaction(cluster) == ErrorCode::NONE; })) << cluster.broker(1).last_lines();
}

TEST(SettingsTest, SighupReadsThePropertiesFileAgain) {
  LocalCluster cluster({.brokers = 1});
  const std::string path = cluster.directory() + "/broker-1/server.properties";
  ASSERT_TRUE(std::filesystem::exists(path)) << path;
  std::ofstream(path, std::ios::app) << "log.retention.ms=12345\n";
  ASSERT_EQ(kill(cluster.broker(1).pid(), SIGHUP), 0);
  EXPECT_TRUE(eventually(60'000, [&] { return describe_config(cluster, 1, "log.retention.ms").value == "12345"; })) << cluster.broker(1).last_lines();
  EXPECT_NE(cluster.broker(1).output().find(R"(to "12345". It was changed in server.properties)"), std::string::npos);
  EXPECT_TRUE(cluster.is_ready(1)) << "the signal does not end the broker";
}

TEST(SettingsTest, SighupResolvesTheValuesOfConfigProvidersAgain) {
  const ConfigFiles files;
  files.write("retention", "11111\n");
  LocalCluster cluster({.brokers = 1,
                        .keys = {{"config.providers", "dir"},
                                 {"config.providers.dir.class", "org.apache.kafka.common.config.provider.DirectoryConfigProvider"},
                                 {"log.retention.ms", files.expanded("${dir:@:retention}")}}});
  EXPECT_EQ(describe_config(cluster, 1, "log.retention.ms").value, "11111");
  files.write("retention", "22222\n");
  ASSERT_EQ(kill(cluster.broker(1).pid(), SIGHUP), 0);
  EXPECT_TRUE(eventually(60'000, [&] { return describe_config(cluster, 1, "log.retention.ms").value == "22222"; })) << cluster.broker(1).last_lines();
}

// Status and output of a script of the tree.
std::pair<int, std::string> run(const std::string& directory, const std::vector<std::string>& command) {
  static int runs = 0;
  Child child;
  child.start(command, directory + "/script-" + std::to_string(++runs));
  const int status = child.wait(30'000);
  return {status, child.output()};
}

TEST(SettingsTest, ScriptsReadPropertiesFilesAsEditorsSaveThem) {
  const LocalCluster no_servers({.brokers = 0, .zookeepers = 0});
  const std::string directory = no_servers.directory(), file = directory + "/edited.properties";
  const auto write = [&](std::string_view text) { std::ofstream(file, std::ios::binary) << text; };
  using namespace std::string_view_literals;

  write(
      "\xef\xbb\xbf"
      "clientPort = 2181 \r\n! clientPort=1\\\r\ndataDir: /a,\\\r\n  /b\r\nlast=x=y"sv);
  const auto value = [&](const std::string& key) {
    return run(directory, {"/bin/bash", "-c", ". scripts/locate.sh; property \"$0\" \"$1\"", file, key}).second;
  };
  EXPECT_EQ(value("clientPort"), "2181\n");
  EXPECT_EQ(value("dataDir"), "/a,/b\n");
  EXPECT_EQ(value("last"), "x=y\n");

  // ZooKeeper itself would start without its first key, or without any.
  auto [status, said] = run(directory, {"scripts/zookeeper-server-start.sh", file});
  EXPECT_EQ(status, 1);
  EXPECT_NE(said.find("begins with a byte order mark"), std::string::npos) << said;
  write(
      "\xff\xfe"
      "a\0=\0001\0"sv);
  std::tie(status, said) = run(directory, {"scripts/zookeeper-server-start.sh", file});
  EXPECT_EQ(status, 1);
  EXPECT_NE(said.find("is in UTF-16, which ZooKeeper cannot read: save it as UTF-8"), std::string::npos) << said;
}

}  // namespace
}  // namespace quokka
