// Runs the tools of share groups as a user does.
#include <gmock/gmock.h>

#include <csignal>

#include "integration-tests/clients/cluster_fixture.h"

namespace quokka::share_tools_test {
namespace {

using ::testing::ContainsRegex;
using ::testing::HasSubstr;
using ::testing::Not;
using Words = std::vector<std::string>;

class ShareToolsTest : public ClusterFixture<ShareToolsTest> {
 public:
  static ClusterOptions options() {
    // With one replica, stopping one broker makes the share coordinator unavailable.
    return coordinator_options({{"share.coordinator.state.topic.num.partitions", "1"},
                                {"share.coordinator.state.topic.replication.factor", "1"},
                                {"share.coordinator.state.topic.min.isr", "1"}});
  }

 protected:
  // Creates a topic with the records r0, r1 and so on, and a group of the same name at its start.
  static void make_queue(const std::string& name, int records, int partitions = 1) {
    cluster().start_all_brokers();
    KafkaAdmin(bootstrap()).create_topic_and_wait(name, partitions, 3);
    KafkaProducer producer(bootstrap(), {{"acks", "all"}});
    for (int n = 0; n < records; ++n) producer.send(name, n % partitions, "r" + std::to_string(n));
    producer.flush_all_delivered();
    // The brokers offer share groups once each has seen the registrations of all others.
    ASSERT_TRUE(eventually(client_timeout_ms, [&] {
      return start("kafka-share-groups", {"--reset-offsets", "--group", name, "--topic", name,
                                          "--to-earliest", "--execute"})
                 .wait(client_timeout_ms) == 0;
    }));
  }

  static Child start(const std::string& tool, Words words) {
    static int number = 0;
    words.insert(words.begin(), {"scripts/" + tool + ".sh", "--bootstrap-server", bootstrap()});
    Child child;
    child.start(words, cluster().directory() + "/share-tool-" + std::to_string(++number) + ".log");
    return child;
  }
  static std::string run(const std::string& tool, Words words, int status = 0) {
    Child child = start(tool, std::move(words));
    EXPECT_EQ(child.wait(client_timeout_ms), status) << child.output();
    return child.output();
  }
  static std::string groups(Words words, int status = 0) {
    return run("kafka-share-groups", std::move(words), status);
  }
  static Words consuming(const std::string& name, Words words) {
    words.insert(words.end(),
                 {"--topic", name, "--group", name, "--formatter-property", "print.delivery=true",
                  "--command-property", "fetch.max.wait.ms=50"});
    return words;
  }
};

TEST_F(ShareToolsTest, TheConsoleConsumerAcknowledgesOnlyWhatItHasPrinted) {
  make_queue("jobs", 4);
  const auto consume = [](Words words, int status = 0) {
    return run("kafka-console-share-consumer", consuming("jobs", std::move(words)), status);
  };
  EXPECT_THAT(consume({"--max-messages", "1", "--release"}), HasSubstr("Delivery:1\tr0\n"));
  EXPECT_THAT(consume({"--max-messages", "1"}), HasSubstr("Delivery:2\tr0\n"));
  EXPECT_THAT(consume({"--value-deserializer", "LongDeserializer"}, 1),
              HasSubstr("jobs-0 offset 1"));
  EXPECT_THAT(consume({"--max-messages", "3"}), ContainsRegex("r1\n.*r2\n.*r3\n.*total of 3"));
  EXPECT_THAT(groups({"--describe", "--group", "jobs"}), ContainsRegex("jobs +jobs +0 +4 +0\n"));
  EXPECT_THAT(groups({"--delete-offsets", "--group", "jobs", "--topic", "jobs"}),
              ContainsRegex("jobs +Successful"));
  EXPECT_THAT(groups({"--describe", "--group", "jobs"}), HasSubstr("no offset information"));
}

TEST_F(ShareToolsTest, TheConsoleConsumerAcquiresNoRecordBeyondMaxMessages) {
  make_queue("few", 9, 6);
  std::string printed;
  for (const char* count : {"1", "2", "4", "2"})
    printed += run("kafka-console-share-consumer", consuming("few", {"--max-messages", count}));
  for (int n = 0; n < 9; ++n)
    EXPECT_THAT(printed, HasSubstr("Delivery:1\tr" + std::to_string(n) + "\n"));
  EXPECT_THAT(run("kafka-console-share-consumer",
                  consuming("few", {"--command-property", "enable.auto.commit=false"}), 1),
              HasSubstr("enable.auto.commit cannot be set"));
}

TEST_F(ShareToolsTest, AnUnknownStartOffsetIsAnErrorAndIsNotReset) {
  make_queue("kept", 5);
  const int coordinator = znodes().partition_state("__share_group_state", 0).value().leader.value;
  cluster().stop_broker(coordinator);
  Child reset =
      start("kafka-share-groups", {"--reset-offsets", "--group", "kept", "--topic", "kept",
                                   "--to-current", "--dry-run", "--timeout", "9000"});
  EXPECT_THAT(groups({"--describe", "--group", "kept", "--timeout", "9000"}, 1),
              HasSubstr("Error: The start offset of kept-0 is unknown"));
  EXPECT_EQ(reset.wait(client_timeout_ms), 1) << reset.output();
  EXPECT_THAT(reset.output(), HasSubstr("The start offset of kept-0 is unknown"));
  cluster().start_all_brokers();
  EXPECT_THAT(groups({"--describe", "--group", "absent", "--group", "kept"}, 1),
              ContainsRegex("absent not found.*kept +kept +0 +0 +5\n"));
}

TEST_F(ShareToolsTest, AGroupIsListedAndChangesOnlyWithoutMembers) {
  make_queue("busy", 1);
  run("kafka-consumer-groups",
      {"--reset-offsets", "--group", "plain", "--topic", "busy", "--to-latest", "--execute"});
  Child member = start("kafka-console-share-consumer", consuming("busy", {}));
  ASSERT_TRUE(eventually(client_timeout_ms, [&] { return member.output().contains("r0\n"); }));
  EXPECT_THAT(run("kafka-groups", {"--list"}), ContainsRegex("busy +Share +share.*plain +Classic"));
  EXPECT_THAT(run("kafka-groups", {"--list", "--consumer"}), Not(HasSubstr("busy")));
  EXPECT_THAT(run("kafka-consumer-groups", {"--describe", "--group", "busy"}, 1),
              HasSubstr("'busy' is not a consumer group"));
  EXPECT_THAT(groups({"--list", "--state", "stable"}), ContainsRegex("STATE\nbusy +Stable\n$"));
  EXPECT_THAT(groups({"--describe", "--group", "busy", "--members"}),
              ContainsRegex("console-share-consumer +1 +busy:0\n"));
  EXPECT_THAT(
      groups({"--reset-offsets", "--group", "busy", "--all-topics", "--to-latest", "--execute"}, 1),
      HasSubstr("is not empty"));
  EXPECT_THAT(groups({"--delete", "--group", "busy", "--group", "plain"}, 1),
              ContainsRegex("is not EMPTY.*'plain' is not a share group"));
  EXPECT_THAT(
      groups({"--reset-offsets", "--group", "plain", "--topic", "busy", "--to-latest", "--dry-run"},
             1),
      HasSubstr("is not a share group"));
  EXPECT_THAT(
      groups({"--reset-offsets", "--group", "typo", "--all-topics", "--to-latest", "--execute"}, 1),
      HasSubstr("no partition to reset"));
  EXPECT_THAT(
      groups({"--reset-offsets", "--group", "new", "--topic", "busy:7", "--to-latest", "--execute"},
             1),
      HasSubstr("partition busy-7 does not exist"));
  member.terminate();
  EXPECT_EQ(member.wait(client_timeout_ms), 128 + SIGTERM);
  EXPECT_THAT(groups({"--delete", "--group", "busy"}), HasSubstr("('busy') was successful"));
}

TEST_F(ShareToolsTest, ThePerformanceTestAndTheBenchmarkAcceptEveryRecord) {
  make_queue("fast", 2000);
  EXPECT_THAT(run("kafka-share-consumer-perf-test",
                  {"--topic", "fast", "--group", "fast", "--num-records", "2000", "--threads", "2",
                   "--timeout", "60000", "--command-property", "fetch.max.wait.ms=50"}),
              ContainsRegex("fetch.time.ms\n.*, 2000, [0-9]+\n"));
  EXPECT_THAT(groups({"--describe", "--group", "fast"}), ContainsRegex(" 0\n$"));
  Child bench;
  bench.start({"scripts/quokka.sh", "bench", "--bootstrap-server", bootstrap(), "--workloads",
               "queue-16", "--megabytes", "2"},
              cluster().directory() + "/share-bench.log");
  EXPECT_EQ(bench.wait(client_timeout_ms), 0) << bench.output();
  EXPECT_THAT(bench.output(), ContainsRegex("queue-16 +[1-9]"));
}

}  // namespace
}  // namespace quokka::share_tools_test
