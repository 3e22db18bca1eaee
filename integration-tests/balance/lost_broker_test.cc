// Repairs a cluster that has lost a broker, as an operator does it, and then lets the broker
// return.
#include <fmt/core.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "integration-tests/balance/balanced_cluster.h"
#include "integration-tests/clients/broker_configs.h"
#include "integration-tests/clients/kafka_client.h"
#include "integration-tests/faults/reassignment.h"

namespace quokka::lost_broker_test {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

// Broker 3 is the one that gets lost.
class LostBroker : public testing::Test {
 protected:
  static bool soon(const std::function<bool()>& condition) {
    return eventually_slowly(BalancedCluster::kTimeoutMs, condition);
  }
  void create(const std::string& topic, const std::string& replicas) {
    cluster_.run("kafka-topics --create --topic " + topic + " --replica-assignment " + replicas);
  }
  // `partitions` are the entries of the JSON file.
  std::string reassign(const std::string& options, const std::string& partitions) {
    const std::string file = cluster_.servers().directory() + "/plan.json";
    std::ofstream(file) << R"({"version":1,"partitions":[)" << partitions << "]}";
    return "kafka-reassign-partitions --reassignment-json-file " + file + " " + options;
  }
  static std::string entry(const std::string& topic, const std::string& replicas,
                           const std::string& more = "") {
    return fmt::format(R"({{"topic":"{}","partition":0,"replicas":[{}]{}}})", topic, replicas,
                       more);
  }
  std::string throttles() {
    std::string found;
    for (const char* entity : {"topics/moved", "topics/deleted", "brokers/1", "brokers/2"}) {
      const std::string config =
          cluster_.znodes().text(std::string("/config/") + entity).value_or("");
      if (config.contains("throttled")) found += config;
    }
    return found;
  }
  bool has_log(const std::string& topic) {
    return std::filesystem::exists(cluster_.servers().data_directory(3) + "/" + topic + "-0");
  }

  void cancel_and_fail_without_traces() {
    const std::string plan = entry("moved", "1,2");
    EXPECT_THAT(cluster_.run(reassign("--execute --throttle 1024", plan)),
                HasSubstr("broker 3 is not running"));
    EXPECT_THAT(throttles(), HasSubstr("1024"));
    // The file names a log directory of the lost broker.
    const std::string on_lost = entry("moved", "1,3", R"(,"log_dirs":["any","/lost"])");
    EXPECT_THAT(cluster_.run(reassign("--verify", on_lost)), HasSubstr("still in progress"));
    EXPECT_THAT(cluster_.run(reassign("--cancel", on_lost)), HasSubstr("Successfully cancelled"));
    EXPECT_THAT(throttles(), IsEmpty());

    cluster_.run(
        "kafka-configs --alter --entity-type brokers --entity-name 2 --add-config "
        "follower.replication.throttled.rate=77777");
    // The tool asks the broker for the rate that it will restore.
    EXPECT_TRUE(soon([&] {
      return describe_config(cluster_.servers(), 2, "follower.replication.throttled.rate").value ==
             "77777";
    }));
    const std::string before = throttles();
    // The controller accepts the first entry and rejects the second.
    const ShellResult failed =
        cluster_.tool(reassign("--execute --throttle 1024 --disallow-replication-factor-change",
                               plan + "," + entry("deleted", "1")));
    EXPECT_EQ(failed.status, 1);
    EXPECT_THAT(failed.output, HasSubstr("Reverted the partition reassignment for moved-0"));
    EXPECT_EQ(count_reassignments(cluster_.servers().bootstrap()), 0U);
    EXPECT_EQ(throttles(), before);
  }

  void move_away() {
    const std::string plan = entry("moved", "1,2");
    cluster_.run(reassign("--execute --throttle 100000000", plan));
    ASSERT_TRUE(soon([&] { return is_reassigned(cluster_.znodes(), "moved", {{0, {1, 2}}}); }));
    EXPECT_THAT(cluster_.run(reassign("--verify", plan)), HasSubstr("is completed"));
    EXPECT_THAT(throttles(), IsEmpty());
  }

  void start_empty() {
    EXPECT_THAT(cluster_.tool("explain --topic single").output, HasSubstr("starts empty"));
    cluster_.run(reassign("--execute", entry("single", "2")));
    cluster_.run("kafka-leader-election --election-type unclean --topic single --partition 0");
    ASSERT_TRUE(soon([&] { return is_reassigned(cluster_.znodes(), "single", {{0, {2}}}); }));
  }

  void delete_and_decommission() {
    cluster_.run("kafka-topics --delete --topic deleted");
    EXPECT_THAT(cluster_.tool("explain").output, HasSubstr("quokka decommission --broker 3"));
    EXPECT_THAT(cluster_.run("decommission --broker 3 --execute --wait"),
                HasSubstr("Broker 3 may be switched off"));
    ASSERT_TRUE(soon([&] { return !cluster_.znodes().stat("/admin/delete_topics/deleted"); }));
    create("deleted", "1");
    cluster_.fill("deleted", 1, 4000);
    EXPECT_THAT(cluster_.run("balance --execute"), Not(HasSubstr("Done")));
  }

  BalancedCluster cluster_{3};
};

TEST_F(LostBroker, NoRepairNeedsItAndItsOldLogsAreDeletedWhenItReturns) {
  for (const char* topic : {"moved", "deleted", "repaired"}) create(topic, "1:3");
  create("single", "3");
  cluster_.fill("moved", 1, 2'000'000);
  cluster_.fill("deleted", 1, 40'000);
  ASSERT_EQ(cluster_.servers().stop_broker(3), 0);
  cluster_.servers().wait_for_metadata();

  EXPECT_THAT(
      cluster_.tool("kafka-configs --describe --entity-type brokers --entity-name 3").output,
      HasSubstr("use --zookeeper"));
  const ShellResult compared =
      shell(fmt::format("timeout 60 '{}/quokka-tools' kafka-replica-verification --once "
                        "--topics-include deleted --broker-list {}",
                        built_programs_directory(), cluster_.servers().address(1)));
  EXPECT_EQ(compared.status, 0) << compared.output;
  cancel_and_fail_without_traces();
  ASSERT_NO_FATAL_FAILURE(move_away());
  ASSERT_NO_FATAL_FAILURE(start_empty());
  ASSERT_NO_FATAL_FAILURE(delete_and_decommission());

  // Without its topic id, only the controller's record tells the old log from the new topic's.
  ASSERT_TRUE(std::filesystem::remove(cluster_.servers().data_directory(3) +
                                      "/deleted-0/partition.metadata"));
  cluster_.run("decommission --broker 3 --undo --execute --wait");
  cluster_.znodes().write("/admin/reassign_partitions",
                          R"({"version":1,"partitions":[)" + entry("deleted", "3") + "]}");
  cluster_.znodes().remove("/controller");
  cluster_.add_broker(3);
  ASSERT_TRUE(soon([&] { return is_reassigned(cluster_.znodes(), "deleted", {{0, {3}}}); }));
  EXPECT_EQ(records_of(cluster_.servers().bootstrap(), "deleted").size(), 1U);
  EXPECT_TRUE(
      soon([&] { return cluster_.znodes().children("/cluster/quokka_removed_replicas").empty(); }));
  for (const char* topic : {"moved", "repaired", "single"}) EXPECT_FALSE(has_log(topic)) << topic;
}

}  // namespace
}  // namespace quokka::lost_broker_test
