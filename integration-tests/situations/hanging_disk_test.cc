// Writes to one of a broker's two log directories block, while clients use both.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <future>

#include "integration-tests/clients/kafka_client.h"
#include "integration-tests/cluster/local_cluster.h"
#include "integration-tests/faults/preload_path.h"
#include "protocol/client/blocking_client.h"
#include "protocol/messages/alter_replica_log_dirs.h"

namespace quokka::hanging_disk_test {
namespace {

class HangingDiskTest : public testing::Test {
 protected:
  void SetUp() override {
    cluster_.start_broker(
        1, {{"log.dirs", sound_ + "," + sick_}},
        {{"LD_PRELOAD", preload_path("hanging_writes")}, {"HANGING_WRITES", flag_}});
    cluster_.start_broker(2);
    for (const int id : {1, 2}) cluster_.wait_until_ready(id);
    // Broker 1 leads one partition of each topic, and follows the other.
    for (const char* topic : {"stuck", "free"})
      KafkaAdmin(cluster_.bootstrap()).create_topic_and_wait(topic, 2, 2);
    move("stuck", sick_);
    move("free", sound_);
  }
  void TearDown() override { std::filesystem::remove(flag_); }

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
    const std::vector<PartitionIndex> partitions{PartitionIndex(0), PartitionIndex(1)};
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
    ASSERT_TRUE(eventually(client_timeout_ms, [&] {
      return !std::filesystem::exists(other + "/" + topic + "-0") &&
             !std::filesystem::exists(other + "/" + topic + "-1");
    }));
  }
  void hang_writes_to(const std::string& part) {
    std::filesystem::remove(flag_ + ".blocked");
    std::ofstream(flag_) << part;
  }
  bool has_blocked() const { return std::filesystem::exists(flag_ + ".blocked"); }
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

  LocalCluster cluster_{options()};
  const std::string sound_ = cluster_.directory() + "/sound",
                    sick_ = cluster_.directory() + "/sick";
  const std::string flag_ = cluster_.directory() + "/hang";
  size_t free_records_ = 0;
};

TEST_F(HangingDiskTest, LeadersFollowersAndCoordinatorsDelayOnlyThoseWhoNeedTheDisk) {
  KafkaProducer stuck(cluster_.bootstrap(), {{"acks", "all"}, {"enable.idempotence", "true"}});
  for (const int32_t partition : {0, 1}) stuck.send("stuck", partition, "before");
  stuck.flush_all_delivered();
  for (const int32_t partition : {0, 1}) {
    hang_writes_to("/sick/stuck-" + std::to_string(partition));
    stuck.send("stuck", partition, "meanwhile");
    ASSERT_TRUE(eventually(client_timeout_ms, [&] { return has_blocked(); }));
    expect_the_other_disk_to_work();
    EXPECT_EQ(records_of(cluster_.bootstrap(), "stuck", 2).size(), 2U + (partition == 0 ? 0 : 1));
    std::filesystem::remove(flag_);
    stuck.flush_all_delivered();
  }

  // The groups "a" and "b" belong to different partitions of the offsets topic, which has one
  // replica. So broker 1 coordinates one of them, and may have that partition on either disk.
  const auto consume_in_group = [this](const std::string& group) {
    return kcat("-b " + cluster_.bootstrap() + " -G " + group + " -o beginning -e -q stuck");
  };
  (void)consume_in_group("first");
  hang_writes_to("/__consumer_offsets-");
  const std::array groups{std::async(std::launch::async, consume_in_group, "a"),
                          std::async(std::launch::async, consume_in_group, "b")};
  EXPECT_TRUE(eventually(client_timeout_ms, [&] { return has_blocked(); }));
  expect_the_other_disk_to_work();
  std::filesystem::remove(flag_);
}

}  // namespace
}  // namespace quokka::hanging_disk_test
