// Share groups on real brokers. real-clients.sh tests them with the clients of Kafka 4.
#include <gmock/gmock.h>

#include "coord/znodes/broker.h"
#include "integration-tests/clients/cluster_fixture.h"
#include "integration-tests/clients/secure_clients.h"
#include "integration-tests/clients/transactional_client.h"
#include "integration-tests/queues/share_client.h"
#include "protocol/messages/alter_client_quotas.h"

namespace quokka {
namespace {

using Texts = std::vector<std::string>;

// Each test has a topic and a group of the same name.
class QueuesTest : public ClusterFixture<QueuesTest> {
 public:
  static ClusterOptions options() {
    return coordinator_options(
        {{"offsets.topic.num.partitions", "1"},
         {"transaction.state.log.num.partitions", "1"},
         {"share.coordinator.state.topic.num.partitions", "1"},
         {"group.share.assignment.interval.ms", "0"},
         {"quota.window.num", "2"},
         {"authorizer.class.name", "kafka.security.authorizer.AclAuthorizer"},
         {"allow.everyone.if.no.acl.found", "true"}});
  }

 protected:
  static void make_queue(const std::string& name, const Texts& values,
                         std::map<std::string, std::string> configs = {}) {
    KafkaAdmin(bootstrap()).create_topic_and_wait(name, 1, 3);
    configs.emplace("share.auto.offset.reset", "earliest");
    set_group_configs(cluster(), name, configs);
    append(name, 0, values);
  }
  static void append(const std::string& topic, int32_t partition, const Texts& values) {
    KafkaProducer producer(bootstrap());
    for (const std::string& value : values) producer.send(topic, partition, value);
    producer.flush_all_delivered();
  }
  static ShareClient member_of(const std::string& name, int32_t partition = 0) {
    return {bootstrap(), name, {name, PartitionIndex(partition)}};
  }
  // Returns each record as "value/delivery count".
  static Texts take(ShareClient& member, size_t count) {
    Texts texts;
    for (const ShareClient::Record& record : member.take(count)) {
      texts.push_back(record.value + "/" + std::to_string(record.delivery_count));
    }
    return texts;
  }
  static BlockingClient admin() {
    return {{.servers = *parse_servers(bootstrap())}, [](const std::string&) {}};
  }
};

TEST_F(QueuesTest, ReadCommittedSkipsAbortedRecordsAndWaitsForOpenTransactions) {
  make_queue("committed", {"plain"}, {{"share.isolation.level", "read_committed"}});
  TransactionalClient producer(bootstrap(), "writer");
  const auto begin_with = [&](const std::string& value) {
    producer.begin();
    producer.send("committed", 0, value);
    producer.flush();
  };
  begin_with("aborted");
  producer.abort();
  begin_with("late");
  ShareClient member = member_of("committed");
  member.join();
  EXPECT_EQ(take(member, 1), Texts{"plain/1"});
  EXPECT_TRUE(member.fetch().records.empty());
  producer.commit();
  EXPECT_EQ(take(member, 1), Texts{"late/1"});
}

TEST_F(QueuesTest, APartitionThatIsAddedLaterStartsAtOffsetZero) {
  make_queue("growing", {"old"}, {{"share.auto.offset.reset", "latest"}});
  ShareClient first = member_of("growing");
  first.join();
  ASSERT_TRUE(eventually(client_timeout_ms, [&] {
    append("growing", 0, {"new"});
    const std::vector<ShareClient::Record> records = first.fetch().records;
    for (const ShareClient::Record& record : records) EXPECT_EQ(record.value, "new");
    return !records.empty();
  }));
  first.leave();
  ASSERT_EQ(KafkaAdmin(bootstrap()).add_partitions("growing", 2), RdKafka::ERR_NO_ERROR);
  ShareClient second = member_of("growing", 1);
  append("growing", 1, {"a", "b"});
  second.join();
  EXPECT_EQ(take(second, 2), (Texts{"a/1", "b/1"}));
}

TEST_F(QueuesTest, ARejectedRecordBecomesADeadLetter) {
  KafkaAdmin(bootstrap())
      .create_topic_and_wait("dlq.letters", 1, 3,
                             {{"errors.deadletterqueue.group.enable", "true"}});
  make_queue("letters", {"good", "bad"},
             {{"errors.deadletterqueue.topic.name", "dlq.letters"},
              {"errors.deadletterqueue.copy.record.enable", "true"}});
  ShareClient member = member_of("letters");
  member.join();
  ASSERT_EQ(take(member, 2), (Texts{"good/1", "bad/1"}));
  EXPECT_EQ(member.acknowledge(0, QueueAck::accept), ErrorCode::NONE);
  EXPECT_EQ(member.acknowledge(1, QueueAck::reject), ErrorCode::NONE);
  std::vector<KafkaRecord> letters;
  ASSERT_TRUE(eventually(client_timeout_ms, [&] {
    letters = records_of(bootstrap(), "dlq.letters");
    return !letters.empty();
  }));
  EXPECT_EQ(letters[0].value, "bad");
  EXPECT_THAT(letters[0].headers, testing::Contains(testing::Pair("__dlq.errors.offset", "1")));
}

TEST_F(QueuesTest, ReadingNeedsPermissionsOnTheTopicAndTheGroup) {
  make_queue("guarded", {"a"});
  ShareClient member = member_of("guarded");
  member.join();
  ASSERT_EQ(take(member, 1), Texts{"a/1"});
  const auto fetch_fails_with = [&](ErrorCode error) {
    return eventually(client_timeout_ms, [&] { return member.fetch().error == error; });
  };
  // The first ACL of a resource ends the access of all other principals.
  BlockingClient client = admin();
  allow(client, "User:other", ResourceType::topic, "guarded", Operation::read);
  EXPECT_TRUE(fetch_fails_with(ErrorCode::TOPIC_AUTHORIZATION_FAILED));
  EXPECT_EQ(member.acknowledge(0, QueueAck::accept), ErrorCode::TOPIC_AUTHORIZATION_FAILED);
  allow(client, "User:other", ResourceType::group, "guarded", Operation::read);
  EXPECT_TRUE(fetch_fails_with(ErrorCode::GROUP_AUTHORIZATION_FAILED));
  EXPECT_EQ(member.acknowledge(0, QueueAck::accept), ErrorCode::GROUP_AUTHORIZATION_FAILED);
  EXPECT_TRUE(eventually(client_timeout_ms, [&] {
    return member.heartbeat().code() == ErrorCode::GROUP_AUTHORIZATION_FAILED;
  }));
}

TEST_F(QueuesTest, TheFetchQuotaThrottlesAShareConsumer) {
  make_queue("limited", {});
  using Entry = AlterClientQuotasRequest::EntryData;
  const std::vector<Entry::EntityData> entity{{"client-id", "limited"}};
  const std::vector<Entry::OpData> changes{{"consumer_byte_rate", 20'000, false}};
  const std::vector<Entry> entries{{entity, changes}};
  AlterClientQuotasRequest request;
  request.entries = entries;
  BlockingClient client = admin();
  ASSERT_TRUE(
      (*client.any_broker())->call<AlterClientQuotasResponse>(request, Duration::seconds(30)));
  ShareClient member = member_of("limited");
  member.join();
  EXPECT_TRUE(eventually(client_timeout_ms, [&] {
    append("limited", 0, {std::string(50'000, 'x')});
    return member.fetch().throttle_time_ms > 0;
  }));
}

TEST_F(QueuesTest, ABrokerWithoutShareGroupsIsNamedInTheError) {
  make_queue("gated", {"a"});
  ShareClient member = member_of("gated");
  member.join();
  // The address is that of an HTTP endpoint of this cluster, where no broker answers.
  const HostPort address = parse_servers(cluster().admin_address(1))->front();
  znodes::Broker older;
  older.endpoints = {*znodes::parse_endpoint("PLAINTEXT://" + address.str())};
  znodes().write("/brokers/ids/9", znodes::encode(older));
  Status status;
  ShareClient newcomer(bootstrap(), "new-group", {"gated", PartitionIndex(0)});
  EXPECT_TRUE(eventually(client_timeout_ms, [&] {
    status = newcomer.heartbeat();
    if (status) newcomer.leave();
    return !status.ok();
  }));
  // A group that has members goes on.
  EXPECT_TRUE(member.heartbeat().ok());
  EXPECT_EQ(take(member, 1), Texts{"a/1"});
  // The topics of later tests must not get a replica on broker 9.
  const auto metadata_lists = [&](size_t brokers) {
    return eventually(client_timeout_ms, [&] {
      const auto metadata = KafkaAdmin(bootstrap()).metadata();
      return metadata->brokers()->size() == brokers;
    });
  };
  EXPECT_TRUE(metadata_lists(4));
  znodes().remove("/brokers/ids/9");
  EXPECT_TRUE(metadata_lists(3));
  cluster().wait_for_metadata();
  ASSERT_EQ(status.code(), ErrorCode::INVALID_REQUEST);
  EXPECT_THAT(status.error().message, testing::HasSubstr("broker 9"));
  EXPECT_TRUE(eventually(client_timeout_ms, [&] { return newcomer.heartbeat().ok(); }));
}

TEST_F(QueuesTest, ConfirmedAcknowledgementsSurviveTheKillOfTheLeaderAndBothCoordinators) {
  make_queue("durable", {"held", "accepted", "released", "rejected"});
  ShareClient member = member_of("durable");
  member.join();
  ASSERT_EQ(take(member, 4).size(), 4u);
  ASSERT_EQ(member.acknowledge(1, QueueAck::accept), ErrorCode::NONE);
  ASSERT_EQ(member.acknowledge(2, QueueAck::release), ErrorCode::NONE);
  ASSERT_EQ(member.acknowledge(3, QueueAck::reject), ErrorCode::NONE);
  cluster().kill_all_brokers();
  cluster().start_all_brokers();
  append("durable", 0, {"new"});
  ShareClient next = member_of("durable");
  next.join();
  EXPECT_THAT(take(next, 3), testing::UnorderedElementsAre("held/1", "released/2", "new/1"));
}

}  // namespace
}  // namespace quokka
