// Tests the admin tools as Kafka runbooks use them: for replicas, records, configs and performance.
#include <filesystem>
#include <fstream>
#include <iterator>
#include <regex>

#include "integration-tests/clients/cluster_fixture.h"
#include "protocol/base/crc32c.h"
#include "protocol/records/record_batch.h"

namespace quokka::administration_tools_test {
namespace {

class AdministrationTools : public ClusterFixture<AdministrationTools> {
 protected:
  // Runs the tool and returns its output. It must exit with the code `exit`.
  static std::string run(const std::string& tool, std::vector<std::string> arguments,
                         int exit = 0) {
    static int number = 0;
    arguments.insert(arguments.begin(),
                     {"scripts/" + tool + ".sh", "--bootstrap-server", bootstrap()});
    Child child;
    child.start(arguments, cluster().directory() + "/tool-" + std::to_string(++number) + ".log");
    EXPECT_EQ(child.wait(client_timeout_ms), exit) << tool << "\n" << child.output();
    return child.output();
  }
  static std::string file_with(const std::string& text) {
    static int number = 0;
    const std::string path = cluster().directory() + "/plan-" + std::to_string(++number) + ".json";
    std::ofstream(path) << text;
    return path;
  }
  static void produce(const std::string& topic, int count) {
    KafkaProducer producer(bootstrap(), {{"acks", "all"}});
    for (int n = 0; n < count; ++n) producer.send(topic, 0, "record " + std::to_string(n));
    producer.flush_all_delivered();
  }
};

bool has(const std::string& text, const std::string& part) { return text.contains(part); }

TEST_F(AdministrationTools, AReassignmentIsPlannedCarriedOutAndVerified) {
  run("kafka-topics", {"--create", "--topic", "moved", "--replica-assignment", "1:2"});
  produce("moved", 100);
  const std::string generated =
      run("kafka-reassign-partitions",
          {"--generate", "--broker-list", "1,2,3", "--topics-to-move-json-file",
           file_with(R"({"topics":[{"topic":"moved"}],"version":1})")});
  EXPECT_TRUE(has(generated,
                  R"({"topic":"moved","partition":0,"replicas":[1,2],"log_dirs":["any","any"]})"))
      << generated;

  const std::string plan =
      file_with(R"({"version":1,"partitions":[{"topic":"moved","partition":0,"replicas":[3,2]}]})");
  const std::string started =
      run("kafka-reassign-partitions",
          {"--execute", "--reassignment-json-file", plan, "--throttle", "50000000"});
  EXPECT_TRUE(has(started, "Successfully started partition reassignment for moved-0")) << started;
  std::string verified;
  EXPECT_TRUE(eventually(client_timeout_ms, [&] {
    verified = run("kafka-reassign-partitions", {"--verify", "--reassignment-json-file", plan});
    return has(verified, "Reassignment of partition moved-0 is completed.");
  })) << verified;
  EXPECT_TRUE(has(verified, "Clearing topic-level throttles on topic moved")) << verified;
  EXPECT_EQ(run("kafka-configs", {"--describe", "--topic", "moved"}),
            "Dynamic configs for topic moved are:\n");
  EXPECT_EQ(run("kafka-reassign-partitions", {"--list"}), "No partition reassignments found.\n");

  run("kafka-leader-election",
      {"--election-type", "preferred", "--topic", "moved", "--partition", "0"});
  const std::string topic = run("kafka-topics", {"--describe", "--topic", "moved"});
  EXPECT_TRUE(has(topic, "Leader: 3\tReplicas: 3,2")) << topic;
  const std::string directories =
      run("kafka-log-dirs", {"--describe", "--broker-list", "3", "--topic-list", "moved"});
  EXPECT_TRUE(has(directories, R"("partition":"moved-0")")) << directories;
  EXPECT_FALSE(
      has(run("kafka-log-dirs", {"--describe", "--broker-list", "1", "--topic-list", "moved"}),
          R"("partition":"moved-0")"));
}

TEST_F(AdministrationTools, RecordsAreCountedDeletedAndShownFromTheFile) {
  run("kafka-topics", {"--create", "--topic", "counted", "--replica-assignment", "2"});
  produce("counted", 50);
  EXPECT_EQ(run("kafka-get-offsets", {"--topic", "counted"}), "counted:0:50\n");
  const std::string deleted = run(
      "kafka-delete-records",
      {"--offset-json-file",
       file_with(R"({"partitions":[{"topic":"counted","partition":0,"offset":20}],"version":1})")});
  EXPECT_TRUE(has(deleted, "partition: counted-0\tlow_watermark: 20")) << deleted;
  const std::string beyond =
      file_with(R"({"partitions":[{"topic":"counted","partition":0,"offset":99}],"version":1})");
  EXPECT_TRUE(has(run("kafka-delete-records", {"--offset-json-file", beyond}, 1),
                  "partition: counted-0\terror: There is no offset 99 yet"));
  EXPECT_EQ(run("kafka-get-offsets", {"--topic-partitions", "counted:0", "--time", "earliest"}),
            "counted:0:20\n");

  Child dump;
  dump.start({"scripts/kafka-dump-log.sh", "--print-data-log", "--files",
              cluster().data_directory(2) + "/counted-0/00000000000000000000.log"},
             cluster().directory() + "/dump.log");
  EXPECT_EQ(dump.wait(client_timeout_ms), 0);
  EXPECT_TRUE(has(dump.output(), "payload: record 49\n")) << dump.output();
  EXPECT_TRUE(has(dump.output(), "isvalid: true")) << dump.output();
}

TEST_F(AdministrationTools, SettingsQuotasAndPasswordsAreChangedAndShown) {
  run("kafka-topics", {"--create", "--topic", "set", "--replica-assignment", "1"});
  run("kafka-configs", {"--alter", "--entity-type", "topics", "--entity-name", "set",
                        "--add-config", "cleanup.policy=[compact,delete],retention.ms=1000000"});
  EXPECT_TRUE(
      has(run("kafka-configs", {"--describe", "--topic", "set"}),
          "  cleanup.policy=compact,delete sensitive=false synonyms={DYNAMIC_TOPIC_CONFIG:"));
  run("kafka-configs",
      {"--alter", "--topic", "set", "--delete-config", "cleanup.policy,retention.ms"});
  EXPECT_EQ(run("kafka-configs", {"--describe", "--topic", "set"}),
            "Dynamic configs for topic set are:\n");
  EXPECT_TRUE(
      has(run("kafka-configs", {"--alter", "--topic", "set", "--delete-config", "retention.ms"}, 1),
          "Invalid config(s): retention.ms"));
  EXPECT_TRUE(has(run("kafka-configs", {"--describe", "--topic", "missing"}, 1),
                  "topic missing does not exist"));

  run("kafka-configs",
      {"--alter", "--entity-type", "users", "--entity-name", "alice", "--entity-type", "clients",
       "--entity-default", "--add-config", "producer_byte_rate=1048576"});
  run("kafka-configs", {"--alter", "--user", "alice", "--add-config",
                        "SCRAM-SHA-256=[iterations=4096,password=secret]"});
  EXPECT_TRUE(eventually(client_timeout_ms, [] {
    return run("kafka-configs",
               {"--describe", "--entity-type", "users", "--entity-type", "clients"}) ==
               "Quota configs for user-principal 'alice', the default client-id are "
               "producer_byte_rate=1048576.0\n" &&
           run("kafka-configs", {"--describe", "--user", "alice"}) ==
               "SCRAM credential configs for user-principal 'alice' are "
               "SCRAM-SHA-256=iterations=4096\n";
  }));
}

TEST_F(AdministrationTools, SpeedIsMeasured) {
  run("kafka-topics",
      {"--create", "--topic", "fast", "--partitions", "3", "--replication-factor", "1"});
  const std::string sent = run(
      "kafka-producer-perf-test",
      {"--topic", "fast", "--num-records", "20000", "--record-size", "100", "--throughput", "-1"});
  EXPECT_TRUE(has(sent, "20000 records sent, ")) << sent;
  const std::string read =
      run("kafka-consumer-perf-test", {"--topic", "fast", "--messages", "20000", "--hide-header"});
  EXPECT_TRUE(has(read, ", 20000, ")) << read;
  EXPECT_FALSE(has(read, "WARNING")) << read;
}

TEST_F(AdministrationTools, RecordsAreTimedFromEndToEnd) {
  Child child;
  child.start({"scripts/kafka-e2e-latency.sh", bootstrap(), "timed", "20", "all", "100"},
              cluster().directory() + "/latency.log");
  EXPECT_EQ(child.wait(client_timeout_ms), 0);
  EXPECT_TRUE(child.output().starts_with("Topic \"timed\" does not exist.")) << child.output();
  EXPECT_TRUE(has(child.output(), "\nAvg latency: ")) << child.output();
  EXPECT_EQ(run("kafka-get-offsets", {"--topic", "timed"}), "timed:0:20\n");
}

TEST_F(AdministrationTools, WhatIsWrittenIsVerified) {
  run("kafka-topics", {"--create", "--topic", "verified", "--replica-assignment", "1:2:3,2:3:1"});
  const std::string sent =
      run("kafka-verifiable-producer", {"--topic", "verified", "--max-messages", "100",
                                        "--repeating-keys", "10", "--value-prefix", "7"});
  EXPECT_TRUE(has(sent, R"("name":"producer_send_success","key":"9","value":"7.99","offset":)"))
      << sent;
  EXPECT_TRUE(has(sent, R"("name":"tool_data","sent":100,"acked":100,)")) << sent;

  const std::vector<std::string> reading = {"--topic",        "verified", "--group-id", "verifying",
                                            "--max-messages", "100",      "--verbose"};
  const std::string read = run("kafka-verifiable-consumer", reading);
  EXPECT_TRUE(has(read, R"("name":"partitions_assigned","partitions":[{"topic":"verified",)"
                        R"("partition":0},{"topic":"verified","partition":1}]})"))
      << read;
  EXPECT_TRUE(has(read, R"("name":"record_data","key":"9","value":"7.99","topic":"verified")"))
      << read;
  EXPECT_TRUE(has(read, R"("success":true})")) << read;
  EXPECT_TRUE(has(read, R"("name":"shutdown_complete"})")) << read;
  const std::string group =
      run("kafka-consumer-groups", {"--describe", "--group", "verifying", "--offsets"});
  EXPECT_TRUE(std::regex_search(group, std::regex("verified +0 +([0-9]+) +\\1 +0 ")) &&
              std::regex_search(group, std::regex("verified +1 +([0-9]+) +\\1 +0 ")))
      << "all offsets are committed: " << group;

  const std::string compared =
      run("kafka-replica-verification", {"--topics-include", "verified", "--once"});
  EXPECT_TRUE(has(compared, ": max lag is 0 for partition verified-0 at offset ")) << compared;
  EXPECT_TRUE(has(compared, " among 2 partitions\n")) << compared;
}

TEST_F(AdministrationTools, ReplicasThatDifferAreFound) {
  run("kafka-topics", {"--create", "--topic", "damaged", "--replica-assignment", "1:2"});
  produce("damaged", 10);
  ASSERT_TRUE(has(run("kafka-replica-verification", {"--topics-include", "damaged", "--once"}),
                  "max lag is 0"));
  // Write another value of the same length with a valid checksum, as if the disk had mixed up
  // files.
  cluster().stop_broker(2);
  std::fstream log(cluster().data_directory(2) + "/damaged-0/00000000000000000000.log",
                   std::ios::in | std::ios::out | std::ios::binary);
  std::vector<uint8_t> bytes((std::istreambuf_iterator<char>(log)), {});
  const BatchView batch(Bytes(bytes).first(
      kLogOverheadBytes + static_cast<size_t>(load_be<int32_t>(bytes.data() + 8))));
  bytes[batch.size() - 2] ^= 1;
  store_be<uint32_t>(bytes.data() + 17, crc32c(batch.bytes().subspan(21)));
  log.seekp(0);
  log.write(reinterpret_cast<const char*>(bytes.data()),
            static_cast<std::streamsize>(bytes.size()));
  log.close();
  cluster().start_broker(2);
  cluster().wait_until_ready(2);
  const std::string found =
      run("kafka-replica-verification", {"--topics-include", "damaged", "--once"}, 1);
  EXPECT_TRUE(has(found, ": partition damaged-0 has unmatched checksum at offset ")) << found;
  run("kafka-topics", {"--delete", "--topic", "damaged"});
}

TEST_F(AdministrationTools, OldAndForeignNamesAnswerClearly) {
  run("kafka-topics", {"--create", "--topic", "preferred", "--replica-assignment", "1:2"});
  EXPECT_TRUE(has(run("kafka-preferred-replica-election",
                      {"--path-to-json-file",
                       file_with(R"({"partitions":[{"topic":"preferred","partition":0}]})")}),
                  "Valid replica already elected for partitions preferred-0"));
  const std::string quorum = run("kafka-metadata-quorum", {"describe", "--status"}, 1);
  EXPECT_TRUE(has(quorum, "coordinated by ZooKeeper") && has(quorum, "Its controller is broker "))
      << quorum;

  const auto script = [](std::vector<std::string> command, int exit) {
    static int number = 0;
    Child child;
    child.start(std::move(command),
                cluster().directory() + "/script-" + std::to_string(++number) + ".log");
    EXPECT_EQ(child.wait(client_timeout_ms), exit) << child.output();
    return child.output();
  };
  EXPECT_EQ(script({"scripts/kafka-storage.sh", "random-uuid"}, 0).size(), 23u);
  const std::string home = cluster().directory() + "/another-kafka";
  std::filesystem::create_directories(home + "/bin");
  std::ofstream(home + "/bin/connect-standalone.sh") << "#!/bin/sh\necho started with $*\n";
  std::filesystem::permissions(home + "/bin/connect-standalone.sh",
                               std::filesystem::perms::owner_all);
  EXPECT_EQ(script({"/usr/bin/env", "KAFKA_HOME=" + home, "scripts/connect-standalone.sh",
                    "worker.properties"},
                   0),
            "started with worker.properties\n");
  EXPECT_TRUE(
      has(script({"/usr/bin/env", "KAFKA_HOME=" + home, "scripts/connect-mirror-maker.sh"}, 1),
          "there is no connect-mirror-maker.sh"));
}

TEST_F(AdministrationTools, AMeasurementOutlivesALeader) {
  run("kafka-topics", {"--create", "--topic", "steady", "--replica-assignment", "1:2"});
  Child producer;
  producer.start({"scripts/kafka-producer-perf-test.sh", "--topic", "steady", "--num-records",
                  "4000", "--record-size", "100", "--throughput", "1000", "--producer-props",
                  "bootstrap.servers=" + bootstrap(), "delivery.timeout.ms=20000"},
                 cluster().directory() + "/steady.log");
  ASSERT_TRUE(eventually(client_timeout_ms, [] {
    return !has(run("kafka-get-offsets", {"--topic", "steady"}), "steady:0:0\n");
  }));
  cluster().kill_broker(1);
  EXPECT_EQ(producer.wait(client_timeout_ms), 0) << producer.output();
  EXPECT_TRUE(has(producer.output(), "4000 records sent, ")) << producer.output();
  cluster().start_broker(1);
  cluster().wait_until_ready(1);
}

}  // namespace
}  // namespace quokka::administration_tools_test
