// Writes to one of a broker's two log directories block, while clients use both.
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <future>

#include "integration-tests/clients/kafka_client.h"
#include "integration-tests/cluster/local_cluster.h"
#include "integration-tests/faults/hanging_writes.h"
#include "protocol/client/blocking_client.h"
#include "protocol/messages/alter_replica_log_dirs.h"

namespace quokka::hanging_disk_test {
namespace {

class HangingDiskTest : public testing::Test {
 protected:
  explicit HangingDiskTest(ClusterOptions wanted = options())
      : brokers_(wanted.brokers), cluster_(std::move(wanted)) {}

  void SetUp() override {
    cluster_.start_broker(1, {{"log.dirs", sound_ + "," + sick_}}, writes_.variables());
    for (int id = 2; id <= brokers_; ++id) cluster_.start_broker(id);
    for (int id = 1; id <= brokers_; ++id) cluster_.wait_until_ready(id);
    // Broker 1 leads one partition of each topic, and follows the others.
    for (const char* topic : {"stuck", "free"})
      KafkaAdmin(cluster_.bootstrap()).create_topic_and_wait(topic, brokers_, brokers_);
    move("stuck", sick_);
    move("free", sound_);
  }
  void TearDown() override { writes_.end(); }

  static ClusterOptions options() {
    ClusterOptions options;
    options.brokers = 2;
    options.start_brokers = false;
    options.keys = {{"replica.lag.time.max.ms", "600000"},
                    {"offsets.topic.replication.factor", "1"},
                    {"offsets.topic.num.partitions", "2"},
                    {"group.initial.rebalance.delay.ms", "0"}};
    return options;
  }
  void move(const std::string& topic, const std::string& directory) {
    using Directory = AlterReplicaLogDirsRequest::AlterReplicaLogDir;
    std::vector<PartitionIndex> partitions;
    for (int32_t index = 0; index < brokers_; ++index) partitions.emplace_back(index);
    const std::vector<Directory::AlterReplicaLogDirTopic> topics{{topic, partitions}};
    const std::vector<Directory> directories{{directory, topics}};
    AlterReplicaLogDirsRequest request;
    request.dirs = directories;
    BlockingClient client({.servers = *parse_servers(cluster_.address(1))},
                          [](const std::string&) {});
    const Result<BlockingConnection*> connection = client.any_broker();
    ASSERT_TRUE(connection.ok());
    ASSERT_TRUE((*connection)->call<AlterReplicaLogDirsResponse>(request, Duration::seconds(60)));
    const std::string other = directory == sick_ ? sound_ : sick_;
    ASSERT_TRUE(eventually(client_timeout_ms, [&] { return logs_in(other, topic) == 0; }));
  }
  int logs_in(const std::string& directory, const std::string& topic) const {
    const std::string prefix = directory + "/" + topic + "-";
    int logs = 0;
    for (int index = 0; index < brokers_; ++index)
      if (std::filesystem::exists(prefix + std::to_string(index))) ++logs;
    return logs;
  }
  // Several connections, so that each event loop of the broker serves one.
  void expect_the_other_disk_to_work() {
    for (int i = 0; i < 4; ++i) {
      KafkaProducer producer(cluster_.bootstrap(), {{"acks", "all"}});
      for (const int32_t partition : {0, 1}) producer.send("free", partition, "record");
      producer.flush_all_delivered();
      free_records_ += 2;
    }
    EXPECT_EQ(records_of(cluster_.bootstrap(), "free", 2).size(), free_records_);
    EXPECT_TRUE(cluster_.is_ready(1));
    EXPECT_NE(cluster_.page(1, "/metrics").find("LogEndOffset"), std::string::npos);
  }

  const int brokers_;
  LocalCluster cluster_;
  const std::string sound_ = cluster_.directory() + "/sound",
                    sick_ = cluster_.directory() + "/sick";
  const HangingWrites writes_{cluster_.directory()};
  size_t free_records_ = 0;
};

TEST_F(HangingDiskTest, LeadersFollowersAndCoordinatorsDelayOnlyThoseWhoNeedTheDisk) {
  KafkaProducer stuck(cluster_.bootstrap(), {{"acks", "all"}, {"enable.idempotence", "true"}});
  for (const int32_t partition : {0, 1}) stuck.send("stuck", partition, "before");
  stuck.flush_all_delivered();
  for (const int32_t partition : {0, 1}) {
    writes_.begin("/sick/stuck-" + std::to_string(partition));
    stuck.send("stuck", partition, "meanwhile");
    ASSERT_TRUE(eventually(client_timeout_ms, [&] { return writes_.has_blocked(); }));
    expect_the_other_disk_to_work();
    // On a slow machine the partition has failed over by now, and has committed one more record.
    EXPECT_GE(records_of(cluster_.bootstrap(), "stuck", 2).size(), 2U + (partition == 0 ? 0 : 1));
    writes_.end();
    stuck.flush_all_delivered();
  }

  // The groups "a" and "b" belong to different partitions of the offsets topic, which has one
  // replica. So broker 1 coordinates one of them, and may have that partition on either disk.
  const auto consume_in_group = [this](const std::string& group) {
    return kcat("-b " + cluster_.bootstrap() + " -G " + group + " -o beginning -e -q stuck");
  };
  (void)consume_in_group("first");
  writes_.begin("/__consumer_offsets-");
  const std::array groups{std::async(std::launch::async, consume_in_group, "a"),
                          std::async(std::launch::async, consume_in_group, "b")};
  EXPECT_TRUE(eventually(client_timeout_ms, [&] { return writes_.has_blocked(); }));
  // An exception would wait for the consumers, which cannot end while the writes are blocked.
  EXPECT_NO_THROW(expect_the_other_disk_to_work());
  writes_.end();
}

// Neither the session timeout nor replica.lag.time.max.ms can end an outage within these tests.
class HangingDiskFailoverTest : public HangingDiskTest {
 protected:
  HangingDiskFailoverTest() : HangingDiskTest(failover_options()) {}

  static ClusterOptions failover_options() {
    ClusterOptions three = options();
    three.brokers = 3;
    three.session_timeout_ms = 60'000;
    three.keys["quokka.failover.silence.ms"] = "1500";
    three.keys["min.insync.replicas"] = "2";
    three.keys["offsets.topic.replication.factor"] = "3";
    three.keys["offsets.topic.num.partitions"] = "3";
    return three;
  }

  // The numbers of partitions that broker 1 leads, and in whose ISR it is.
  using Share = std::pair<int, int>;
  Share share_of(const std::string& topic) {
    Share share;
    const auto metadata = admin_->metadata();
    for (const auto* each : *metadata->topics()) {
      if (each->topic() != topic) continue;
      for (const auto* partition : *each->partitions()) {
        if (partition->leader() == 1) ++share.first;
        if (std::ranges::contains(*partition->isrs(), 1)) ++share.second;
      }
    }
    return share;
  }
  bool reaches(const std::string& topic, Share wanted) {
    return eventually_slowly(client_timeout_ms, [&] { return share_of(topic) == wanted; });
  }
  bool is_hung(const std::string& directory) const {
    const std::string series = R"(name="LogDirectoryHung",logDirectory=")" + directory + "\"} 1";
    return cluster_.page(1, "/metrics").contains(series);
  }
  static void send_to_all(KafkaProducer& producer, const std::string& topic,
                          const std::string& value) {
    for (const int32_t partition : {0, 1, 2}) producer.send(topic, partition, value);
    producer.flush_all_delivered();
  }
  void SetUp() override {
    HangingDiskTest::SetUp();
    admin_.emplace(cluster_.bootstrap());
  }

  std::optional<KafkaAdmin> admin_;
};

TEST_F(HangingDiskFailoverTest, OnlyTheReplicasOfThatDiskFailOverAndTheyReturnWithIt) {
  KafkaProducer producer(cluster_.bootstrap(), {{"acks", "all"}, {"enable.idempotence", "true"}});
  send_to_all(producer, "stuck", "before");
  writes_.begin("/sick/");
  send_to_all(producer, "stuck", "blocked");
  EXPECT_TRUE(reaches("stuck", {0, 0}));
  EXPECT_EQ(share_of("free"), Share(1, 3));
  EXPECT_TRUE(is_hung(sick_));
  EXPECT_FALSE(is_hung(sound_));
  send_to_all(producer, "stuck", "moved");
  send_to_all(producer, "free", "record");

  // Broker 1 still applies control requests, and keeps new logs away from that disk.
  admin_->create_topic_and_wait("later", 3, 3);
  send_to_all(producer, "later", "record");
  EXPECT_EQ(logs_in(sound_, "later"), 3);

  writes_.end();
  EXPECT_TRUE(eventually_slowly(client_timeout_ms, [&] { return share_of("stuck").second == 3; }));
  EXPECT_FALSE(is_hung(sick_));
  send_to_all(producer, "stuck", "after");
  std::map<int32_t, std::vector<std::string>> values;
  for (const KafkaRecord& record : records_of(cluster_.bootstrap(), "stuck", 3))
    values[record.partition].push_back(record.value.value_or(""));
  for (const int32_t partition : {0, 1, 2})
    EXPECT_EQ(values[partition], (std::vector<std::string>{"before", "blocked", "moved", "after"}));
}

TEST_F(HangingDiskFailoverTest, ATopicDeletionEndsWhenTheDiskRespondsAgain) {
  KafkaProducer producer(cluster_.bootstrap(), {{"acks", "all"}});
  writes_.begin("/sick/");
  send_to_all(producer, "stuck", "blocked");
  // The request may time out, because the deletion cannot end yet.
  const auto deletion = std::async(std::launch::async, [this] {
    return KafkaAdmin(cluster_.bootstrap()).delete_topic("stuck");
  });
  EXPECT_TRUE(eventually(client_timeout_ms,
                         [&] { return logs_in(cluster_.data_directory(2), "stuck") == 0; }));
  admin_->create_topic_and_wait("later", 3, 3);
  send_to_all(producer, "later", "record");
  EXPECT_EQ(logs_in(sick_, "stuck"), 3);

  writes_.end();
  deletion.wait();
  EXPECT_TRUE(eventually_slowly(client_timeout_ms, [&] {
    return admin_->create_topic("stuck", 1, 1) == RdKafka::ERR_NO_ERROR;
  }));
}

// The three groups belong to different partitions of the offsets topic, so broker 1 coordinates
// one.
TEST_F(HangingDiskFailoverTest, GroupsFindTheirNewCoordinatorWhileTheWriteIsStillBlocked) {
  KafkaProducer producer(cluster_.bootstrap(), {{"acks", "all"}});
  send_to_all(producer, "free", "record");
  const auto consume_in_group = [this](const std::string& group) {
    return kcat("-b " + cluster_.bootstrap() + " -G " + group + " -o beginning -e -q free");
  };
  (void)consume_in_group("first");
  ASSERT_TRUE(reaches("__consumer_offsets", {1, 3}));
  writes_.begin("/__consumer_offsets-");
  std::array groups{std::async(std::launch::async, consume_in_group, "a"),
                    std::async(std::launch::async, consume_in_group, "b"),
                    std::async(std::launch::async, consume_in_group, "c")};
  for (auto& group : groups) EXPECT_NE(group.get().find("record"), std::string::npos);
  EXPECT_TRUE(writes_.has_blocked());
  EXPECT_TRUE(reaches("__consumer_offsets", {0, 0}));
}

}  // namespace
}  // namespace quokka::hanging_disk_test
