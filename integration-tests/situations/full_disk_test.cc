// Clients and operators while the disks of brokers are full.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <string>
#include <vector>

#include "integration-tests/clients/cluster_znodes.h"
#include "integration-tests/clients/group_member.h"
#include "integration-tests/clients/transactional_client.h"
#include "integration-tests/cluster/local_cluster.h"
#include "integration-tests/faults/disk.h"
#include "integration-tests/faults/shell.h"

namespace quokka {
namespace {

class FullDiskTest : public ::testing::Test {
 protected:
  void tool(std::vector<std::string> words) {
    words.insert(words.begin(), built_programs_directory() + "/quokka-tools");
    words.insert(words.end(), {"--bootstrap-server", cluster_->bootstrap()});
    Child child;
    child.start(words, cluster_->directory() + "/tool.log");
    ASSERT_EQ(child.wait(client_timeout_ms), 0) << child.output();
  }
  // Puts the free space into the first half of the broker's reserve.
  void raise_reserve(int broker) {
    const uint64_t free = std::filesystem::space(cluster_->data_directory(broker)).available;
    tool({"kafka-configs", "--alter", "--broker", std::to_string(broker), "--add-config",
          "quokka.log.dir.reserve.bytes=" + std::to_string(free * 3 / 2)});
    ASSERT_TRUE(eventually_slowly(client_timeout_ms, [&] {
      return cluster_->page(broker, "/api/problems").contains("disk-full") &&
             cluster_->broker(broker).output().contains("Rejecting records");
    })) << cluster_->explanation();
  }
  // Returns the number of records that were acknowledged.
  size_t produce(int count, int timeout_ms = client_timeout_ms - 5000) {
    KafkaProducer producer(cluster_->bootstrap(),
                           {{"enable.idempotence", "true"},
                            {"batch.num.messages", "10"},
                            {"message.timeout.ms", std::to_string(timeout_ms)}});
    for (int i = 0; i < count; ++i) producer.send("t", 0, std::string(10'000, 'x'));
    return static_cast<size_t>(
        std::ranges::count(producer.flush(), RdKafka::ERR_NO_ERROR, &Delivery::error));
  }
  bool explains(const std::string& words) {
    return eventually_slowly(client_timeout_ms,
                             [&] { return cluster_->explanation().contains(words); });
  }

  std::optional<SmallDisk> disk_;
  std::optional<LocalCluster> cluster_;
};

TEST_F(FullDiskTest, LeadersMoveAndThenOnlyProducersWait) {
  cluster_.emplace(ClusterOptions{.keys = {{"offsets.topic.num.partitions", "1"},
                                           {"transaction.state.log.num.partitions", "1"},
                                           {"replica.lag.time.max.ms", "600000"}}});
  ClusterZnodes znodes(cluster_->zookeeper_connect());
  tool({"kafka-topics", "--create", "--topic", "t", "--replica-assignment", "1:2:3", "--config",
        "min.insync.replicas=2"});
  ASSERT_EQ(produce(1), 1u);

  ASSERT_NO_FATAL_FAILURE(raise_reserve(1));
  // The new leader removes the follower only while it lacks a record, and it may hear of the full
  // disk after the first records have been copied.
  ASSERT_TRUE(eventually(client_timeout_ms, [&] {
    EXPECT_EQ(produce(10), 10u);
    return !znodes.all_in_sync("t");
  }));
  EXPECT_THAT(znodes.partition_state("t", 0)->isr,
              ::testing::UnorderedElementsAre(BrokerId(2), BrokerId(3)));
  EXPECT_TRUE(explains("on broker 1 is full, so replication to it is paused"));

  TransactionalClient writer(cluster_->bootstrap(), "writer");
  writer.begin();
  writer.send("t", 0, "committed on full disks");
  writer.flush();
  ASSERT_NO_FATAL_FAILURE(raise_reserve(3));
  ASSERT_NO_FATAL_FAILURE(raise_reserve(2));
  EXPECT_EQ(produce(1, 2000), 0u);
  writer.commit();
  GroupMember reader(cluster_->bootstrap(), "readers", "t",
                     {{"isolation.level", "read_committed"}});
  EXPECT_TRUE(eventually(client_timeout_ms, [&] { return reader.committed()[0] >= 12; }));
  EXPECT_EQ(KafkaAdmin(cluster_->bootstrap()).delete_records("t", 0, 5), 5);

  for (const int broker : cluster_->broker_ids())
    tool({"kafka-configs", "--alter", "--broker", std::to_string(broker), "--delete-config",
          "quokka.log.dir.reserve.bytes"});
  EXPECT_EQ(produce(1), 1u);
  EXPECT_TRUE(eventually(client_timeout_ms, [&] { return znodes.all_in_sync("t"); }));
}

TEST_F(FullDiskTest, ABrokerStartsWithoutAFreeByteOrInodeAndAppliesALowerRetention) {
  if (const std::string why = SmallDisk::missing(); !why.empty()) GTEST_SKIP() << why;
  disk_.emplace("full", 32);
  cluster_.emplace(ClusterOptions{.brokers = 1,
                                  .keys = {{"log.segment.bytes", "2000000"}},
                                  .data_directories = {{1, disk_->path() + "/data"}}});
  KafkaAdmin(cluster_->bootstrap()).create_topic_and_wait("t", 1, 1);
  ASSERT_EQ(produce(1500), 1500u);
  ASSERT_EQ(cluster_->stop_broker(1), 0);
  shell("cd " + disk_->path() + " && touch filler filler2 && rm data/.kafka_cleanshutdown && " +
        "seq 20000 | xargs touch 2> /dev/null");
  disk_->fill();

  cluster_->start_all_brokers();
  EXPECT_EQ(records_of(cluster_->bootstrap(), "t").size(), 1500u);
  EXPECT_TRUE(explains("The largest topics are t (14 MiB)")) << cluster_->explanation();
  tool({"kafka-configs", "--alter", "--topic", "t", "--add-config", "retention.bytes=2000000"});
  EXPECT_TRUE(eventually_slowly(client_timeout_ms, [&] {
    return std::filesystem::space(disk_->path()).available > 8'000'000;
  }));
  shell("cd " + disk_->path() + " && seq 2000 | xargs rm");
  EXPECT_EQ(produce(10), 10u) << cluster_->explanation();
  EXPECT_EQ(cluster_->stop_broker(1), 0);
}

}  // namespace
}  // namespace quokka
