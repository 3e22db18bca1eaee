// Tests the balancer's commands against real brokers, as an operator types them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>

#include "coord/balance/balance_json.h"
#include "integration-tests/balance/balanced_cluster.h"
#include "integration-tests/clients/kafka_client.h"
#include "integration-tests/faults/reassignment.h"
#include "integration-tests/faults/workload.h"
#include "protocol/base/untrusted_text.h"

namespace quokka::commands_test {
namespace {

using testing::Contains;
using testing::EndsWith;
using testing::HasSubstr;
using testing::Not;

constexpr int kPartitions = 6;
constexpr int kTimeoutMs = BalancedCluster::kTimeoutMs;

// The tests share three brokers. Each test uses its own topic and leaves the balancer idle.
class BalanceCommands : public testing::Test {
 public:
  static void SetUpTestSuite() { shared_cluster = std::make_unique<BalancedCluster>(3); }
  static void TearDownTestSuite() { shared_cluster.reset(); }

 protected:
  void SetUp() override { ASSERT_TRUE(shared_cluster) << "The cluster did not start."; }
  void TearDown() override {
    if (!shared_cluster) return;
    if (HasFailure()) std::cout << cluster().tool("balance --status").output;
    for (const char* words : {"decommission --broker 1,2,3 --undo", "balance --cancel",
                              "maintenance --broker 1,2,3 --undo", "balance --resume"})
      cluster().tool(std::string(words) + " --execute");
    cluster().run("kafka-topics --delete --topic " + topic_);
    EXPECT_TRUE(eventually(kTimeoutMs,
                           [&] { return !cluster().znodes().stat("/brokers/topics/" + topic_); }));
  }

  static BalancedCluster& cluster() { return *shared_cluster; }
  // Every partition gets the same replicas, such as "1:2".
  void create(const std::string& replicas, int64_t bytes) {
    std::string assignment = replicas;
    for (int i = 1; i < kPartitions; ++i) assignment += "," + replicas;
    cluster().run("kafka-topics --create --topic " + topic_ + " --replica-assignment " +
                  assignment);
    cluster().fill(topic_, kPartitions, bytes);
  }
  ReplicaPlan replicas() { return replicas_of(cluster().znodes(), topic_); }
  int led_by(int broker) {
    int count = 0;
    for (int i = 0; i < kPartitions; ++i)
      count += cluster().znodes().partition_state(topic_, i)->leader == BrokerId(broker) ? 1 : 0;
    return count;
  }
  static std::string dynamic_configs() {
    return cluster().run("kafka-configs --describe --entity-type brokers") +
           cluster().run("kafka-configs --describe --entity-type topics");
  }

  const std::string topic_ = testing::UnitTest::GetInstance()->current_test_info()->name();

 private:
  static inline std::unique_ptr<BalancedCluster> shared_cluster;
};

TEST_F(BalanceCommands, NothingChangesWithoutExecute) {
  create("1", 8000);
  const ReplicaPlan before = replicas();
  for (const char* words : {"balance", "balance --pause", "decommission --broker 1",
                            "maintenance --broker 1", "replication-factor --topic '.*' --to 3"})
    EXPECT_THAT(cluster().run(words), EndsWith("add --execute.\n")) << words;
  const auto plan = parse_balance_report(cluster().run("balance --json 2> /dev/null"));
  ASSERT_TRUE(plan);
  EXPECT_TRUE(plan->is_dry_run);
  EXPECT_EQ(plan->moves.size(), 4U);
  EXPECT_EQ(broker_in(*plan, 3).after.replicas, 2);

  const BalanceReport status = cluster().status();
  EXPECT_EQ(status.state, BalanceState::idle);
  EXPECT_FALSE(broker_in(status, 1).is_decommissioned || broker_in(status, 1).is_in_maintenance);
  EXPECT_EQ(replicas(), before);
}

TEST_F(BalanceCommands, MovesAreThrottledReassignmentsAndLeaveTheOperatorsConfigsAlone) {
  constexpr int64_t kBytes = 400'000, kRate = 400'000;
  create("1", kBytes);
  cluster().run(
      "kafka-configs --alter --entity-type brokers --entity-name 2 --add-config "
      "follower.replication.throttled.rate=123456789");
  // The broker applies the config after the command has returned.
  std::string configs;
  ASSERT_TRUE(eventually_slowly(kTimeoutMs, [&] {
    configs = dynamic_configs();
    return configs.contains("rate=123456789");
  }));
  // At this rate the moves last until they are listed, however slow the machine is.
  cluster().run("balance --execute --throttle 10000");
  EXPECT_TRUE(eventually_slowly(kTimeoutMs, [&] {
    return cluster().run("kafka-reassign-partitions --list").contains(topic_);
  }));
  const int64_t begin_ns = monotonic_ns();
  cluster().run("balance --resume --execute --wait --throttle " + std::to_string(kRate));
  // Broker 1 sends four partitions, which takes 4 s. The quota allows a burst at the start.
  EXPECT_GT(monotonic_ns() - begin_ns, 2'000'000'000);
  for (const int id : {1, 2, 3}) EXPECT_EQ(led_by(id), 2) << "broker " << id;
  EXPECT_EQ(dynamic_configs(), configs);
}

TEST_F(BalanceCommands, CancelRevertsTheRunningMoves) {
  create("1", 1'000'000);
  const ReplicaPlan before = replicas();
  cluster().run("balance --execute --throttle 10000");
  cluster().await_copying();
  cluster().run("balance --cancel --execute --wait");
  EXPECT_TRUE(eventually(kTimeoutMs, [&] { return replicas() == before; }));
  cluster().crash_controller();
  EXPECT_EQ(cluster().status().state, BalanceState::idle);
}

TEST_F(BalanceCommands, APauseAndADecommissionSurviveAFailover) {
  create("1:2", 8000);
  const ReplicaPlan before = replicas();
  cluster().run("balance --pause --execute");
  const ShellResult paused = cluster().tool("decommission --broker 2 --execute --wait");
  EXPECT_EQ(paused.status, 1);
  EXPECT_THAT(paused.output, HasSubstr("ERROR The balancer is paused"));
  cluster().crash_controller();
  EXPECT_EQ(cluster().status().state, BalanceState::paused);
  cluster().await_in_sync(topic_);
  EXPECT_EQ(replicas(), before);

  cluster().run("balance --resume --execute --wait");
  EXPECT_THAT(cluster().run("balance --status"),
              HasSubstr("Broker 2 is decommissioned and may be switched off"));
  cluster().run("kafka-topics --create --topic newcomer --partitions 6 --replication-factor 2");
  for (const auto& [partition, brokers] : replicas_of(cluster().znodes(), "newcomer"))
    EXPECT_THAT(brokers, Not(Contains(2)));
  cluster().run("kafka-topics --delete --topic newcomer");
  cluster().run("decommission --broker 2 --undo --execute");
  EXPECT_FALSE(broker_in(cluster().status(), 2).is_decommissioned);
}

TEST_F(BalanceCommands, MaintenanceKeepsLeadershipsAwayUntilItIsUndone) {
  create("2:3", 8000);
  const ReplicaPlan before = replicas();
  EXPECT_THAT(cluster().run("maintenance --broker 2 --execute --wait"),
              EndsWith("Broker 2 may be switched off.\n"));
  EXPECT_EQ(led_by(2), 0);
  cluster().crash_controller();
  cluster().await_in_sync(topic_);
  cluster().await("no leader on broker 2",
                  [](const BalanceReport& status) { return broker_in(status, 2).may_stop; });
  cluster().tool("kafka-leader-election --election-type preferred --all-topic-partitions");
  EXPECT_EQ(led_by(2), 0);
  EXPECT_EQ(replicas(), before);
  cluster().run("maintenance --broker 2 --undo --execute --wait");
  EXPECT_TRUE(eventually(kTimeoutMs, [&] { return led_by(2) == kPartitions; }));
}

TEST_F(BalanceCommands, MaintenanceNamesAPartitionWithASingleReplica) {
  create("2", 0);
  const ShellResult result = cluster().tool("maintenance --broker 2 --execute --wait");
  EXPECT_EQ(result.status, 1);
  EXPECT_THAT(result.output, HasSubstr("Blocked by too-few-brokers: 6 partitions"));
}

TEST_F(BalanceCommands, ABlockedPartitionDoesNotHoldUpTheOthers) {
  create("3", 8000);
  cluster().run("kafka-topics --create --topic everywhere --replica-assignment 1:2:3");
  cluster().fill("everywhere", 1, 4000);
  const ShellResult result = cluster().tool("decommission --broker 3 --execute --wait");
  EXPECT_EQ(result.status, 1);
  EXPECT_THAT(result.output, HasSubstr("everywhere-0 is blocked"));
  for (const auto& [partition, brokers] : replicas()) EXPECT_THAT(brokers, Not(Contains(3)));
  cluster().run("replication-factor --topic everywhere --to 2 --execute --wait");
  EXPECT_TRUE(broker_in(cluster().status(), 3).may_stop);
  cluster().run("kafka-topics --delete --topic everywhere");
}

TEST(BalanceLogDirectories, ANewDirectoryIsFilled) {
  BalancedCluster cluster(1);
  LocalCluster& servers = cluster.servers();
  KafkaAdmin(servers.bootstrap()).create_topic_and_wait("orders", kPartitions, 1);
  cluster.fill("orders", kPartitions, 2'000'000);
  const std::string added = servers.directory() + "/added";
  ASSERT_EQ(servers.stop_broker(1), 0);
  servers.start_broker(1, {{"log.dirs", servers.data_directory(1) + "," + added}});
  servers.wait_until_ready(1);
  cluster.await("leaders for all partitions", [](const BalanceReport& status) {
    return broker_in(status, 1).now.leaders == kPartitions;
  });

  const std::string output = cluster.run("balance --execute --wait");
  int moved = 0;
  for (int i = 0; i < kPartitions; ++i)
    moved += std::filesystem::exists(added + "/orders-" + std::to_string(i)) ? 1 : 0;
  EXPECT_EQ(moved, kPartitions / 2) << output;
  EXPECT_EQ(records_of(servers.bootstrap(), "orders", kPartitions).size(), kPartitions * 500U);
}

TEST(BalanceAutomatically, ANewBrokerIsFilledAndADeadOneIsRebuilt) {
  BalancedCluster cluster(3, {{"quokka.balance.broker.failure.timeout.ms", "1000"}});
  KafkaAdmin(cluster.servers().bootstrap()).create_topic_and_wait("orders", kPartitions, 2);
  cluster.fill("orders", kPartitions, 40'000);
  cluster.run(
      "kafka-configs --alter --entity-type brokers --entity-default --add-config "
      "quokka.balance.mode=auto");
  cluster.await("the mode auto", [](const BalanceReport& status) { return status.is_automatic; });

  cluster.add_broker(4);
  const BalanceReport filled = cluster.await("replicas on broker 4", [](const auto& status) {
    return status.state == BalanceState::idle && broker_in(status, 4).now.replicas == 3;
  });
  const int dead = filled.controller == BrokerId(2) ? 3 : 2;
  cluster.servers().remove_broker(dead);
  cluster.await("all replicas on the other brokers", [&](const BalanceReport& status) {
    int64_t replicas = 0;
    for (const BrokerReport& broker : status.brokers)
      if (broker.id != BrokerId(dead)) replicas += broker.now.replicas;
    return status.state == BalanceState::idle && replicas == 2 * kPartitions;
  });
  cluster.await_in_sync("orders");
  EXPECT_EQ(records_of(cluster.servers().bootstrap(), "orders", kPartitions).size(),
            kPartitions * 10U);
}

TEST(BalanceLocalCluster, TheStartScriptAddsABroker) {
  const ShellResult result = shell("QUOKKA_BIN=" + shell_quoted(built_programs_directory()) +
                                   " integration-tests/balance/add-broker.sh");
  EXPECT_EQ(result.status, 0) << result.output;
}

}  // namespace
}  // namespace quokka::commands_test
