// Links from Apache Kafka: docs/guides/migration.md with Kafka 4.4, and older releases as the
// source. `make mixed-test` lays out the releases of Kafka first.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include <fstream>
#include <sstream>

#include "integration-tests/clients/cluster_znodes.h"
#include "integration-tests/clients/group_member.h"
#include "integration-tests/clients/secure_clients.h"
#include "integration-tests/clients/transactional_client.h"
#include "integration-tests/cluster/local_cluster.h"
#include "integration-tests/faults/shell.h"
#include "integration-tests/promises/followed_guide.h"
#include "protocol/messages/offset_fetch.h"

namespace quokka::migration_test {
namespace {

using testing::HasSubstr;
using testing::UnorderedElementsAreArray;
using Values = std::vector<std::string>;

constexpr const char *kOrders = "orders", *kInvoices = "invoices";
constexpr const char *kApplication = "billing", *kJavaGroup = "audit";
constexpr int32_t kPartitions = 2;
constexpr int kTimeoutMs = 120'000;

// Returns the orders with the numbers [first, end).
Values orders(int first, int end, const std::string& prefix = "") {
  Values values;
  for (int number = first; number < end; ++number)
    values.push_back(fmt::format("{}order-{}", prefix, number));
  return values;
}

void send_all(const std::string& bootstrap, const std::string& topic, const Values& values,
              const ClientKeys& keys = {{"enable.idempotence", "true"}}) {
  KafkaProducer producer(bootstrap, keys);
  int32_t count = 0;
  for (const std::string& value : values) producer.send(topic, count++ % kPartitions, value);
  producer.flush_all_delivered(kTimeoutMs);
}

// The application: it starts, writes an invoice for each of `count` orders, and stops. Its
// transactions include the group's offsets, and each follows one that it aborts.
void bill_orders(const std::string& bootstrap, int count) {
  constexpr int kOrdersPerTransaction = 50;
  TransactionalClient producer(bootstrap, kApplication);
  const auto consumer = make_committed_consumer(bootstrap, kApplication, kOrders);
  for (int billed = 0; billed < count; billed += kOrdersPerTransaction) {
    producer.begin();
    producer.send(kInvoices, 0, "aborted");
    producer.flush();
    producer.abort();
    producer.begin();
    int taken = 0;
    ASSERT_TRUE(eventually(
        kTimeoutMs,
        [&] {
          for (; taken < kOrdersPerTransaction; ++taken) {
            const std::unique_ptr<RdKafka::Message> order(consumer->consume(100));
            if (order->err() != RdKafka::ERR_NO_ERROR) return false;
            const std::string value(static_cast<const char*>(order->payload()), order->len());
            producer.send(kInvoices, order->partition(), "invoice of " + value);
          }
          return true;
        }))
        << "The application got only " << billed + taken << " orders";
    producer.send_offsets(*consumer);
    producer.commit();
  }
  consumer->close();
}

// Includes the records of aborted transactions. librdkafka reports a missing timestamp as 0 in
// record format 0, and as -1 in format 2.
Values stored_records(const std::string& bootstrap, const std::string& topic) {
  Values records;
  for (const KafkaRecord& record :
       records_of(bootstrap, topic, kPartitions, RdKafka::Topic::OFFSET_BEGINNING,
                  {{"isolation.level", "read_uncommitted"}, {"check.crcs", "true"}}))
    records.push_back(fmt::format("{}@{} {} {}", record.partition, record.offset,
                                  std::max<int64_t>(record.timestamp_ms, 0),
                                  record.value.value_or("")));
  std::ranges::sort(records);
  return records;
}

// This librdkafka does not expose the leader epochs of committed offsets.
std::vector<int32_t> committed_epochs(const std::string& bootstrap, const std::string& group) {
  constexpr int16_t kLastVersionForOneGroup = 7;
  BlockingClient client({.servers = *parse_servers(bootstrap)}, [](const std::string&) {});
  const auto fetched = client.call_coordinator<OffsetFetchResponse>(
      group, OffsetFetchRequest{.group_id = group, .topics = std::nullopt},
      [](const OffsetFetchResponse& response) { return response.error_code; },
      kLastVersionForOneGroup);
  if (!fetched) throw std::runtime_error(fetched.error().message);
  std::vector<int32_t> epochs;
  for (const auto& topic : fetched->message.topics)
    for (const auto& partition : topic.partitions)
      epochs.push_back(partition.committed_leader_epoch.value);
  return epochs;
}

ShellResult run_tool(const std::string& arguments) {
  return shell(fmt::format("timeout {} '{}/quokka-tools' {}", kTimeoutMs / 1000,
                           built_programs_directory(), arguments));
}

// One Kafka broker and a cluster of Quokka. Applications use Kafka's PLAINTEXT listener as a super
// user. The link uses its SASL_SSL listener, with the ACLs that the guide grants.
class LinkFromKafka : public testing::Test {
 protected:
  void SetUp() override {
    const char* const tree = ::getenv("QUOKKA_KAFKA_TREE");
    if (!tree) GTEST_SKIP() << "QUOKKA_KAFKA_TREE names no tree of Apache Kafka: make mixed-test";
    tree_ = tree;
  }

  // `suffix` selects the release, as lay-out-kafka.sh names the directories.
  void start_clusters(const std::string& suffix) {
    tree_ += suffix;
    const bool has_kraft = suffix.starts_with("-4");
    kafka_ = std::make_unique<LocalCluster>(ClusterOptions{.brokers = 1,
                                                           .zookeepers = has_kraft ? 0 : 1,
                                                           .keys = small_internal_topics_,
                                                           .session_timeout_ms = 18'000,
                                                           .start_brokers = false,
                                                           .kafka_brokers = {1},
                                                           .kafka_tree = tree_});
    BrokerKeys keys = security_keys();
    if (has_kraft) format_for_kraft(keys);
    kafka_->start_broker(1, keys);
    ClusterOptions options{.brokers = 2, .keys = small_internal_topics_};
    options.keys["password.encoder.secret"] = "secret-of-the-brokers";
    quokka_ = std::make_unique<LocalCluster>(options);
    kafka_->wait_until_ready(1);
    guide_ = std::make_unique<FollowedGuide>("docs/guides/migration.md", quokka_->directory(),
                                             BrokerKeys{{"KAFKA", secure_}, {"QUOKKA", quokka()}});
    for (const char* topic : {kOrders, kInvoices})
      KafkaAdmin(kafka()).create_topic_and_wait(topic, kPartitions, 1);
    ASSERT_NO_FATAL_FAILURE(create_users());
    ASSERT_TRUE(guide_->follow("Give the link access to Kafka"));
  }

  BrokerKeys security_keys() const {
    const std::string keystore = certificates_.directory() + "/broker.p12";
    shell_or_throw(fmt::format("openssl pkcs12 -export -in {} -out {} -passout pass:keystore",
                               certificates_.broker(), keystore));
    return {{"listeners", "PLAINTEXT://" + kafka() + ",SASL_SSL://" + secure_},
            {"sasl.enabled.mechanisms", "SCRAM-SHA-512"},
            {"listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config",
             "org.apache.kafka.common.security.scram.ScramLoginModule required;"},
            {"ssl.keystore.type", "PKCS12"},
            {"ssl.keystore.location", keystore},
            {"ssl.keystore.password", "keystore"},
            {"authorizer.class.name", "kafka.security.authorizer.AclAuthorizer"},
            {"super.users", "User:ANONYMOUS;User:admin"}};
  }

  // Makes the broker its own controller.
  void format_for_kraft(BrokerKeys& keys) const {
    const std::string controller = fmt::format("127.0.0.1:{}", free_port());
    keys["listeners"] += ",CONTROLLER://" + controller;
    keys["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
    keys.insert({{"node.id", "1"},
                 {"process.roles", "broker,controller"},
                 {"controller.listener.names", "CONTROLLER"},
                 {"controller.quorum.voters", "1@" + controller},
                 {"listener.security.protocol.map",
                  "PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL,CONTROLLER:PLAINTEXT"},
                 {"log.dirs", kafka_->data_directory(1)}});
    const std::string path = kafka_->directory() + "/format.properties";
    std::ofstream file(path);
    for (const auto& [key, value] : keys) file << key << '=' << value << '\n';
    file.close();
    run_java("kafka.tools.StorageTool format --cluster-id bWlncmF0aW9uLXNvdXJjZQ --config " + path);
  }

  // Also writes the files that the guide expects its reader to have.
  void create_users() const {
    BlockingClient admin({.servers = *parse_servers(kafka())}, [](const std::string&) {});
    for (const std::string user : {"link", "admin"}) {
      ASSERT_NO_FATAL_FAILURE(add_user(admin, user, user + "-secret"));
      ASSERT_TRUE(eventually_slowly(kTimeoutMs, [&] {
        const SaslLogin login{"SCRAM-SHA-512", user, user + "-secret"};
        return BlockingClient(secure_settings(secure_, certificates_, login),
                              [](const std::string&) {})
            .any_broker()
            .ok();
      }));
    }
    std::filesystem::copy_file(certificates_.authority(), quokka_->directory() + "/ca.pem");
    std::ofstream(quokka_->directory() + "/admin.properties")
        << "security.protocol=SASL_SSL\nssl.truststore.type=PEM\nssl.truststore.location=ca.pem\n"
           "sasl.mechanism=SCRAM-SHA-512\n"
           "sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required "
           R"(username="admin" password="admin-secret";)";
  }

  std::string run_java(const std::string& arguments) const {
    return shell_or_throw(fmt::format(
        "timeout {} java -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp '{}/libs/*' {}",
        kTimeoutMs / 1000, tree_, arguments));
  }

  void expect_equal_records(const std::string& topic) const {
    const Values original = stored_records(kafka(), topic);
    EXPECT_THAT(original, testing::Not(testing::IsEmpty())) << topic;
    EXPECT_EQ(stored_records(quokka(), topic), original) << topic;
  }

  // A commit returns before Kafka has written its markers, and `promote` would see them arrive.
  void bill_orders_on_kafka(int count) {
    ASSERT_NO_FATAL_FAILURE(bill_orders(kafka(), count));
    billed_ += static_cast<size_t>(count);
    ASSERT_THAT(await_committed_values(kafka(), kInvoices, kPartitions, billed_),
                testing::SizeIs(billed_));
  }

  // The application billed 100 of 300 orders on Kafka before it stopped.
  void expect_application_to_continue() const {
    for (const char* topic : {kOrders, kInvoices}) expect_equal_records(topic);
    EXPECT_EQ(committed_offsets(quokka(), kApplication, kOrders, kPartitions),
              committed_offsets(kafka(), kApplication, kOrders, kPartitions));
    send_all(quokka(), kOrders, orders(300, 400));
    ASSERT_NO_FATAL_FAILURE(bill_orders(quokka(), 300));
    EXPECT_THAT(await_committed_values(quokka(), kInvoices, kPartitions, 400),
                UnorderedElementsAreArray(orders(0, 400, "invoice of ")));
  }

  std::string kafka() const { return kafka_->bootstrap(); }
  std::string quokka() const { return quokka_->bootstrap(); }

  const BrokerKeys small_internal_topics_ = {{"offsets.topic.num.partitions", "1"},
                                             {"transaction.state.log.num.partitions", "1"},
                                             {"log.cleaner.dedupe.buffer.size", "4194304"},
                                             {"auto.create.topics.enable", "false"}};
  const Certificates certificates_;
  const std::string secure_ = fmt::format("127.0.0.1:{}", free_port());
  std::string tree_;
  std::unique_ptr<LocalCluster> kafka_, quokka_;
  std::unique_ptr<FollowedGuide> guide_;
  size_t billed_ = 0;  // on Kafka
};

class MigrationGuideTest : public LinkFromKafka {
 protected:
  // Runs Kafka's console consumer. If it stopped before the log end, it would seek back, and commit
  // an offset without a leader epoch.
  Values audit_orders(const std::string& bootstrap, int count) const {
    std::istringstream lines(run_java(fmt::format(
        "org.apache.kafka.tools.consumer.ConsoleConsumer --bootstrap-server {} --topic {} "
        "--group {} --from-beginning --max-messages {} --timeout-ms 60000",
        bootstrap, kOrders, kJavaGroup, count)));
    Values values;
    for (std::string line; std::getline(lines, line);)
      if (line.starts_with("order-")) values.push_back(line);
    return values;
  }
};

TEST_F(MigrationGuideTest, ApplicationsMoveFromKafka44WithoutASkipOrARepeat) {
  ASSERT_NO_FATAL_FAILURE(start_clusters("-4.4.0"));
  // The restart raises the leader epochs above those that the mirrors will have.
  kafka_->stop_broker(1);
  kafka_->start_all_brokers();
  ASSERT_THAT(stored_records(kafka(), kOrders), testing::IsEmpty());  // Waits for the leaders.
  send_all(kafka(), kOrders, orders(0, 200));
  ASSERT_NO_FATAL_FAILURE(bill_orders_on_kafka(50));
  ASSERT_THAT(audit_orders(kafka(), 200), UnorderedElementsAreArray(orders(0, 200)));
  ASSERT_THAT(committed_epochs(kafka(), kJavaGroup),
              testing::ElementsAre(testing::Gt(0), testing::Gt(0)));

  ASSERT_TRUE(guide_->follow("Create the link"));
  ASSERT_TRUE(guide_->follow("Check the lag"));
  send_all(kafka(), kOrders, orders(200, 300));
  ASSERT_NO_FATAL_FAILURE(bill_orders_on_kafka(50));
  ASSERT_TRUE(guide_->follow("Stop the clients and promote"));

  ASSERT_NO_FATAL_FAILURE(expect_application_to_continue());
  kafka_->kill_all_brokers();
  EXPECT_THAT(audit_orders(quokka(), 200), UnorderedElementsAreArray(orders(200, 400)));
  ASSERT_TRUE(guide_->follow("Restart the clients"));
  EXPECT_THAT(guide_->remaining_sections(), testing::IsEmpty());
}

class OlderLinkSourceTest : public LinkFromKafka {
 protected:
  ShellResult link(const std::string& arguments) const {
    return run_tool(fmt::format("link {} --name kafka --bootstrap-server {}", arguments, quokka()));
  }

  // Each codec gets its own compressed messages, and the log begins inside one of them.
  void fill_old_topic(const std::string& topic, const std::string& format_version) const {
    KafkaAdmin admin(kafka());
    admin.create_topic_and_wait(topic, kPartitions, 1,
                                {{"message.format.version", format_version}});
    for (const std::string codec : {"gzip", "none", "snappy", "lz4"})
      send_all(kafka(), topic, orders(0, 100, codec),
               {{"compression.codec", codec}, {"linger.ms", "100"}});
    EXPECT_EQ(admin.delete_records(topic, 0, 7), 7);
  }

  void expect_recreated_topic_to_stop_its_mirror() const {
    const std::string topic = "replaced";
    KafkaAdmin admin(kafka());
    admin.create_topic_and_wait(topic, kPartitions, 1);
    send_all(kafka(), topic, orders(0, 10), {});
    const Values original = stored_records(kafka(), topic);
    ASSERT_TRUE(eventually_slowly(kTimeoutMs, [&] {
      const std::string status = link("status --partitions").output;
      return testing::Value(status, testing::ContainsRegex("replaced +0 +copying +5 .*\n"
                                                           "replaced +1 +copying +5 "));
    })) << link("status --partitions").output;
    ASSERT_EQ(admin.delete_topic(topic), RdKafka::ERR_NO_ERROR);
    ASSERT_TRUE(eventually_slowly(kTimeoutMs, [&] {
      return admin.create_topic(topic, kPartitions, 1) == RdKafka::ERR_NO_ERROR;
    }));
    send_all(kafka(), topic, orders(100, 200), {});
    ASSERT_TRUE(eventually_slowly(kTimeoutMs, [&] {
      return testing::Value(link("status").output, HasSubstr("was deleted and created again"));
    })) << link("status --partitions").output;
    EXPECT_THAT(link("status").output, testing::ContainsRegex("replaced +stopped"));
    const ShellResult promoted = link("promote --topic replaced --execute");
    EXPECT_EQ(promoted.status, 1) << promoted.output;
    const ShellResult failed_over = link("failover --topic replaced --execute");
    ASSERT_EQ(failed_over.status, 0) << failed_over.output;
    EXPECT_EQ(stored_records(quokka(), topic), original);
    // The source's new topic has no mirror, which would prevent the promotion of the whole link.
    const ShellResult excluded = link("alter --exclude-topic replaced --execute");
    ASSERT_EQ(excluded.status, 0) << excluded.output;
  }

  void migrate() {
    send_all(kafka(), kOrders, orders(0, 200));
    ASSERT_NO_FATAL_FAILURE(bill_orders_on_kafka(50));
    ASSERT_TRUE(guide_->follow("Create the link"));
    ASSERT_NO_FATAL_FAILURE(expect_recreated_topic_to_stop_its_mirror());
    send_all(kafka(), kOrders, orders(200, 300));
    ASSERT_NO_FATAL_FAILURE(bill_orders_on_kafka(50));
    ASSERT_TRUE(guide_->follow("Stop the clients and promote"));
    ASSERT_NO_FATAL_FAILURE(expect_application_to_continue());
  }
};

TEST_F(OlderLinkSourceTest, Kafka39) {
  ASSERT_NO_FATAL_FAILURE(start_clusters(""));
  migrate();
}

TEST_F(OlderLinkSourceTest, Kafka28WithOldRecordFormats) {
  ASSERT_NO_FATAL_FAILURE(start_clusters("-2.8.2"));
  fill_old_topic("format-0", "0.9.0");
  fill_old_topic("format-1", "0.10.2");
  ASSERT_NO_FATAL_FAILURE(migrate());
  for (const char* topic : {"format-0", "format-1"}) expect_equal_records(topic);
}

using MixedLinkDestinationTest = LinkFromKafka;

TEST_F(MixedLinkDestinationTest, CreateIsRejectedWhileABrokerRunsKafka) {
  const LocalCluster source({.brokers = 1});
  LocalCluster mixed({.brokers = 2,
                      .keys = small_internal_topics_,
                      .start_brokers = false,
                      .kafka_brokers = {2},
                      .kafka_tree = tree_});
  ClusterZnodes znodes(mixed.zookeeper_connect());
  const auto create = [&] {
    return run_tool(fmt::format(
        "link create --bootstrap-server {} --name east --source-bootstrap-server {} --topic '.*' "
        "--execute",
        mixed.bootstrap(), source.bootstrap()));
  };
  const auto expect_rejection = [&](int controller, const std::string& reason) {
    ASSERT_TRUE(eventually_slowly(kTimeoutMs, [&] {
      return znodes.controller() == controller &&
             KafkaAdmin(mixed.address(1)).metadata()->brokers()->size() == 2;
    }));
    const ShellResult rejected = create();
    EXPECT_EQ(rejected.status, 1);
    EXPECT_THAT(rejected.output, HasSubstr(reason + " does not know links"));
  };
  mixed.start_broker(2);
  mixed.wait_until_ready(2);
  ASSERT_TRUE(eventually(kTimeoutMs, [&] { return znodes.controller() == 2; }));
  mixed.start_all_brokers();
  ASSERT_NO_FATAL_FAILURE(expect_rejection(2, "The controller at " + mixed.address(2)));

  mixed.stop_broker(2);
  ASSERT_TRUE(eventually(kTimeoutMs, [&] { return znodes.controller() == 1; }));
  mixed.start_all_brokers();
  ASSERT_NO_FATAL_FAILURE(expect_rejection(1, "Broker 2"));

  mixed.stop_broker(2);
  mixed.start_in_place(2, false);
  mixed.wait_until_ready(2);
  const ShellResult created = create();
  EXPECT_EQ(created.status, 0) << created.output;
}

}  // namespace
}  // namespace quokka::migration_test
