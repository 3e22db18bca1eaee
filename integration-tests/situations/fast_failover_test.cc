// Tests failover by witnesses. The ZooKeeper sessions outlast every wait, so they decide nothing.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <memory>

#include "integration-tests/clients/cluster_znodes.h"
#include "integration-tests/clients/kafka_client.h"
#include "integration-tests/cluster/local_cluster.h"
#include "integration-tests/situations/relay.h"

namespace quokka::fast_failover_test {
namespace {

using ::testing::HasSubstr;

constexpr int kPatienceMs = 30'000;
constexpr char kReports[] = "/cluster/quokka_failure_reports";

// The brokers reach each other through relays. Each broker leads one partition of the topic "t".
class FastFailoverTest : public ::testing::Test {
 protected:
  explicit FastFailoverTest(const char* silence_ms = "1500")
      : cluster_(options(silence_ms)), znodes_(cluster_.zookeeper_connect()) {
    KafkaAdmin(cluster_.bootstrap())
        .create_topic_and_wait("t", 3, 3, {{"min.insync.replicas", "2"}});
  }

  ClusterOptions options(const char* silence_ms) {
    ClusterOptions wanted{.keys = {{"quokka.failover.silence.ms", silence_ms},
                                   {"auto.leader.rebalance.enable", "false"},
                                   {"replica.lag.time.max.ms", "120000"}},
                          .session_timeout_ms = 120'000};
    for (const int id : {1, 2, 3}) {
      relays_[id] = {free_port(), free_port(), nullptr};
      open_relay(id);
    }
    wanted.keys_of = [this](int id, int port) {
      const std::string start =
          "PLAINTEXT://127.0.0.1:" + std::to_string(port) + ",PEERS://127.0.0.1:";
      return BrokerKeys{{"listeners", start + std::to_string(relays_.at(id).broker_port)},
                        {"advertised.listeners", start + std::to_string(relays_.at(id).port)},
                        {"listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,PEERS:PLAINTEXT"},
                        {"inter.broker.listener.name", "PEERS"}};
    };
    return wanted;
  }
  void open_relay(int id) {
    RelayOfBroker& each = relays_.at(id);
    each.relay = std::make_unique<Relay>("127.0.0.1", each.port, each.broker_port);
  }

  int other_than(int id) const { return id % 3 + 1; }
  znodes::PartitionState state(int32_t partition) {
    return *znodes_.partition_state("t", partition);
  }
  int32_t partition_led_by(int id) {
    for (const int32_t partition : {0, 1, 2})
      if (state(partition).leader.value == id) return partition;
    throw std::runtime_error("the broker leads no partition");
  }
  bool is_left_out(int id) {
    return std::ranges::none_of(std::array{0, 1, 2}, [&](int32_t partition) {
      return std::ranges::contains(state(partition).isr, BrokerId(id));
    });
  }
  void expect_writes_through(int id) {
    KafkaProducer producer(cluster_.address(id), {{"acks", "all"}});
    for (const int32_t partition : {0, 1, 2}) producer.send("t", partition, "x");
    producer.flush_all_delivered();
  }
  void expect_recovery() {
    EXPECT_TRUE(eventually(kPatienceMs, [&] {
      return znodes_.all_in_sync("t") && znodes_.children(kReports).empty();
    }));
  }
  bool logs(int id, const std::string& text) {
    return eventually(kPatienceMs, [&] { return cluster_.broker(id).output().contains(text); });
  }

  struct RelayOfBroker {
    int port = 0, broker_port = 0;
    std::unique_ptr<Relay> relay;
  };
  std::map<int, RelayOfBroker> relays_;
  LocalCluster cluster_;
  ClusterZnodes znodes_;
};

TEST_F(FastFailoverTest, AKilledControllerIsReplacedWhileItIsStillRegistered) {
  const int victim = znodes_.controller();
  expect_writes_through(victim);
  cluster_.kill_broker(victim);
  ASSERT_TRUE(eventually(kPatienceMs, [&] { return is_left_out(victim); }));
  expect_writes_through(other_than(victim));
  EXPECT_TRUE(znodes_.registration(victim));
  EXPECT_TRUE(logs(znodes_.controller(), "Failed over from broker " + std::to_string(victim)));
  cluster_.start_broker(victim);
  expect_recovery();
  EXPECT_EQ(records_of(cluster_.bootstrap(), "t", 3).size(), 6u);
}

TEST_F(FastFailoverTest, AFrozenLeaderDoesNotAcknowledgeWhatHasPiledUpInItsSockets) {
  const int victim = other_than(znodes_.controller());
  const int32_t partition = partition_led_by(victim);
  KafkaProducer producer(cluster_.bootstrap(), {{"acks", "1"}, {"linger.ms", "0"}});
  producer.send("t", partition, "before");
  producer.flush_all_delivered();
  ASSERT_EQ(records_of(cluster_.bootstrap(), "t", 3).size(), 1u);

  cluster_.broker(victim).pause();
  producer.send("t", partition, "while frozen");
  ASSERT_TRUE(eventually(kPatienceMs, [&] { return is_left_out(victim); }));
  cluster_.broker(victim).resume();
  producer.flush_all_delivered();
  expect_recovery();
  EXPECT_TRUE(eventually_slowly(kPatienceMs, [&] {
    return records_of(cluster_.bootstrap(), "t", 3).back().value == "while frozen";
  }));
}

class UnreachableLeaderTest : public FastFailoverTest {
 protected:
  UnreachableLeaderTest() : FastFailoverTest("-1") {}
};

TEST_F(UnreachableLeaderTest, AControlledShutdownEndsWaitingWritesWithoutLeaderAndIsr) {
  const int victim = other_than(znodes_.controller());
  const int32_t partition = partition_led_by(victim);
  expect_writes_through(victim);
  const std::string segment = cluster_.data_directory(victim) + "/t-" + std::to_string(partition) +
                              "/00000000000000000000.log";
  const auto size = std::filesystem::file_size(segment);
  relays_.at(victim).relay.reset();
  KafkaProducer producer(cluster_.bootstrap(), {{"acks", "all"}});
  producer.send("t", partition, "waits for the followers");
  ASSERT_TRUE(eventually(kPatienceMs, [&] { return std::filesystem::file_size(segment) > size; }));
  // A request that still waited would keep its connection open for ten seconds.
  EXPECT_EQ(cluster_.stop_broker(victim, 9'500), 0);
  producer.flush_all_delivered();
}

TEST_F(UnreachableLeaderTest, AKilledLeaderKeepsTheAcknowledgedRecordsThatItsFollowersLack) {
  const int victim = other_than(znodes_.controller());
  expect_writes_through(victim);
  relays_.at(victim).relay.reset();
  KafkaProducer producer(cluster_.bootstrap(), {{"acks", "1"}});
  producer.send("t", partition_led_by(victim), "only here");
  producer.flush_all_delivered();
  cluster_.kill_broker(victim);
  open_relay(victim);
  cluster_.start_broker(victim);
  EXPECT_TRUE(logs(victim, "its acks=1 records were replicated"));
}

TEST_F(FastFailoverTest, AnUnreachableControllerLearnsFromZookeeperThatItLeadsNoMore) {
  const int victim = znodes_.controller();
  const int32_t partition = partition_led_by(victim);
  expect_writes_through(victim);
  relays_.at(victim).relay.reset();
  ASSERT_TRUE(logs(victim, "Stopped leading 1 partitions"));
  // It may have moved its own leaderships before it was deposed.
  ASSERT_TRUE(eventually(kPatienceMs, [&] { return znodes_.text("/controller_epoch") != "1"; }));
  EXPECT_NE(znodes_.controller(), victim);

  // A client that knows only this broker finds the new leader.
  KafkaProducer producer(cluster_.address(victim), {{"acks", "1"}});
  producer.send("t", partition, "redirected");
  producer.flush_all_delivered();
  open_relay(victim);
  expect_recovery();
  EXPECT_EQ(znodes_.text("/controller_epoch"), "2") << "it has won the election again";
  EXPECT_TRUE(eventually_slowly(
      kPatienceMs, [&] { return records_of(cluster_.bootstrap(), "t", 3).size() == 4; }));
}

TEST_F(FastFailoverTest, AnUnreachableLeaderThatTheIsrNeedsFollowsItsSuccessor) {
  KafkaAdmin(cluster_.bootstrap())
      .create_topic_and_wait("all", 3, 3, {{"min.insync.replicas", "3"}});
  const int victim = other_than(znodes_.controller());
  relays_.at(victim).relay.reset();
  ASSERT_TRUE(eventually(kPatienceMs, [&] { return is_left_out(victim); }));
  KafkaProducer producer(cluster_.address(other_than(victim)), {{"acks", "all"}});
  for (const int32_t partition : {0, 1, 2}) {
    EXPECT_NE(znodes_.partition_state("all", partition)->leader.value, victim);
    producer.send("all", partition, "x");
  }
  producer.flush_all_delivered();
}

TEST_F(FastFailoverTest, ADynamicConfigTurnsItOffAndOn) {
  const int controller = znodes_.controller(), victim = other_than(controller);
  cluster_.broker(victim).pause();
  ASSERT_TRUE(eventually(kPatienceMs, [&] { return znodes_.children(kReports).size() == 2; }));
  znodes_.change_config("brokers/<default>", {{"quokka.failover.silence.ms", "-1"}});
  EXPECT_TRUE(eventually(kPatienceMs, [&] { return znodes_.children(kReports).empty(); }));
  // Timers that were set for a silence of an hour must not delay the return to the short one.
  znodes_.change_config("brokers/<default>", {{"quokka.failover.silence.ms", "3600000"}});
  const auto watches = [&](int id) {
    return cluster_.metric(id, R"(kafka_server_Failover_Value{name="WatchedBrokerCount"})") == 2;
  };
  ASSERT_TRUE(
      eventually(kPatienceMs, [&] { return watches(controller) && watches(other_than(victim)); }));
  znodes_.change_config("brokers/<default>", {});
  EXPECT_TRUE(eventually(kPatienceMs, [&] { return znodes_.children(kReports).size() == 2; }));
}

TEST_F(FastFailoverTest, ATopicThatIsCreatedDuringASuspicionIsNoPartOfTheFailover) {
  const int controller = znodes_.controller(), victim = other_than(controller);
  cluster_.kill_broker(victim);
  ASSERT_TRUE(logs(controller, "ISRs that it left: 3."));
  ASSERT_EQ(KafkaAdmin(cluster_.address(controller)).create_topic("new", 1, 3),
            RdKafka::ERR_NO_ERROR);
  ASSERT_TRUE(eventually(kPatienceMs, [&] {
    const auto created = znodes_.partition_state("new", 0);
    return created && created->isr.size() == 2;
  }));
  expect_writes_through(controller);
  EXPECT_THAT(cluster_.broker(controller).output(),
              ::testing::Not(HasSubstr("ISRs that it left: 4.")));
}

TEST_F(FastFailoverTest, AControlledShutdownRaisesNoSuspicion) {
  const int victim = znodes_.controller();
  expect_writes_through(victim);
  ASSERT_EQ(cluster_.stop_broker(victim), 0);
  expect_writes_through(other_than(victim));
  for (const int id : {1, 2, 3})
    EXPECT_THAT(cluster_.broker(id).output(),
                ::testing::Not(HasSubstr("Broker " + std::to_string(victim) + " is suspected")));
}

}  // namespace
}  // namespace quokka::fast_failover_test
