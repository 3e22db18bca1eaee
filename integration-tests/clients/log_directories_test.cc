// Tests AlterReplicaLogDirs: replicas move between log directories while a producer writes with
// acks=all, and the moves survive a kill -9.
#include <gtest/gtest.h>

#include <iostream>

#include "integration-tests/clients/two_directories.h"
#include "protocol/client/blocking_client.h"
#include "protocol/messages/alter_replica_log_dirs.h"
#include "protocol/messages/describe_log_dirs.h"

namespace quokka::log_directories_test {
namespace {

template <class Response, class Request>
void ask(const LocalCluster& cluster, int broker, const Request& request,
         const std::function<void(const Response&)>& look) {
  BlockingClient client({.servers = *parse_servers(cluster.address(broker))},
                        [](const std::string&) {});
  const Result<BlockingConnection*> connection = client.any_broker();
  ASSERT_TRUE(connection.ok()) << connection.error().message;
  const auto answer = (*connection)->template call<Response>(request, Duration::seconds(60));
  ASSERT_TRUE(answer.ok()) << answer.error().message;
  look(answer->message);
}

class LogDirectoriesTest : public testing::Test {
 protected:
  void TearDown() override {
    if (!HasFailure()) return;
    std::cout << "What the brokers say is wrong:\n" << brokers_.cluster().explanation() << '\n';
  }

  void move_all(int broker, const std::string& topic, int which,
                ErrorCode expected = ErrorCode::NONE) {
    using Directory = AlterReplicaLogDirsRequest::AlterReplicaLogDir;
    std::vector<PartitionIndex> partitions;
    for (int32_t i = 0; i < TwoDirectories::partitions; ++i)
      partitions.push_back(PartitionIndex(i));
    const std::vector<Directory::AlterReplicaLogDirTopic> topics{{topic, partitions}};
    const std::string path = brokers_.directory(broker, which);
    const std::vector<Directory> directories{{path, topics}};
    AlterReplicaLogDirsRequest request;
    request.dirs = directories;
    ask<AlterReplicaLogDirsResponse>(
        brokers_.cluster(), broker, request, [&](const AlterReplicaLogDirsResponse& answer) {
          ASSERT_EQ(answer.results.size(), 1u);
          ASSERT_EQ(answer.results[0].partitions.size(), partitions.size());
          for (const auto& each : answer.results[0].partitions)
            EXPECT_EQ(each.error_code, expected);
        });
  }
  void move_all(const std::string& topic, int which) {
    for (int broker = 1; broker <= TwoDirectories::brokers; ++broker)
      move_all(broker, topic, which);
  }
  bool arrived(const std::string& topic, int which) {
    return eventually(2 * client_timeout_ms, [&] { return brokers_.all_are_in(topic, which); });
  }

  TwoDirectories brokers_;
};

TEST_F(LogDirectoriesTest, ReplicasMoveWhileTheyAreWritten) {
  const std::string topic = "moving";
  LocalCluster& cluster = brokers_.cluster();
  KafkaAdmin(cluster.bootstrap())
      .create_topic_and_wait(topic, TwoDirectories::partitions, TwoDirectories::brokers,
                             {{"segment.bytes", "1000000"}});
  SteadyProducer producer(cluster.bootstrap(), topic);
  ASSERT_TRUE(eventually(client_timeout_ms, [&] { return producer.sent() >= 2000; }));
  for (const int which : {1, 0, 1}) {
    move_all(topic, which);
    ASSERT_TRUE(arrived(topic, which)) << which;
  }
  // A broker is killed while its replicas are moving, and resumes the moves after its restart.
  move_all(topic, 0);
  cluster.kill_broker(2);
  cluster.start_broker(2);
  cluster.wait_until_ready(2);
  ASSERT_TRUE(arrived(topic, 0));
  EXPECT_GT(producer.stop(), 2000);
  EXPECT_EQ(producer.missing(), "");
  DescribeLogDirsRequest all;
  ask<DescribeLogDirsResponse>(cluster, 1, all, [&](const DescribeLogDirsResponse& answer) {
    for (const auto& directory : answer.results)
      for (const auto& each : directory.topics)
        if (each.name == topic) {
          EXPECT_EQ(directory.log_dir, brokers_.directory(1, 0));
          EXPECT_EQ(each.partitions.size(), static_cast<size_t>(TwoDirectories::partitions));
          for (const auto& partition : each.partitions) EXPECT_FALSE(partition.is_future_key);
        }
  });
}

TEST_F(LogDirectoriesTest, ATopicIsCreatedWhereItWasWanted) {
  for (int broker = 1; broker <= TwoDirectories::brokers; ++broker)
    move_all(broker, "wanted", 1, ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
  KafkaAdmin(brokers_.cluster().bootstrap())
      .create_topic_and_wait("wanted", TwoDirectories::partitions, TwoDirectories::brokers);
  EXPECT_TRUE(arrived("wanted", 1));
}

}  // namespace
}  // namespace quokka::log_directories_test
