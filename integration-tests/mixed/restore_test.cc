// Kafka becomes the controller while a restore of ZooKeeper is in progress.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <string>

#include "integration-tests/clients/cluster_znodes.h"
#include "integration-tests/clients/transactional_client.h"
#include "integration-tests/cluster/local_cluster.h"

namespace quokka::restore_test {
namespace {

// The backup lists all three as in sync, but only kAhead has the last records.
constexpr int kStale = 1, kKafka = 2, kAhead = 3;

class MixedRestoreTest : public testing::Test {
 protected:
  void SetUp() override {
    const char* tree = std::getenv("QUOKKA_KAFKA_TREE");
    if (tree == nullptr) GTEST_SKIP() << "QUOKKA_KAFKA_TREE is not set. Run make mixed-test.";
    // Until a Kafka broker has its first metadata, it tries to create a requested topic on no
    // brokers, and the producer fails with INVALID_REPLICATION_FACTOR.
    cluster_.emplace(ClusterOptions{
        .keys = {{"inter.broker.protocol.version", "2.8"}, {"auto.create.topics.enable", "false"}},
        .start_brokers = false,
        .kafka_brokers = {kKafka},
        .kafka_tree = tree});
    znodes_.emplace(cluster_->zookeeper_connect());
    for (const int id : {kAhead, kStale, kKafka}) start(id);
    znodes_->write("/config/topics/ledger", R"({"version":1,"config":{}})");
    znodes_->write("/brokers/topics/ledger", R"({"version":1,"partitions":{"0":[3,2,1]}})");
    ASSERT_TRUE(is_in_sync_soon());
    produce(kAhead, "common");
    std::filesystem::copy(zookeeper_data(), backup());
  }
  std::string zookeeper_data() const {
    return cluster_->directory() + "/zookeeper-1/data/version-2";
  }
  std::string backup() const { return cluster_->directory() + "/backup"; }
  void restore() {
    znodes_.reset();
    cluster_->zookeeper(1).kill();
    std::filesystem::remove_all(zookeeper_data());
    std::filesystem::copy(backup(), zookeeper_data());
    cluster_->start_zookeeper(1);
    cluster_->wait_for_zookeeper(1);
    znodes_.emplace(cluster_->zookeeper_connect());
    ASSERT_TRUE(
        eventually(client_timeout_ms, [&] { return znodes_->children("/brokers/ids").empty(); }));
  }
  void start(int id) {
    cluster_->start_broker(id);
    cluster_->wait_until_ready(id);
  }
  void produce(int broker, const std::string& value) {
    KafkaProducer producer(cluster_->address(broker));
    for (int i = 0; i < 50; ++i) producer.send("ledger", 0, value);
    producer.flush_all_delivered();
  }
  void run_tool(std::vector<std::string> words) {
    Child child;
    const std::string output = cluster_->directory() + "/" + words.front();
    words.insert(words.begin(), built_programs_directory() + "/quokka-tools");
    child.start(words, output);
    EXPECT_EQ(child.wait(client_timeout_ms), 0) << child.output();
  }
  bool is_in_sync_soon() {
    return eventually(client_timeout_ms, [&] {
      return znodes_->all_in_sync("ledger") &&
             znodes_->partition_state("ledger", 0)->leader.value > 0;
    });
  }
  bool is_controller_soon(int id) {
    return eventually(client_timeout_ms, [&] { return znodes_->controller() == id; });
  }
  // Kafka's controller creates a topic only after it has dealt with all existing ones.
  void await_kafka_controller(const std::string& topic) {
    ASSERT_TRUE(is_controller_soon(kKafka));
    znodes_->write("/config/topics/" + topic, R"({"version":1,"config":{}})");
    znodes_->write("/brokers/topics/" + topic, R"({"version":1,"partitions":{"0":[2]}})");
    ASSERT_TRUE(eventually(client_timeout_ms, [&] { return znodes_->all_in_sync(topic); }));
  }
  void let_kafka_reuse_an_epoch() {
    for (const int id : {kKafka, kStale}) cluster_->stop_broker(id);
    for (int i = 0; i < 2; ++i) produce(kAhead, "lost");
    const auto epoch = [this] { return znodes_->partition_state("ledger", 0)->leader_epoch; };
    const LeaderEpoch lost_epoch = epoch();
    cluster_->stop_broker(kAhead);
    ASSERT_NO_FATAL_FAILURE(restore());

    // This state makes the reuse of the epoch certain, which otherwise depends on the timing.
    znodes_->write("/brokers/topics/ledger/partitions/0/state",
                   znodes::encode(znodes::PartitionState{
                       BrokerId(kKafka), lost_epoch, ControllerEpoch(1), {BrokerId(kKafka)}}));
    start(kKafka);
    produce(kKafka, "new");
    ASSERT_EQ(epoch(), lost_epoch);
  }
  int leader() { return znodes_->partition_state("ledger", 0)->leader.value; }

  std::optional<LocalCluster> cluster_;
  std::optional<ClusterZnodes> znodes_;
};

TEST_F(MixedRestoreTest, KafkaElectsNoLeaderFromTheBackupBeforeOrAfterTheConfirmation) {
  for (const int id : {kKafka, kStale}) cluster_->stop_broker(id);
  produce(kAhead, "lost");
  cluster_->stop_broker(kAhead);
  ASSERT_NO_FATAL_FAILURE(restore());
  run_tool({"recover-metadata", "--config", cluster_->properties_file(kKafka), "--execute"});
  start(kKafka);
  ASSERT_NO_FATAL_FAILURE(await_kafka_controller("before"));
  EXPECT_EQ(leader(), -1);

  start(kStale);
  ASSERT_TRUE(is_controller_soon(kStale));
  run_tool(
      {"confirm-restore", "--bootstrap-server", cluster_->address(kStale), "--execute", "--force"});
  cluster_->stop_broker(kStale);
  ASSERT_NO_FATAL_FAILURE(await_kafka_controller("after"));
  EXPECT_EQ(leader(), -1);

  start(kStale);
  ASSERT_TRUE(is_controller_soon(kStale));
  EXPECT_EQ(leader(), -1);
  start(kAhead);
  ASSERT_TRUE(is_in_sync_soon()) << cluster_->explanation();
  EXPECT_EQ(records_of(cluster_->bootstrap(), "ledger").size(), 100u);
}

TEST_F(MixedRestoreTest, RecordsThatKafkaHasWrittenInALostEpochNeedTheOperator) {
  ASSERT_NO_FATAL_FAILURE(let_kafka_reuse_an_epoch());
  start(kAhead);
  ASSERT_TRUE(is_controller_soon(kAhead));
  for (const int id : {kKafka, kAhead}) cluster_->stop_broker(id);
  run_tool({"recover-metadata", "--config", cluster_->properties_file(kKafka), "--execute"});
  for (const int id : {kAhead, kStale, kKafka}) start(id);
  ASSERT_TRUE(eventually_slowly(client_timeout_ms, [&] {
    return cluster_->explanation().contains("offset 50 differs");
  })) << cluster_->explanation();
  EXPECT_EQ(leader(), -1);

  run_tool({"kafka-leader-election", "--bootstrap-server", cluster_->address(kAhead),
            "--election-type", "unclean", "--topic", "ledger", "--partition", "0"});
  ASSERT_TRUE(is_in_sync_soon()) << cluster_->explanation();
  for (const int id : {kStale, kAhead}) cluster_->stop_broker(id);
  ASSERT_NO_FATAL_FAILURE(await_kafka_controller("after"));
  ASSERT_EQ(leader(), kKafka);
  const std::vector<KafkaRecord> records = records_of(cluster_->address(kKafka), "ledger");
  EXPECT_EQ(std::ranges::count(records, "lost", &KafkaRecord::value), 100);
}

TEST_F(MixedRestoreTest, RecordsAboveKafkasHighWatermarkAreCompared) {
  ASSERT_NO_FATAL_FAILURE(let_kafka_reuse_an_epoch());
  cluster_->stop_broker(kKafka);
  // After a crash, the checkpoint of the high watermark lags in the same way.
  ASSERT_TRUE(
      std::filesystem::remove(cluster_->data_directory(kKafka) + "/replication-offset-checkpoint"));
  run_tool({"recover-metadata", "--config", cluster_->properties_file(kKafka), "--execute"});
  for (const int id : {kAhead, kStale, kKafka}) start(id);
  ASSERT_TRUE(eventually_slowly(client_timeout_ms, [&] {
    return cluster_->explanation().contains("offset 50 differs");
  })) << cluster_->explanation();
}

TEST_F(MixedRestoreTest, KafkasLogIsReplacedIfQuokkaTookItOverBeforeTheRestoreWasNoticed) {
  ASSERT_NO_FATAL_FAILURE(let_kafka_reuse_an_epoch());
  cluster_->stop_broker(kKafka);
  cluster_->start_in_place(kKafka, false);
  cluster_->wait_until_ready(kKafka);
  ASSERT_TRUE(is_controller_soon(kKafka));
  cluster_->stop_broker(kKafka);
  start(kAhead);
  ASSERT_TRUE(is_controller_soon(kAhead));
  run_tool({"kafka-leader-election", "--bootstrap-server", cluster_->address(kAhead),
            "--election-type", "unclean", "--topic", "ledger", "--partition", "0"});
  for (const int id : {kStale, kKafka}) start(id);
  ASSERT_TRUE(is_in_sync_soon()) << cluster_->explanation();
  for (const int id : {kStale, kAhead}) cluster_->stop_broker(id);
  ASSERT_TRUE(eventually(client_timeout_ms, [&] { return leader() == kKafka; }));
  const std::vector<KafkaRecord> records = records_of(cluster_->address(kKafka), "ledger");
  EXPECT_EQ(std::ranges::count(records, "lost", &KafkaRecord::value), 100);
}

}  // namespace
}  // namespace quokka::restore_test
