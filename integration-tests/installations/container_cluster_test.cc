// The ids and the internal topics of containers that set neither.
#include <array>
#include <future>

#include "integration-tests/clients/transactional_client.h"
#include "integration-tests/cluster/local_cluster.h"
#include "integration-tests/installations/installations_fixture.h"

namespace quokka {
namespace {

constexpr const char* kMinimalVariables = R"(
    KAFKA_ZOOKEEPER_CONNECT=@ZOOKEEPER@
    KAFKA_LISTENERS=PLAINTEXT://127.0.0.1:@PORT1@
    KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS=2
    KAFKA_TRANSACTION_STATE_LOG_NUM_PARTITIONS=2)";

// Commits a transaction and reads it as a member of a group, which needs both internal topics.
void use_both_coordinators(const std::string& bootstrap) {
  KafkaAdmin(bootstrap).create_topic_and_wait("orders", 1, 1);
  const auto consumer = make_committed_consumer(bootstrap, "billing", "orders");
  TransactionalClient producer(bootstrap, "shop");
  producer.begin();
  producer.send("orders", 0, "paid");
  producer.commit();
  EXPECT_TRUE(eventually(client_timeout_ms, [&] {
    return std::unique_ptr<RdKafka::Message>(consumer->consume(100))->err() ==
           RdKafka::ERR_NO_ERROR;
  }));
  EXPECT_EQ(consumer->commitSync(), RdKafka::ERR_NO_ERROR);
  consumer->close();
}

std::vector<size_t> internal_replication_factors(const std::string& bootstrap) {
  std::vector<size_t> factors;
  const auto metadata = KafkaAdmin(bootstrap).metadata();
  for (const RdKafka::TopicMetadata* topic : *metadata->topics())
    if (topic->topic().starts_with("__"))
      factors.push_back(topic->partitions()->front()->replicas()->size());
  return factors;
}

TEST_F(InstallationsTest, ASingleContainerServesGroupsAndTransactions) {
  run_container(kMinimalVariables);
  const std::string bootstrap = machine.expand("127.0.0.1:@PORT1@");
  use_both_coordinators(bootstrap);
  EXPECT_EQ(internal_replication_factors(bootstrap), (std::vector<size_t>{1, 1}));
}

TEST_F(InstallationsTest, TheDevelopmentImageReplacesAKraftNodeAndKeepsItsData) {
  machine.lay_out_image();
  ASSERT_EQ(machine.run("", {"scripts/package/container/lay-out-development.sh", "@ROOT@"}), 0);
  const std::string bootstrap = machine.expand("127.0.0.1:@PORT1@");
  for (const bool is_new : {true, false}) {
    machine.start(R"(KAFKA_PROCESS_ROLES=broker,controller
KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER
KAFKA_LISTENERS=PLAINTEXT://127.0.0.1:@PORT1@,CONTROLLER://127.0.0.1:@PORT2@
KAFKA_QUOKKA_ADMIN_PORT=-1
KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS=2
KAFKA_TRANSACTION_STATE_LOG_NUM_PARTITIONS=2
KAFKA_QUOKKA_HEALTH_PORT=-1
QUOKKA_ZOOKEEPER_PORT=@PORT3@)",
                  {"@ROOT@/etc/kafka/docker/run"});
    ASSERT_TRUE(eventually(60'000, [&] {
      return machine.process().output().contains("from RECOVERY to RUNNING");
    })) << machine.process().output();
    if (is_new) use_both_coordinators(bootstrap);
    EXPECT_EQ(internal_replication_factors(bootstrap), (std::vector<size_t>{1, 1}));
    machine.process().terminate();
    EXPECT_EQ(machine.process().wait(60'000), 0);
  }
}

TEST_F(InstallationsTest, TheDevelopmentImageWaitsForALocalZookeeperOnlyForAWhile) {
  machine.lay_out_image();
  ASSERT_EQ(machine.run("", {"scripts/package/container/lay-out-development.sh", "@ROOT@"}), 0);
  machine.start(R"(KAFKA_ZOOKEEPER_CONNECT=127.0.0.1:@PORT3@
KAFKA_ZOOKEEPER_CONNECTION_TIMEOUT_MS=500
KAFKA_LISTENERS=PLAINTEXT://127.0.0.1:@PORT1@
KAFKA_QUOKKA_ADMIN_PORT=-1
KAFKA_QUOKKA_HEALTH_PORT=-1)",
                {"@ROOT@/etc/kafka/docker/run"});
  EXPECT_EQ(machine.process().wait(60'000), 1);
  const std::string output = machine.process().output();
  const size_t gave_up = output.find("Starting the broker anyway.");
  ASSERT_NE(gave_up, std::string::npos) << output;
  EXPECT_NE(output.find("zookeeper.connect", gave_up), std::string::npos) << output;
}

TEST_F(InstallationsTest, ThreeContainersReplicateOffsetsThoughAClientWaitsAtTheFirst) {
  std::array<Installation, 2> others;
  for (Installation& each : others) prepare(each);
  run_container(kMinimalVariables);
  const std::string bootstrap = machine.expand("127.0.0.1:@PORT1@");
  auto client = std::async(std::launch::async, use_both_coordinators, bootstrap);
  ASSERT_TRUE(eventually(client_timeout_ms, [&] {
    return machine.process().output().contains("Delaying the creation of");
  }));
  for (Installation& each : others) start_container(each, kMinimalVariables);
  client.get();
  EXPECT_EQ(KafkaAdmin(bootstrap).metadata()->brokers()->size(), 3U);
  EXPECT_EQ(internal_replication_factors(bootstrap), (std::vector<size_t>{3, 3}));
}

}  // namespace
}  // namespace quokka
