// Follows "Restore ZooKeeper from a backup" in docs/guides/troubleshooting.md, with the commands
// that stand there, in a cluster with tiered topics and a share group.
#include <fmt/core.h>
#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>
#include <regex>

#include "integration-tests/clients/cluster_fixture.h"
#include "integration-tests/faults/shell.h"
#include "integration-tests/queues/share_client.h"
#include "protocol/base/untrusted_text.h"

namespace quokka::zookeeper_runbook_test {
namespace {

namespace fs = std::filesystem;

constexpr int kWaitMs = 60'000;

// Returns the commands of each numbered step that has some.
std::map<int, std::string> runbook_commands() {
  std::ifstream page("docs/guides/troubleshooting.md");
  std::map<int, std::string> commands;
  bool is_in_section = false;
  int step = 0;
  for (std::string line; std::getline(page, line);) {
    if (line.starts_with("## ")) is_in_section = line == "## Restore ZooKeeper from a backup";
    if (!is_in_section) continue;
    if (line.find(". ") == 1) step = line[0] - '0';
    if (line.starts_with("       ")) commands[step] += line + "\n";
  }
  return commands;
}

class ZookeeperRunbookTest : public testing::Test {
 protected:
  ZookeeperRunbookTest() {
    fs::create_directory(store_);
    for (const int id : {1, 2})
      cluster_.start_broker(id, {{"remote.log.storage.system.enable", "true"},
                                 {"quokka.remote.storage.url", "file://" + store_},
                                 {"remote.log.manager.task.interval.ms", "100"},
                                 {"offsets.topic.num.partitions", "2"},
                                 {"share.coordinator.state.topic.num.partitions", "2"},
                                 {"group.share.assignment.interval.ms", "0"}});
    cluster_.start_all_brokers();
  }

  // Runs the commands in the directory that has the broker's server.properties.
  ShellResult run(const std::string& commands, int broker = 1) const {
    const std::string script = fmt::format(
        "set -e; export QUOKKA_BIN={} BROKERS={} PATH=$PWD/scripts:$PATH; quokka() {{ quokka.sh "
        "\"$@\"; }}; cd {}\n{}",
        shell_quoted(built_programs_directory()), cluster_.bootstrap(),
        shell_quoted(fs::path(cluster_.properties_file(broker)).parent_path().string()), commands);
    const std::string path = cluster_.directory() + "/step.sh";
    std::ofstream(path) << script;
    return shell("timeout 120 bash " + path);
  }
  // An operator also repeats a step that comes too early.
  std::string follow(int step, int broker = 1) const {
    ShellResult result;
    if (!eventually_slowly(kWaitMs,
                           [&] { return (result = run(steps_.at(step), broker)).status == 0; }))
      throw std::runtime_error(fmt::format("Step {} fails:\n{}", step, result.output));
    return result.output;
  }
  void produce(const std::string& topic, int count) const {
    KafkaProducer producer(cluster_.bootstrap(), {{"enable.idempotence", "true"}});
    for (int i = 0; i < count; ++i) producer.send(topic, 0, "record");
    producer.flush_all_delivered();
  }
  void await_remote_only(const std::string& topic, int64_t end) const {
    for (const int id : {1, 2}) {
      const fs::path log = cluster_.data_directory(id) + "/" + topic + "-0";
      const auto is_uploaded = [&](const fs::path& file) {
        return file.extension() == ".log" && std::stoll(file.stem()) < end;
      };
      ASSERT_TRUE(eventually_slowly(kWaitMs, [&] {
        return std::none_of(fs::directory_iterator(log), {}, is_uploaded);
      })) << cluster_.explanation();
    }
  }
  // A paused server leaves the same files as a killed one, and the brokers keep their sessions.
  void back_up() {
    cluster_.zookeeper(1).pause();
    fs::copy(zookeeper_data_, backup_);
    cluster_.zookeeper(1).resume();
  }

  // The group accepts three of ten records, all of which are only in the store.
  void use_queue() {
    KafkaAdmin admin(cluster_.bootstrap());
    admin.create_topic_and_wait("jobs", 1, 2,
                                {{"remote.storage.enable", "true"}, {"local.retention.ms", "100"}});
    admin.create_topic_and_wait("dlq.jobs", 1, 2,
                                {{"errors.deadletterqueue.group.enable", "true"}});
    set_group_configs(cluster_, "workers",
                      {{"share.auto.offset.reset", "earliest"},
                       {"errors.deadletterqueue.topic.name", "dlq.jobs"}});
    produce("jobs", 10);
    await_remote_only("jobs", 10);
    ShareClient member(cluster_.bootstrap(), "workers", {"jobs", PartitionIndex(0)});
    member.join();
    ASSERT_EQ(member.take(10).size(), 10u);
    for (const int64_t offset : {0, 1, 2})
      ASSERT_EQ(member.acknowledge(offset, QueueAck::accept), ErrorCode::NONE);
    member.leave();
  }

  void follow_runbook(bool has_backup) {
    EXPECT_THAT(run(steps_.at(2)).output, testing::HasSubstr("Brokers are registered"));
    cluster_.kill_all_brokers();
    cluster_.zookeeper(1).kill();
    fs::remove_all(zookeeper_data_);
    if (has_backup) fs::copy(backup_, zookeeper_data_);
    cluster_.start_zookeeper(1);
    cluster_.wait_for_zookeeper(1);
    pause();
    if (!has_backup) follow(2, 2);
    for (const int id : {2, 1}) {
      pause();
      cluster_.start_broker(id);
    }
    cluster_.start_all_brokers();
    for (const int step : {4, 5}) {
      pause();
      follow(step);
    }
    pause();
  }

  // A slow operator must lose nothing. `check.sh --long runbook` sets the variable to a minute.
  void pause() const { EXPECT_EQ(run("sleep ${QUOKKA_RUNBOOK_PAUSE_SECONDS:-0}").status, 0); }

  // Runs the kafka-configs.sh command that the checks of step 6 advise.
  void follow_advice() const {
    const std::regex advice("`kafka-configs.sh --bootstrap-server HOST:PORT([^`]*)`");
    std::string output;
    std::smatch command;
    ASSERT_TRUE(eventually_slowly(kWaitMs, [&] {
      output = std::regex_replace(run(steps_.at(6)).output, std::regex("\\s+"), " ");
      return std::regex_search(output, command, advice);
    })) << output;
    EXPECT_EQ(run("kafka-configs.sh --bootstrap-server $BROKERS" + command.str(1)).status, 0);
  }

  void expect_queue_continues() {
    EXPECT_TRUE(eventually_slowly(kWaitMs, [&] {
      // After a slow restore, a notice says that the group has old records to read.
      return !std::regex_search(follow(6), std::regex("ERROR|WARNING"));
    })) << cluster_.explanation();
    const std::string describe =
        "kafka-share-groups.sh --bootstrap-server $BROKERS --describe --group workers";
    // The lag is unknown until the new leader serves the end offset.
    EXPECT_TRUE(eventually_slowly(kWaitMs, [&] {
      return std::regex_search(run(describe).output, std::regex("workers +jobs +0 +3 +7"));
    })) << run(describe).output;
    produce("jobs", 10);
    await_remote_only("jobs", 20);
    EXPECT_EQ(records_of(cluster_.bootstrap(), "jobs").size(), 20u);
    ShareClient member(cluster_.bootstrap(), "workers", {"jobs", PartitionIndex(0)});
    member.join();
    const std::vector<ShareClient::Record> records = member.take(17);
    ASSERT_EQ(records.size(), 17u);
    EXPECT_EQ(records.front().offset, 3);
    EXPECT_EQ(member.acknowledge(3, QueueAck::reject), ErrorCode::NONE);
    EXPECT_TRUE(eventually_slowly(
        kWaitMs, [&] { return !records_of(cluster_.bootstrap(), "dlq.jobs").empty(); }));
  }

  LocalCluster cluster_{{.brokers = 2,
                         .tick_ms = 500,
                         .session_timeout_ms = 4000,
                         .start_brokers = false,
                         .has_own_zookeeper = true}};
  const std::string store_ = cluster_.directory() + "/store",
                    backup_ = cluster_.directory() + "/backup";
  const std::string zookeeper_data_ = cluster_.directory() + "/zookeeper-1/data/version-2";
  const std::map<int, std::string> steps_ = runbook_commands();
};

TEST_F(ZookeeperRunbookTest, ABackupThatIsOlderThanTieringAndTheQueue) {
  KafkaAdmin(cluster_.bootstrap()).create_topic_and_wait("orders", 1, 2);
  ASSERT_EQ(run("kafka-topics.sh --bootstrap-server $BROKERS --create --topic moved "
                "--replica-assignment 1")
                .status,
            0);
  produce("moved", 5);
  back_up();
  ClusterZnodes(cluster_.zookeeper_connect())
      .write("/admin/reassign_partitions",
             R"({"version":1,"partitions":[{"topic":"moved","partition":0,"replicas":[2]}]})");
  produce("orders", 5);
  ASSERT_EQ(run("kafka-configs.sh --bootstrap-server $BROKERS --alter --topic orders --add-config "
                "remote.storage.enable=true,local.retention.ms=100")
                .status,
            0);
  ASSERT_NO_FATAL_FAILURE(use_queue());
  await_remote_only("orders", 5);
  ASSERT_TRUE(eventually_slowly(
      kWaitMs, [&] { return !fs::exists(cluster_.data_directory(1) + "/moved-0"); }));
  follow_runbook(true);
  produce("orders", 5);
  EXPECT_EQ(records_of(cluster_.bootstrap(), "orders").size(), 10u) << "no producer id is reused";
  follow_advice();
  EXPECT_EQ(records_of(cluster_.bootstrap(), "orders").size(), 10u);
  expect_queue_continues();
  EXPECT_EQ(records_of(cluster_.bootstrap(), "moved").size(), 5u);
}

TEST_F(ZookeeperRunbookTest, NoBackup) {
  ASSERT_NO_FATAL_FAILURE(use_queue());
  follow_runbook(false);
  expect_queue_continues();
}

}  // namespace
}  // namespace quokka::zookeeper_runbook_test
