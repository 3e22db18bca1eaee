// Clients follow a failover long before the failed broker's ZooKeeper session expires.
#include "broker/journal/coordinator_partition.h"
#include "integration-tests/clients/cluster_fixture.h"
#include "integration-tests/clients/group_member.h"
#include "integration-tests/clients/transactional_client.h"
#include "protocol/client/blocking_client.h"
#include "protocol/messages/api_versions.h"
#include "protocol/messages/fetch.h"

namespace quokka::fast_failover_test {
namespace {

constexpr int32_t kPartitions = 3;

// Every wait is shorter than the ZooKeeper session and than librdkafka's default socket.timeout.ms.
class ClientsFollowFailover : public ClusterFixture<ClientsFollowFailover> {
 public:
  static ClusterOptions options() {
    ClusterOptions wanted = coordinator_options(
        {{"quokka.failover.silence.ms", "1500"},
         {"transaction.state.log.num.partitions", std::to_string(kCoordinatorPartitions)}});
    wanted.session_timeout_ms = 60'000;
    return wanted;
  }

 protected:
  // Each test gets a new cluster, because a failed broker loses its leaderships.
  static void SetUpTestSuite() {}
  static void TearDownTestSuite() {}
  void SetUp() override {
    ClusterFixture::SetUpTestSuite();
    KafkaAdmin(bootstrap()).create_topic_and_wait("t", kPartitions, 3);
  }
  void TearDown() override {
    ClusterFixture::TearDown();
    ClusterFixture::TearDownTestSuite();
  }

  static int leader_of(const std::string& topic, int32_t partition) {
    return znodes().partition_state(topic, partition).value().leader.value;
  }
  static int coordinator_of(const std::string& topic, const std::string& id) {
    EXPECT_TRUE(eventually(client_timeout_ms, [&] { return znodes().all_in_sync(topic); }));
    return leader_of(topic, coordinator_partition(id, kCoordinatorPartitions).value);
  }
  static std::string healthy_address(int victim) { return cluster().address(victim % 3 + 1); }
  static void write_to_each(KafkaProducer& producer, const std::string& value) {
    for (int32_t partition = 0; partition < kPartitions; ++partition)
      producer.send("t", partition, value);
    producer.flush_all_delivered();
  }
  // Returns the number of partitions in which the member has committed so many records.
  static int32_t partitions_at(const GroupMember& member, int64_t records) {
    int32_t count = 0;
    for (const auto& [partition, offset] : member.committed())
      if (offset >= records) ++count;
    return count;
  }
  static bool reaches(const GroupMember& member, int64_t records) {
    return eventually(client_timeout_ms,
                      [&] { return partitions_at(member, records) == kPartitions; });
  }
  // Returns a group that `broker` coordinates if `is_coordinator` is true, and otherwise one that
  // another broker coordinates.
  static std::string group_with(int broker, bool is_coordinator) {
    (void)committed_offsets(bootstrap(), "first", "t", 1);  // creates __consumer_offsets
    for (int n = 0; n < 100; ++n) {
      std::string group = "g" + std::to_string(n);
      if ((coordinator_of("__consumer_offsets", group) == broker) == is_coordinator) return group;
    }
    throw std::runtime_error("no group has such a coordinator");
  }
};

TEST_F(ClientsFollowFailover, AGroupKeepsItsGenerationWhenItsCoordinatorIsKilled) {
  const ClientKeys keys{{"session.timeout.ms", "45000"}};
  const GroupMember first(bootstrap(), "g", "t", keys), second(bootstrap(), "g", "t", keys);
  const auto have_committed = [&](int64_t records) {
    return eventually(client_timeout_ms, [&] {
      return partitions_at(first, records) + partitions_at(second, records) >= kPartitions;
    });
  };
  ASSERT_TRUE(eventually(client_timeout_ms, [&] {
    const size_t owned = first.assignment().size(), others = second.assignment().size();
    return owned > 0 && others > 0 && owned + others == size_t{kPartitions};
  }));
  KafkaProducer producer(bootstrap(), {{"enable.idempotence", "true"}});
  write_to_each(producer, "before");
  ASSERT_TRUE(have_committed(1));
  const int rebalances = first.rebalances() + second.rebalances();

  const int victim = coordinator_of("__consumer_offsets", "g");
  cluster().kill_broker(victim);
  // The member does not repeat a commit that fails, so it gets records until one succeeds.
  write_to_each(producer, "after");
  ASSERT_TRUE(eventually_slowly(client_timeout_ms, [&] {
    write_to_each(producer, "more");
    return partitions_at(first, 2) + partitions_at(second, 2) == kPartitions;
  })) << "the new coordinator accepts commits only from members of the current generation";
  EXPECT_EQ(first.rebalances() + second.rebalances(), rebalances);
  EXPECT_TRUE(znodes().registration(victim));
}

TEST_F(ClientsFollowFailover, ATransactionGoesOnWhenItsCoordinatorIsKilled) {
  TransactionalClient producer(bootstrap(), "id");
  producer.begin();
  producer.send("t", 0, "before");
  producer.flush();
  const int victim = coordinator_of("__transaction_state", "id");
  cluster().kill_broker(victim);
  producer.send("t", 1, "after");
  producer.commit();
  producer.begin();
  producer.send("t", 2, "next");
  producer.commit();
  EXPECT_EQ(await_committed_values(healthy_address(victim), "t", kPartitions, 3),
            (std::vector<std::string>{"before", "after", "next"}));
  EXPECT_TRUE(znodes().registration(victim));
}

TEST_F(ClientsFollowFailover, TheDocumentedConfigsLeaveAFrozenLeaderAndCoordinator) {
  const int victim = leader_of("t", 0);
  ClientKeys keys{{"socket.timeout.ms", "3000"}, {"enable.sparse.connections", "false"}};
  ClientKeys consumer_keys = keys;
  consumer_keys["coordinator.query.interval.ms"] = "1000";
  consumer_keys["session.timeout.ms"] = "45000";
  const GroupMember member(bootstrap(), group_with(victim, true), "t", consumer_keys);
  keys["request.timeout.ms"] = "2500";
  KafkaProducer plain(bootstrap(), keys);
  keys["enable.idempotence"] = "true";
  KafkaProducer idempotent(bootstrap(), keys);
  write_to_each(plain, "before");
  write_to_each(idempotent, "before");
  ASSERT_TRUE(reaches(member, 2));
  const int rebalances = member.rebalances();

  cluster().broker(victim).pause();
  idempotent.send("t", 0, "after");
  write_to_each(plain, "after");
  idempotent.flush_all_delivered();
  EXPECT_TRUE(eventually_slowly(client_timeout_ms, [&] {
    write_to_each(plain, "more");
    return partitions_at(member, 4) == kPartitions;
  }));
  EXPECT_EQ(member.rebalances(), rebalances);
  EXPECT_TRUE(znodes().registration(victim));
  cluster().kill_broker(victim);  // or the clients would wait for it when they close
}

// Newer releases of librdkafka can hang if a broker leaves the metadata, but Debian's does not.
// This test therefore also reads the metadata directly.
TEST_F(ClientsFollowFailover, AShortFreezeHidesNoBrokerClosesNoConnectionAndEndsNoTransaction) {
  const int victim = leader_of("t", 0);
  const auto consumer = make_committed_consumer(bootstrap(), group_with(victim, true), "t");
  TransactionalClient producer(bootstrap(), "id");
  producer.begin();
  producer.send("t", 0, "before");
  producer.commit();
  ASSERT_EQ(std::unique_ptr<RdKafka::Message>(consumer->consume(client_timeout_ms))->err(), 0);
  producer.begin();
  producer.send_offsets(*consumer);
  BlockingClient raw({.servers = *parse_servers(healthy_address(victim))}, [](const auto&) {});
  BlockingConnection* const connection = raw.any_broker().value();
  ASSERT_TRUE(raw.call<ApiVersionsResponse>(
      connection,
      ApiVersionsRequest{.client_software_name = "librdkafka", .client_software_version = "2.16"}));

  cluster().broker(victim).pause();
  producer.send("t", 0, "during");
  ASSERT_TRUE(eventually(client_timeout_ms, [&] { return leader_of("t", 0) != victim; }));
  EXPECT_FALSE(eventually_slowly(3500, [&] {
    if (!raw.call<FetchResponse>(connection, FetchRequest())) return true;
    const auto metadata = raw.call<MetadataResponse>(connection, MetadataRequest());
    return !metadata || metadata->message.brokers.size() < 3;
  }));
  cluster().broker(victim).resume();
  producer.send_offsets(*consumer);
  producer.commit();
  EXPECT_EQ(await_committed_values(bootstrap(), "t", 1, 2),
            (std::vector<std::string>{"before", "during"}));
  consumer->close();
}

}  // namespace
}  // namespace quokka::fast_failover_test
