// Kafka's own kafka-reassign-partitions moves replicas between the log directories of Quokka's
// brokers, under a producer with acks=all.
#include <gtest/gtest.h>
#include <stdlib.h>

#include <fstream>

#include "integration-tests/clients/two_directories.h"

namespace quokka::log_directories_test {
namespace {

// Returns a reassignment that changes only the log directories, not the brokers.
std::string reassignment(const TwoDirectories& brokers, const std::string& topic, int which) {
  std::string partitions;
  for (int32_t partition = 0; partition < TwoDirectories::partitions; ++partition) {
    std::string replicas, directories;
    for (int i = 0; i < TwoDirectories::brokers; ++i) {
      const int broker = (partition + i) % TwoDirectories::brokers + 1;
      replicas += (i > 0 ? "," : "") + std::to_string(broker);
      directories += (i > 0 ? ",\"" : "\"") + brokers.directory(broker, which) + "\"";
    }
    partitions += (partition > 0 ? "," : "") +
                  ("{\"topic\":\"" + topic + "\",\"partition\":" + std::to_string(partition)) +
                  ",\"replicas\":[" + replicas + "],\"log_dirs\":[" + directories + "]}";
  }
  return "{\"version\":1,\"partitions\":[" + partitions + "]}";
}

TEST(KafkasTools, MoveReplicasBetweenLogDirectories) {
  const char* tree = ::getenv("QUOKKA_KAFKA_TREE");
  if (!tree) GTEST_SKIP() << "QUOKKA_KAFKA_TREE names no tree of Apache Kafka: make mixed-test";
  TwoDirectories brokers;
  LocalCluster& cluster = brokers.cluster();
  const std::string topic = "moving", file = cluster.directory() + "/move.json";
  KafkaAdmin(cluster.bootstrap())
      .create_topic_and_wait(topic, TwoDirectories::partitions, TwoDirectories::brokers);
  SteadyProducer producer(cluster.bootstrap(), topic);
  const auto run = [&](const std::string& action) {
    Child tool;
    const std::string output = cluster.directory() + "/reassign" + action;
    std::filesystem::remove(output);
    tool.start({"java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-cp", std::string(tree) + "/libs/*",
                "org.apache.kafka.tools.reassign.ReassignPartitionsCommand", "--bootstrap-server",
                cluster.bootstrap(), "--reassignment-json-file", file, action},
               output);
    EXPECT_EQ(tool.wait(2 * client_timeout_ms), 0) << tool.output();
    return tool.output();
  };
  for (const int which : {1, 0}) {
    std::ofstream(file, std::ios::trunc) << reassignment(brokers, topic, which);
    const std::string executed = run("--execute");
    EXPECT_NE(executed.find("Successfully started moving log directory"), std::string::npos)
        << executed;
    std::string verified;
    EXPECT_TRUE(eventually(2 * client_timeout_ms, [&] {
      verified = run("--verify");
      return !verified.contains("still in progress");
    })) << verified;
    EXPECT_NE(verified.find("Reassignment of replica " + topic + "-0-1 completed successfully."),
              std::string::npos)
        << verified;
    EXPECT_TRUE(brokers.all_are_in(topic, which));
  }
  producer.stop();
  EXPECT_EQ(producer.missing(), "");
}

}  // namespace
}  // namespace quokka::log_directories_test
