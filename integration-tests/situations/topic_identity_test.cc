// Topics whose znodes people and old tools have touched: no record is hidden, and a topic that is created again works and is empty.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <regex>

#include "integration-tests/clients/cluster_znodes.h"
#include "integration-tests/clients/kafka_client.h"
#include "integration-tests/cluster/local_cluster.h"

namespace quokka {
namespace {

constexpr int kRecords = 50;

class TopicIdentityTest : public testing::Test {
 protected:
  void start(int brokers) {
    cluster_ = std::make_unique<LocalCluster>(ClusterOptions{.brokers = brokers});
    znodes_ = std::make_unique<ClusterZnodes>(cluster_->zookeeper_connect());
    KafkaAdmin(cluster_->bootstrap()).create_topic_and_wait("orders", 1, brokers);
    produce("old");
  }
  void produce(const std::string& word) {
    KafkaProducer producer(cluster_->bootstrap());
    for (int i = 0; i < kRecords; ++i) producer.send("orders", 0, word + " " + std::to_string(i));
    producer.flush_all_delivered();
  }
  // Values of a topic's first partition, each asked for by a client that knows nothing yet.
  std::vector<std::string> values(const std::string& topic = "orders") {
    std::vector<std::string> found;
    for (const KafkaRecord& record : records_of(cluster_->bootstrap(), topic)) found.push_back(record.value.value_or(""));
    return found;
  }
  static std::vector<std::string> expected(const std::string& word) {
    std::vector<std::string> all;
    for (int i = 0; i < kRecords; ++i) all.push_back(word + " " + std::to_string(i));
    return all;
  }
  TopicId topic_id() { return znodes::parse_topic("orders", znodes_->text("/brokers/topics/orders").value_or(""))->id; }
  std::vector<std::string> strays(int broker) {
    std::vector<std::string> found;
    for (const auto& entry : std::filesystem::directory_iterator(cluster_->data_directory(broker)))
      if (entry.path().filename().string().ends_with("-stray")) found.push_back(entry.path().string());
    return found;
  }
  // As deleteall of ZooKeeper's shell does it.
  void delete_all(const std::string& path) {
    for (const std::string& child : znodes_->children(path)) delete_all(path + "/" + child);
    znodes_->remove(path);
  }
  void restart(int broker) {
    cluster_->start_broker(broker);
    cluster_->wait_until_ready(broker);
  }

  std::unique_ptr<LocalCluster> cluster_;
  std::unique_ptr<ClusterZnodes> znodes_;
};

TEST_F(TopicIdentityTest, ATopicKeepsItsIdAndRecordsWhenAnOldToolWritesItsZnode) {
  start(1);
  const TopicId id = topic_id();
  const std::string old_tool = R"({"version":1,"partitions":{"0":[1],"1":[1]}})";
  znodes_->write("/brokers/topics/orders", old_tool);
  EXPECT_TRUE(eventually(30'000, [&] { return topic_id() == id; })) << "the controller knows it";
  // And while nobody is there who could know it but the log.
  cluster_->stop_broker(1);
  znodes_->write("/brokers/topics/orders", old_tool);
  restart(1);
  EXPECT_EQ(values(), expected("old"));
  EXPECT_EQ(topic_id(), id);
  EXPECT_TRUE(strays(1).empty());
}

TEST_F(TopicIdentityTest, ReplicasKeepTheirLogsWhenTheirTopicHasGotAnotherId) {
  start(2);
  for (int broker : {1, 2}) cluster_->stop_broker(broker);
  // A controller of Kafka that finds a topic without id makes up a new one.
  znodes_->write("/brokers/topics/orders",
                 R"({"version":3,"partitions":{"0":[1,2]},"topic_id":"AAAAAAAAQACAAAAAAAAAAQ","adding_replicas":{},"removing_replicas":{}})");
  for (int broker : {1, 2}) restart(broker);
  EXPECT_TRUE(eventually(60'000, [&] { return znodes_->partition_state("orders", 0)->isr.size() == 2; }));
  EXPECT_EQ(values(), expected("old"));
  produce("new");
  for (int broker : {1, 2}) EXPECT_TRUE(strays(broker).empty()) << "broker " << broker;
}

TEST_F(TopicIdentityTest, ATopicRemovedInZookeeperAndCreatedAgainWorksAtOnce) {
  start(2);
  delete_all("/brokers/topics/orders");
  for (const int id : cluster_->broker_ids())
    EXPECT_TRUE(eventually(30'000, [&] { return cluster_->page(id, "/api/cluster").find(R"("topics":0,)") != std::string::npos; })) << id;
  KafkaAdmin(cluster_->bootstrap()).create_topic_and_wait("orders", 1, 2);
  produce("new");
  EXPECT_EQ(values(), expected("new"));
}

TEST_F(TopicIdentityTest, TheLogOfADeletedTopicIsSetAsideAndCanBeRead) {
  start(1);
  cluster_->stop_broker(1);
  delete_all("/brokers/topics/orders");
  znodes_->write("/brokers/topics/orders",
                 R"({"version":3,"partitions":{"0":[1]},"topic_id":"AAAAAAAAQACAAAAAAAAAAQ","adding_replicas":{},"removing_replicas":{}})");
  restart(1);
  produce("new");
  EXPECT_EQ(values(), expected("new"));

  // The directory that the broker names is a complete log.
  std::smatch said;
  const std::string log = cluster_->broker(1).output();
  ASSERT_TRUE(std::regex_search(log, said, std::regex("orders-0 was set aside as (\\S+-stray): the topic was deleted"))) << log;
  const std::string aside = said[1];
  EXPECT_EQ(strays(1), std::vector{aside});
  KafkaAdmin(cluster_->bootstrap()).create_topic_and_wait("rescued", 1, 1);
  cluster_->stop_broker(1);
  const std::string place = cluster_->data_directory(1) + "/rescued-0";
  std::filesystem::remove_all(place);
  std::filesystem::rename(aside, place);
  std::filesystem::remove(place + "/partition.metadata");
  restart(1);
  EXPECT_EQ(values("rescued"), expected("old"));
  EXPECT_EQ(values(), expected("new"));
}

}  // namespace
}  // namespace quokka
