// Provokes each problem once, and checks that the brokers report its cause with the right names.
#include <netinet/in.h>
#include <sys/socket.h>

#include <fstream>

#include "coord/causes/partition_causes.h"
#include "integration-tests/clients/group_member.h"
#include "integration-tests/clients/transactional_client.h"
#include "integration-tests/explanations/explained_cluster.h"
#include "integration-tests/faults/raw_transactions.h"
#include "integration-tests/promises/stored_cluster.h"
#include "protocol/client/blocking_client.h"
#include "protocol/client/http_client.h"
#include "protocol/messages/fetch.h"

namespace quokka {
namespace {

class ExplanationsTest : public ClusterFixture<ExplanationsTest> {
 public:
  static ClusterOptions options() {
    ClusterOptions wanted =
        coordinator_options({{"replica.lag.time.max.ms", "1000"},
                             {"authorizer.class.name", "kafka.security.authorizer.AclAuthorizer"},
                             {"allow.everyone.if.no.acl.found", "true"},
                             {"log.cleaner.backoff.ms", "200"},
                             {"max.connections.per.ip.overrides", "127.0.0.2:0"},
                             // With verification off, a producer can leave a hanging transaction.
                             {"transaction.partition.verification.enable", "false"}});
    // A paused broker stays registered for this long.
    wanted.session_timeout_ms = 60'000;
    wanted.has_own_zookeeper = true;
    wanted.tick_ms = 3000;  // a session timeout is at most 20 ticks
    return wanted;
  }

 protected:
  static std::string name(int broker) { return "Broker " + std::to_string(broker); }
  static int leader_of(const std::string& topic, int partition = 0) {
    return znodes().partition_state(topic, partition)->leader.value;
  }
  static int another_than(int broker) { return broker % 3 + 1; }
  static bool is_gone(int broker, const std::string& kind, const std::string& subject) {
    return eventually(2 * client_timeout_ms,
                      [&] { return !problem_told_by(cluster(), broker, kind, subject); });
  }
  // Waits until a broker's response to `question`, such as "topic=orders", contains `words`.
  static void expect_told(const std::string& question, const std::string& words, int broker = 1) {
    std::string told;
    EXPECT_TRUE(eventually(client_timeout_ms,
                           [&] {
                             told = page_body(cluster().page(broker, "/explain?" + question));
                             return told.contains(words);
                           }))
        << "not told: " << words << "\nbut: " << told;
  }
  static void commit(const std::string& group, const std::string& topic, int64_t offset) {
    const auto consumer = make_group_consumer(bootstrap(), group, {});
    const std::unique_ptr<RdKafka::TopicPartition> place(
        RdKafka::TopicPartition::create(topic, 0, offset));
    std::vector<RdKafka::TopicPartition*> places{place.get()};
    ASSERT_EQ(consumer->commitSync(places), RdKafka::ERR_NO_ERROR);
  }
};

TEST_F(ExplanationsTest, ABrokerThatWasStopped) {
  KafkaAdmin admin(bootstrap());
  admin.create_topic_and_wait("alone", 3, 1);
  admin.create_topic_and_wait("kept", 3, 3);
  admin.create_topic_and_wait("strict", 1, 3, {{"min.insync.replicas", "3"}});
  const int stopped = another_than(znodes().controller());
  int alone = 0;
  while (leader_of("alone", alone) != stopped) ASSERT_LT(++alone, 3);
  const std::string offline = "alone-" + std::to_string(alone);

  const std::string unsafe = cluster().page(stopped, "/health/safe-to-stop");
  EXPECT_EQ(unsafe.substr(9, 3), "503");
  EXPECT_NE(unsafe.find("strict-0: 2 in-sync replicas would be left, min.insync.replicas is 3"),
            std::string::npos)
      << unsafe;
  EXPECT_NE(unsafe.find(offline + ": 0 in-sync"), std::string::npos) << unsafe;
  EXPECT_EQ(unsafe.find("kept-"), std::string::npos) << unsafe;
  EXPECT_EQ(cluster().page(stopped, "/health/safe-to-stop?unavoidable=ignore").substr(9, 3), "200");

  ASSERT_EQ(cluster().stop_broker(stopped), 0);
  for (const int asked : {another_than(stopped), another_than(another_than(stopped))}) {
    const std::string cause = name(stopped) + " is not registered in ZooKeeper";
    const Problem refused = await_problem(cluster(), asked, "under-min-isr", "strict-0", cause);
    EXPECT_EQ(refused.severity, Severity::error);
    EXPECT_NE(refused.cause.find("Producers with acks=all are refused"), std::string::npos);
    EXPECT_TRUE(refused.since);
    EXPECT_EQ(await_problem(cluster(), asked, "under-replicated", "kept-0", cause).advice,
              start_or_decommission({BrokerId(stopped)}));
    const Problem leaderless =
        await_problem(cluster(), asked, "offline", offline,
                      "on broker " + std::to_string(stopped) + ", not registered");
    EXPECT_TRUE(leaderless.since);
  }
  const int asked = another_than(stopped);
  const std::string kept = page_body(cluster().page(asked, "/explain?topic=kept&partition=1"));
  EXPECT_NE(kept.find("WARNING kept-1 (under-replicated) since"), std::string::npos) << kept;
  EXPECT_EQ(kept.find("strict"), std::string::npos) << kept;

  ASSERT_EQ(KafkaAdmin(cluster().address(asked)).delete_topic("alone"), RdKafka::ERR_NO_ERROR);
  const Problem waiting = await_problem(cluster(), asked, "topic-not-deleted", "alone",
                                        "waits for broker " + std::to_string(stopped));
  EXPECT_TRUE(waiting.since);

  cluster().start_broker(stopped);
  cluster().wait_until_ready(stopped);
  EXPECT_TRUE(is_gone(asked, "topic-not-deleted", "alone"));
  EXPECT_TRUE(is_gone(asked, "under-replicated", "kept-0"));
  EXPECT_NE(page_body(cluster().page(asked, "/explain?client=nobody"))
                .find("No broker knows of anything"),
            std::string::npos);
  EXPECT_NE(page_body(cluster().page(asked, "/explain?topic=missing")).find("does not exist"),
            std::string::npos);
  EXPECT_EQ(cluster().page(asked, "/explain?topics=kept").substr(9, 3), "400");
}

TEST_F(ExplanationsTest, ZookeeperThatIsAway) {
  cluster().zookeeper(1).kill();
  const Problem away = await_problem(cluster(), 1, "zookeeper-unreachable", "broker 1",
                                     "no connection to ZooKeeper");
  EXPECT_EQ(away.severity, Severity::error);
  cluster().start_zookeeper(1);
  cluster().wait_for_zookeeper(1);
  for (const int broker : {1, 2, 3}) {
    EXPECT_TRUE(is_gone(broker, "zookeeper-unreachable", "broker " + std::to_string(broker)));
    cluster().wait_until_ready(broker);
  }
}

TEST_F(ExplanationsTest, ZookeeperThatHangs) {
  KafkaAdmin(bootstrap()).create_topic_and_wait("lonely", 3, 1);
  const int stopped = another_than(znodes().controller());
  ASSERT_EQ(cluster().stop_broker(stopped), 0);
  ASSERT_TRUE(eventually(client_timeout_ms, [&] {
    return page_body(cluster().page(another_than(stopped), "/explain?topic=lonely"))
        .contains("(offline)");
  }));
  cluster().zookeeper(1).pause();
  for (const int broker : {another_than(stopped), another_than(another_than(stopped))}) {
    const std::string missing = page_body(cluster().page(broker, "/explain?topic=missing"));
    EXPECT_NE(missing.find("It does not exist."), std::string::npos)
        << "broker " << broker << ": " << missing;
    const std::string lonely = page_body(cluster().page(broker, "/explain?topic=lonely"));
    EXPECT_NE(lonely.find("(offline)"), std::string::npos) << "broker " << broker << ": " << lonely;
  }
  cluster().zookeeper(1).resume();
  cluster().start_broker(stopped);
  cluster().wait_until_ready(stopped);
}

TEST_F(ExplanationsTest, AStopThatWaitsForAClient) {
  KafkaAdmin(bootstrap()).create_topic_and_wait("large", 1, 1);
  const int leader = leader_of("large");
  KafkaProducer producer(bootstrap());
  for (int i = 0; i < 40; ++i) producer.send("large", 0, std::string(900'000, 'x'));
  producer.flush_all_delivered();
  // This consumer fetches everything, but never reads the response.
  std::optional<BlockingClient> reader(
      std::in_place, BlockingClientSettings{.servers = *parse_servers(cluster().address(leader))},
      [](const std::string&) {});
  const Result<BlockingConnection*> connection = reader->any_broker();
  ASSERT_TRUE(connection);
  std::vector<FetchRequest::FetchTopic::FetchPartition> partitions(1);
  partitions[0].partition_max_bytes = 50'000'000;
  std::vector<FetchRequest::FetchTopic> topics(1);
  topics[0].topic = "large";
  topics[0].partitions = partitions;
  FetchRequest request;
  request.max_bytes = 50'000'000;
  request.topics = topics;
  ASSERT_TRUE((*connection)->tell(request, 11, Duration::millis(client_timeout_ms)).ok());
  cluster().broker(leader).terminate();
  EXPECT_TRUE(eventually(client_timeout_ms, [&] {
    return cluster().broker(leader).output().contains(
        "Waiting for clients that have not read their answers yet");
  }));
  reader.reset();
  EXPECT_EQ(cluster().broker(leader).wait(client_timeout_ms), 0);
  cluster().start_broker(leader);
  cluster().wait_until_ready(leader);
}

TEST_F(ExplanationsTest, ABrokerThatHangs) {
  KafkaAdmin(bootstrap()).create_topic_and_wait("followed", 3, 3);
  const int hanging = another_than(znodes().controller()), other = another_than(hanging);
  int partition = 0;
  while (leader_of("followed", partition) != other) ASSERT_LT(++partition, 3);
  cluster().broker(hanging).pause();
  KafkaProducer producer(cluster().address(other), {{"acks", "1"}});
  producer.send("followed", partition, "x");
  producer.flush_all_delivered();
  const std::string cause = name(hanging) + " is suspected to have failed: it does not respond to";
  await_problem(cluster(), other, "under-replicated", "followed-" + std::to_string(partition),
                cause);
  cluster().broker(hanging).resume();
  EXPECT_TRUE(is_gone(other, "under-replicated", "followed-" + std::to_string(partition)));
}

// With this callback, a consumer rebalances only when the application polls.
struct PolledRebalances final : RdKafka::RebalanceCb {
  void rebalance_cb(RdKafka::KafkaConsumer* consumer, RdKafka::ErrorCode error,
                    std::vector<RdKafka::TopicPartition*>& partitions) override {
    if (error == RdKafka::ERR__ASSIGN_PARTITIONS)
      consumer->assign(partitions);
    else
      consumer->unassign();
  }
};

TEST_F(ExplanationsTest, AGroupThatWaitsForAMember) {
  KafkaAdmin(bootstrap()).create_topic_and_wait("polled", 2, 3);
  PolledRebalances rebalances;
  const auto first =
      make_group_consumer(bootstrap(), "polling", {{"client.id", "busy"}}, &rebalances);
  ASSERT_EQ(first->subscribe({"polled"}), RdKafka::ERR_NO_ERROR);
  std::vector<RdKafka::TopicPartition*> assigned;
  ASSERT_TRUE(eventually(client_timeout_ms, [&] {
    delete first->consume(10);
    return first->assignment(assigned) == RdKafka::ERR_NO_ERROR && assigned.size() == 2;
  }));
  RdKafka::TopicPartition::destroy(assigned);
  // The first consumer has stopped polling, so it does not rejoin when the second one joins.
  const auto second = make_group_consumer(bootstrap(), "polling", {{"client.id", "new"}});
  ASSERT_EQ(second->subscribe({"polled"}), RdKafka::ERR_NO_ERROR);
  const Problem problem = await_problem(cluster(), 1, "group-rebalancing", "group polling",
                                        "these members join again: busy");
  EXPECT_NE(problem.cause.find("member new-"), std::string::npos) << problem.cause;
  EXPECT_TRUE(problem.since);
  ASSERT_TRUE(eventually(client_timeout_ms, [&] {
    delete first->consume(10);
    delete second->consume(10);
    const std::optional<ToldGroup> told = group_told_by(cluster(), 2, "polling");
    return told && told->state == "Stable" && told->members == 2;
  }));
  expect_told("group=polling", "The last rebalance began because:", 3);
}

TEST_F(ExplanationsTest, AGroupThatIsBehind) {
  KafkaAdmin(bootstrap()).create_topic_and_wait("read", 1, 3);
  const auto now_ms = std::chrono::duration_cast<std::chrono::milliseconds>(
                          std::chrono::system_clock::now().time_since_epoch())
                          .count();
  KafkaProducer producer(bootstrap());
  for (int i = 0; i < 10; ++i) {
    // Each record gets its own batch.
    producer.send("read", {0, -1, now_ms - (20 - i) * 100'000, std::nullopt, "x", {}});
    producer.flush_all_delivered();
  }
  const auto lag_becomes = [](int broker, int64_t records, double seconds_min, double seconds_max) {
    ToldGroup last;
    const bool found = eventually(client_timeout_ms, [&] {
      last = group_told_by(cluster(), broker, "behind").value_or(ToldGroup());
      return last.lag == records && last.lag_seconds && *last.lag_seconds >= seconds_min &&
             *last.lag_seconds <= seconds_max;
    });
    EXPECT_TRUE(found) << last.lag.value_or(-1) << " records, " << last.lag_seconds.value_or(-1)
                       << " s";
  };
  commit("behind", "read", 4);
  for (const int broker : {1, 2, 3}) lag_becomes(broker, 6, 1600, 1600 + 60);
  expect_told("",
              "It has 6 records to read. The oldest one is 26 min old. The group has no members.");
  ASSERT_TRUE(eventually(client_timeout_ms, [&] {
    const std::vector<int> brokers = cluster().broker_ids();
    return std::any_of(brokers.begin(), brokers.end(), [](int broker) {
      return cluster()
          .page(broker, "/metrics")
          .contains("kafka_consumergroup_lag{consumergroup=\"behind\",topic=\"read\"} 6");
    });
  }));

  // A transaction marker does not count as lag.
  TransactionalClient transactions(bootstrap(), "writer");
  transactions.begin();
  transactions.send("read", 0, "y");
  transactions.commit();
  commit("behind", "read", 11);
  lag_becomes(1, 1, 0, 0);
}

TEST_F(ExplanationsTest, AGroupThatDoesNotRead) {
  KafkaAdmin admin(bootstrap());
  admin.create_topic_and_wait("unread", 1, 3);
  KafkaProducer producer(bootstrap());
  for (int i = 0; i < 10; ++i) producer.send("unread", 0, "x");
  producer.flush_all_delivered();
  expect_told("group=stopped", "It does not exist");
  commit("stopped", "unread", 4);
  expect_told("group=stopped",
              "The group has no members, so nobody reads the 6 records left in unread-0");
  ASSERT_EQ(admin.delete_records("unread", 0, 8), 8);
  expect_told("group=stopped",
              "Records were deleted before the group had read them: unread-0 from offset 4 to 7");
}

TEST_F(ExplanationsTest, AGroupThatDoesNotCommit) {
  KafkaAdmin(bootstrap()).create_topic_and_wait("forgotten", 1, 3);
  KafkaProducer producer(bootstrap());
  producer.send("forgotten", 0, "x");
  producer.flush_all_delivered();
  const auto consumer = make_group_consumer(
      bootstrap(), "forgetful", {{"client.id", "forgets"}, {"enable.auto.commit", "false"}});
  ASSERT_EQ(consumer->subscribe({"forgotten"}), RdKafka::ERR_NO_ERROR);
  ASSERT_TRUE(eventually(client_timeout_ms, [&] {
    const std::unique_ptr<RdKafka::Message> message(consumer->consume(100));
    return message->err() == RdKafka::ERR_NO_ERROR;
  }));
  expect_told("group=forgetful",
              "Members do not commit offsets, though there are records to read: forgotten-0 (1 "
              "record left; forgets-");
}

TEST_F(ExplanationsTest, AGroupThatIsSlowerThanProducers) {
  KafkaAdmin(bootstrap()).create_topic_and_wait("flooded", 1, 3);
  KafkaProducer producer(bootstrap());
  const auto consumer = make_group_consumer(bootstrap(), "slow", {{"enable.auto.commit", "false"}});
  ASSERT_EQ(consumer->subscribe({"flooded"}), RdKafka::ERR_NO_ERROR);
  std::string told;
  EXPECT_TRUE(eventually(client_timeout_ms, [&] {
    for (int i = 0; i < 20; ++i) producer.send("flooded", 0, "x");
    producer.flush_all_delivered();
    const std::unique_ptr<RdKafka::Message> message(consumer->consume(100));
    if (message->err() == RdKafka::ERR_NO_ERROR) consumer->commitSync(message.get());
    told = page_body(cluster().page(1, "/explain?group=slow"));
    return told.contains("The group reads more slowly than producers write: flooded-0");
  })) << told;
}

TEST_F(ExplanationsTest, RecordsThatStay) {
  KafkaAdmin admin(bootstrap());
  admin.create_topic_and_wait("kept-long", 1, 3);
  admin.create_topic_and_wait("compacted", 1, 3, {{"cleanup.policy", "compact"}});
  KafkaProducer producer(bootstrap());
  producer.send("kept-long", {0, -1, 4'000'000'000'000, std::nullopt, "from 2096", {}});
  producer.send("compacted", {0, -1, 0, "key", "value", {}});
  producer.flush_all_delivered();
  expect_told("topic=kept-long",
              "has a record with the timestamp 2096-10-02T07:06:40Z, which is in the future");
  expect_told("topic=compacted", "all records are in the active segment");
  expect_told("topic=compacted", "cleanup.policy is compact");
}

TEST_F(ExplanationsTest, ALogThatCannotBeCleaned) {
  KafkaAdmin(bootstrap()).create_topic_and_wait("damaged", 1, 1, {{"segment.bytes", "1000"}});
  KafkaProducer producer(bootstrap());
  for (int i = 0; i < 5; ++i) {
    producer.send("damaged", {0, -1, 0, "key", std::string(900, 'x'), {}});
    producer.flush_all_delivered();
  }
  const int leader = leader_of("damaged");
  {
    std::fstream segment(cluster().data_directory(leader) + "/damaged-0/00000000000000000000.log",
                         std::ios::in | std::ios::out | std::ios::binary);
    ASSERT_TRUE(segment.seekp(500).put('y'));
  }
  znodes().change_config("topics/damaged", {{"segment.bytes", "1000"},
                                            {"cleanup.policy", "compact"},
                                            {"min.cleanable.dirty.ratio", "0.01"}});
  const Problem problem = await_problem(cluster(), another_than(leader), "log-not-cleaned",
                                        "damaged-0", "The log cleaner cannot compact the log");
  EXPECT_NE(problem.cause.find("CRC"), std::string::npos) << problem.cause;
  EXPECT_TRUE(problem.since);
}

TEST_F(ExplanationsTest, ATransactionThatHangs) {
  KafkaAdmin(bootstrap()).create_topic_and_wait("stuck", 1, 3);
  RawTransactions producer(bootstrap(), "late", "stuck");
  producer.init();
  ASSERT_EQ(producer.produce("x", 0), ErrorCode::NONE)
      << "though the coordinator was not told of the partition";
  expect_told("topic=stuck", "No transaction coordinator knows of it, so it never ends by itself");
  expect_told("topic=stuck",
              "kafka-transactions.sh abort --topic stuck --partition 0 --start-offset 0");
  output_of({"scripts/kafka-transactions.sh", "--bootstrap-server", bootstrap(), "abort", "--topic",
             "stuck", "--partition", "0", "--start-offset", "0"});
  EXPECT_TRUE(eventually(client_timeout_ms, [&] {
    return page_body(cluster().page(1, "/explain?topic=stuck")).find("(transaction") ==
           std::string::npos;
  }));
}

TEST_F(ExplanationsTest, ATransactionThatIsOpen) {
  KafkaAdmin(bootstrap()).create_topic_and_wait("paid", 1, 3);
  TransactionalClient payments(bootstrap(), "payments");
  payments.begin();
  payments.send("paid", 0, "x");
  payments.flush();
  std::string told;
  EXPECT_TRUE(eventually(client_timeout_ms, [&] {
    told = page_body(cluster().page(1, "/explain?topic=paid"));
    return told.contains("transactional id payments");
  })) << told;
  EXPECT_NE(told.find("see nothing from offset 0 on"), std::string::npos) << told;
  payments.commit();
  EXPECT_TRUE(eventually(client_timeout_ms, [&] {
    return page_body(cluster().page(1, "/explain?topic=paid")).find("payments") ==
           std::string::npos;
  }));
}

TEST_F(ExplanationsTest, AClientThatIsThrottled) {
  KafkaAdmin(bootstrap()).create_topic_and_wait("limited", 1, 1);
  znodes().change_config("clients/greedy", {{"producer_byte_rate", "10000"}});
  KafkaProducer producer(bootstrap(), {{"client.id", "greedy"}, {"acks", "1"}});
  const auto is_told = [&] {
    const std::optional<Problem> told =
        problem_told_by(cluster(), 1, "client-throttled", "client greedy");
    return told && told->cause.contains("its quota producer_byte_rate allows 10000");
  };
  // Brokers cache their findings for a few seconds. A client that kept producing during that time
  // would be throttled for minutes.
  const auto is_told_after_a_record = [&] {
    producer.send("limited", 0, std::string(100'000, 'x'));
    return eventually(3'000, is_told);
  };
  EXPECT_TRUE(eventually(client_timeout_ms, is_told_after_a_record))
      << page_body(cluster().page(1, "/explain?client=greedy"));
  znodes().change_config("clients/greedy", {});
  producer.flush_all_delivered();
}

TEST_F(ExplanationsTest, AClientThatLacksRights) {
  KafkaAdmin(bootstrap()).create_topic_and_wait("private", 1, 3);
  output_of({"scripts/kafka-acls.sh", "--bootstrap-server", bootstrap(), "--add",
             "--allow-principal", "User:owner", "--operation", "All", "--topic", "private"});
  KafkaProducer producer(bootstrap(), {{"client.id", "intruder"}});
  ASSERT_TRUE(eventually(client_timeout_ms, [&] {
    producer.send("private", 0, "x");
    return producer.flush().back().error == RdKafka::ERR_TOPIC_AUTHORIZATION_FAILED;
  }));
  expect_told("client=intruder",
              "It was denied the operation Describe on Topic private, which it needs for Metadata, "
              "because no rule allows it");
}

// Connects from 127.0.0.2.
struct SocketsOfAnotherHost final : RdKafka::SocketCb {
  int socket_cb(int domain, int type, int protocol) override {
    const int fd = ::socket(domain, type, protocol);
    sockaddr_in from{};
    from.sin_family = AF_INET;
    from.sin_addr.s_addr = htonl(INADDR_LOOPBACK + 1);
    EXPECT_EQ(::bind(fd, reinterpret_cast<const sockaddr*>(&from), sizeof from), 0);
    return fd;
  }
};

TEST_F(ExplanationsTest, AClientBeyondALimitOfConnections) {
  SocketsOfAnotherHost sockets;
  const auto consumer =
      make_group_consumer(bootstrap(), "crowded", {{"log_level", "0"}}, nullptr, &sockets);
  expect_told("client=127.0.0.2", "raise max.connections.per.ip");
}

TEST_F(ExplanationsTest, AClientThatSpeaksAnotherProtocol) {
  // This simulates a browser that is pointed at the Kafka port.
  (void)fetch_http(
      {"http://" + cluster().address(2), nullptr, Duration::millis(client_timeout_ms)});
  std::string told;
  EXPECT_TRUE(eventually(client_timeout_ms, [&] {
    told = page_body(cluster().page(1, "/explain?client=127.0.0.1"));
    return told.contains("speaks HTTP, not the Kafka protocol");
  })) << told;
}

}  // namespace
}  // namespace quokka
