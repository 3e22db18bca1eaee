// ZooKeeper lost its data, and a backup was restored that is older than the partitions' last elections.
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "integration-tests/clients/cluster_znodes.h"
#include "integration-tests/clients/kafka_client.h"
#include "integration-tests/cluster/local_cluster.h"

namespace quokka {
namespace {

class RestoredZookeeperTest : public testing::Test {
 protected:
  RestoredZookeeperTest() : cluster_({.brokers = 3, .keys = {{"min.insync.replicas", "2"}}, .has_own_zookeeper = true}) { look_anew(); }

  void produce(int count) {
    KafkaProducer producer(cluster_.bootstrap(), {{"acks", "all"}, {"allow.auto.create.topics", "false"}});
    for (int i = 0; i < count; ++i) producer.send("orders", 0, "record");
    producer.flush_all_delivered();
  }
  std::optional<znodes::PartitionState> state() { return znodes_->partition_state("orders", 0); }
  bool is_led_by_another_than(int id) {
    const auto found = state();
    return found && found->leader.value > 0 && found->leader != BrokerId(id);
  }
  bool all_in_sync() {
    const auto found = state();
    return found && found->isr.size() == 3;
  }
  // A server refuses sessions that have seen more than it knows.
  void look_anew() { znodes_ = std::make_unique<ClusterZnodes>(cluster_.zookeeper_connect()); }
  void start_zookeeper() {
    cluster_.start_zookeeper(1);
    cluster_.wait_for_zookeeper(1);
  }
  void back_up() {
    cluster_.zookeeper(1).kill();
    std::filesystem::copy(data(), backup(), std::filesystem::copy_options::recursive);
    start_zookeeper();
  }
  void restore() {
    cluster_.zookeeper(1).kill();
    std::filesystem::remove_all(data());
    std::filesystem::copy(backup(), data(), std::filesystem::copy_options::recursive);
    start_zookeeper();
    look_anew();
  }
  // A broker that stopped before it had reconnected to ZooKeeper could not notice the restore.
  void await_new_stamp(int id) {
    const auto stamp = [&] { return znodes_->text("/cluster/quokka_stamps/" + std::to_string(id)); };
    const auto before = stamp();
    znodes_->write("/brokers/topics/other", R"({"version":1,"partitions":{"0":[1,2,3]}})");
    ASSERT_TRUE(eventually(client_timeout_ms, [&] { return stamp() != before; }));
  }

  // Twenty records that the leader of the backup has not got, although that says that it is in sync.
  void write_past_the_backup(bool stops_cleanly = false) {
    KafkaAdmin(cluster_.bootstrap()).create_topic_and_wait("orders", 1, 3);
    produce(20);
    back_up();
    preferred_ = state()->leader.value;
    if (stops_cleanly) await_new_stamp(preferred_);
    if (stops_cleanly)
      cluster_.stop_broker(preferred_);
    else
      cluster_.kill_broker(preferred_);
    ASSERT_TRUE(eventually(client_timeout_ms, [&] { return is_led_by_another_than(preferred_); }));
    produce(20);
    // Brokers have seen more transactions than a restored server will have for long.
    for (int i = 0; i < 500; ++i) znodes_->write("/later", std::to_string(i));
  }
  void expect_everything_works() {
    EXPECT_TRUE(eventually(client_timeout_ms, [&] { return all_in_sync(); })) << cluster_.broker(preferred_).output();
    EXPECT_EQ(records_of(cluster_.bootstrap(), "orders").size(), 40u) << "no acknowledged record is lost";
    produce(5);
    EXPECT_EQ(records_of(cluster_.bootstrap(), "orders").size(), 45u);
  }

  std::string data() const { return cluster_.directory() + "/zookeeper-1/data"; }
  std::string backup() const { return cluster_.directory() + "/backup"; }

  LocalCluster cluster_;
  std::unique_ptr<ClusterZnodes> znodes_;
  int preferred_ = 0;
};

TEST_F(RestoredZookeeperTest, BrokersThatRunGoOnWithWhatTheyKnow) {
  write_past_the_backup();
  restore();
  cluster_.start_broker(preferred_);
  cluster_.wait_until_ready(preferred_);
  expect_everything_works();
}

TEST_F(RestoredZookeeperTest, ARecreatedTopicOutlastsTwoRestoresUnderRunningBrokers) {
  KafkaAdmin admin(cluster_.bootstrap());
  admin.create_topic_and_wait("orders", 2, 3);
  // The backup must show that the brokers have seen this topic.
  const auto stamp = [&](int id) { return znodes_->text("/cluster/quokka_stamps/" + std::to_string(id)); };
  const std::vector before{stamp(1), stamp(2), stamp(3)};
  admin.create_topic_and_wait("other", 1, 1);
  ASSERT_TRUE(eventually(client_timeout_ms, [&] { return stamp(1) != before[0] && stamp(2) != before[1] && stamp(3) != before[2]; }));
  back_up();
  // The controller may have changed during the backup, and librdkafka would keep asking the old one.
  znodes_->write("/admin/delete_topics/orders", "");
  ASSERT_TRUE(eventually(client_timeout_ms, [&] { return znodes_->children("/brokers/topics").size() == 1; })) << cluster_.explanation();
  ASSERT_TRUE(eventually_slowly(client_timeout_ms, [&] {
    KafkaAdmin(cluster_.bootstrap()).create_topic("orders", 1, 3);
    return all_in_sync();
  }));
  produce(30);
  for (int round = 0; round < 2; ++round) {
    restore();
    ASSERT_TRUE(eventually(client_timeout_ms, [&] {
      const auto found = state();
      return found && found->leader.value > 0 && found->leader_epoch > LeaderEpoch(1'000'000) && found->isr.size() == 3;
    })) << cluster_.explanation();
    EXPECT_EQ(records_of(cluster_.bootstrap(), "orders").size(), 30u);
  }
}

TEST_F(RestoredZookeeperTest, BrokersThatStartAfterItAgreeOnTheMostCompleteLog) {
  write_past_the_backup();
  for (const int id : cluster_.broker_ids()) {
    if (id == preferred_) continue;
    EXPECT_EQ(cluster_.stop_broker(id), 0);
  }
  restore();
  cluster_.start_broker(preferred_);
  cluster_.start_all_brokers();
  expect_everything_works();
}

TEST_F(RestoredZookeeperTest, AStaleBrokerThatStartsFirstWaitsForTheOthers) {
  write_past_the_backup(true);  // after a crash, its log would not be trusted alone
  for (const int id : cluster_.broker_ids()) {
    if (id == preferred_) continue;
    EXPECT_EQ(cluster_.stop_broker(id), 0);
  }
  restore();
  // The backup has the brokers' sessions, which must not count as live ones.
  ASSERT_TRUE(eventually(LocalCluster::ready_timeout_ms, [&] { return znodes_->children("/brokers/ids").empty(); }));
  cluster_.start_broker(preferred_);
  ASSERT_TRUE(eventually(client_timeout_ms, [&] { return state()->eligibility.is_restored; }));
  cluster_.start_all_brokers();
  expect_everything_works();
}

}  // namespace
}  // namespace quokka
