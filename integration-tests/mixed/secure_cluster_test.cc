// Quokka's brokers and Apache Kafka's in one cluster that uses TLS, SCRAM and an authorizer, also
// between the brokers.
#include <algorithm>

#include "coord/znodes/config.h"
#include "integration-tests/clients/secure_clients.h"
#include "integration-tests/faults/reassignment.h"
#include "integration-tests/mixed/mixed_fixture.h"
#include "protocol/messages/alter_partition_reassignments.h"
#include "protocol/messages/delete_acls.h"

namespace quokka::secure_cluster_test {
namespace {

constexpr const char *kMechanism = "SCRAM-SHA-512", *kPassword = "of brokers";
constexpr int kPartitions = 3;

class SecureMixedTest : public MixedFixture {
 protected:
  void SetUp() override {
    MixedFixture::SetUp();
    if (IsSkipped()) return;
    ClusterOptions options = options_.cluster;
    options.start_brokers = false;
    options.keys_of = [this](int, int port) { return broker_keys(port); };
    cluster_ = std::make_unique<LocalCluster>(options);
    znodes_ = std::make_unique<ClusterZnodes>(cluster_->zookeeper_connect());
    // Create the brokers' own user before the first broker starts, as kafka-configs.sh --zookeeper
    // does.
    const Bytes salt = bytes_of("some salt");
    const std::vector<uint8_t> salted =
        derive_key(Digest::sha512, kPassword, salt, kScramIterationsMin);
    const ScramCredential credential = make_scram_credential(
        Digest::sha512, {salt.begin(), salt.end()}, salted, kScramIterationsMin);
    for (const char* parent : {"/config", "/config/users"}) znodes_->write(parent, "");
    znodes_->write("/config/users/broker",
                   znodes::encode_config({{kMechanism, encode(credential)}}));
    for (const int id : {1, 2, 3}) cluster_->start_broker(id);
    ASSERT_TRUE(eventually(LocalCluster::ready_timeout_ms,
                           [&] { return znodes_->children("/brokers/ids").size() == 3; }));
  }

  BrokerKeys broker_keys(int port) const {
    return {{"listeners", "SASL_SSL://127.0.0.1:" + std::to_string(port)},
            {"security.inter.broker.protocol", "SASL_SSL"},
            {"sasl.enabled.mechanisms", kMechanism},
            {"sasl.mechanism.inter.broker.protocol", kMechanism},
            {"listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config",
             std::string("org.apache.kafka.common.security.scram.ScramLoginModule required "
                         "username=\"broker\" password=\"") +
                 kPassword + "\";"},
            {"ssl.keystore.type", "PEM"},
            {"ssl.keystore.location", certificates_.broker()},
            {"ssl.truststore.type", "PEM"},
            {"ssl.truststore.location", certificates_.authority()},
            {"authorizer.class.name", "kafka.security.authorizer.AclAuthorizer"},
            {"super.users", "User:broker"}};
  }

  std::unique_ptr<BlockingClient> admin_at(const std::string& servers) const {
    return std::make_unique<BlockingClient>(
        secure_settings(servers, certificates_, {kMechanism, "broker", kPassword}),
        [](const std::string&) {});
  }
  ClientKeys keys_of(const std::string& user, const std::string& password) const {
    return secure_client(certificates_, kMechanism, user, password);
  }

  void move_controller(int id) {
    ASSERT_TRUE(eventually(Scene::heal_timeout_ms, [&] {
      if (znodes_->controller() == id) return true;
      znodes_->remove("/controller");
      return eventually(2000, [&] { return znodes_->controller() > 0; }) &&
             znodes_->controller() == id;
    }));
  }
  // Retries, because the metadata may still name the previous controller.
  void create_topic(const std::string& topic) {
    ASSERT_TRUE(eventually(Scene::heal_timeout_ms, [&] {
      const RdKafka::ErrorCode created =
          KafkaAdmin(cluster_->bootstrap(), keys_of("broker", kPassword))
              .create_topic(topic, kPartitions, 3, {{"min.insync.replicas", "2"}});
      return created == RdKafka::ERR_NO_ERROR || created == RdKafka::ERR_TOPIC_ALREADY_EXISTS;
    }));
  }

  // Waits until every broker returns `error` to this user for the topic.
  void expect_everywhere(const std::string& user, const std::string& topic, ErrorCode error) const {
    for (const int id : cluster_->broker_ids())
      EXPECT_TRUE(eventually(Scene::heal_timeout_ms,
                             [&] {
                               return metadata_error(cluster_->address(id), certificates_,
                                                     {kMechanism, user, kPassword}, topic) == error;
                             }))
          << kind(id) << ' ' << id << " does not answer " << name(error) << " to " << user;
  }

  void forbid_all(BlockingClient& admin, const std::string& principal) const {
    std::vector<DeleteAclsRequest::DeleteAclsFilter> filters = {
        {1, std::nullopt, 1, principal, std::nullopt, 1, 1}};
    DeleteAclsRequest request;
    request.filters = filters;
    const Result<BlockingConnection*> connection = admin.any_broker();
    ASSERT_TRUE(connection) << connection.error().message;
    const auto answer = (*connection)->call<DeleteAclsResponse>(request, Duration::seconds(30));
    ASSERT_TRUE(answer) << answer.error().message;
    EXPECT_GT(answer->message.filter_results[0].matching_acls.size(), 0u);
  }

  void reassign_all(const std::string& topic, const ReplicaPlan& plan) const {
    std::vector<std::vector<BrokerId>> replicas;
    replicas.reserve(plan.size());
    std::vector<AlterPartitionReassignmentsRequest::ReassignableTopic::ReassignablePartition>
        partitions;
    for (const auto& [partition, brokers] : plan) {
      std::vector<BrokerId>& ids = replicas.emplace_back();
      std::transform(brokers.begin(), brokers.end(), std::back_inserter(ids),
                     [](int id) { return BrokerId(id); });
      partitions.push_back({PartitionIndex(partition), Array<BrokerId>(ids)});
    }
    std::vector<AlterPartitionReassignmentsRequest::ReassignableTopic> topics = {
        {topic, partitions}};
    AlterPartitionReassignmentsRequest request;
    request.topics = topics;
    const auto answer = admin_at(cluster_->bootstrap())
                            ->call_controller<AlterPartitionReassignmentsResponse>(
                                request, [](const auto& response) {
                                  return response.error_code == ErrorCode::NOT_CONTROLLER;
                                });
    ASSERT_TRUE(answer) << answer.error().message;
    ASSERT_EQ(answer->message.error_code, ErrorCode::NONE);
    EXPECT_TRUE(
        eventually(Scene::heal_timeout_ms, [&] { return is_reassigned(*znodes_, topic, plan); }));
  }

  const Certificates certificates_;
  std::unique_ptr<LocalCluster> cluster_;
  std::unique_ptr<ClusterZnodes> znodes_;
};

// The controller creates the users, and the other kind of broker creates the ACLs: a literal one in
// one round, and a prefixed one in the other.
TEST_P(SecureMixedTest, UsersAndRulesOfEitherKindCountAtAll) {
  for (const int controller : {one_of_quokka(), one_of_kafka()}) {
    SCOPED_TRACE("controller: " + kind(controller));
    move_controller(controller);
    const int other = headed_by(controller)[1];
    const std::string topic = "orders-" + std::to_string(controller),
                      user = "user-" + std::to_string(controller), principal = "User:" + user;
    create_topic(topic);
    add_user(*admin_at(cluster_->bootstrap()), user, kPassword);
    expect_everywhere(user, topic, ErrorCode::TOPIC_AUTHORIZATION_FAILED);

    const std::unique_ptr<BlockingClient> admin = admin_at(cluster_->address(other));
    const bool by_prefix = controller == one_of_kafka();
    const std::string pattern = by_prefix ? topic.substr(0, topic.size() - 1) : topic;
    for (const Operation operation : {Operation::write, Operation::read})
      allow(*admin, principal, ResourceType::topic, pattern, operation,
            by_prefix ? PatternKind::prefixed : PatternKind::literal);
    expect_everywhere(user, topic, ErrorCode::NONE);

    // Each broker leads a partition, and each is a follower of the others.
    KafkaProducer producer(cluster_->bootstrap(), keys_of(user, kPassword));
    for (int i = 0; i < 300; ++i) producer.send(topic, i % kPartitions, std::to_string(i));
    producer.flush_all_delivered();
    EXPECT_EQ(records_of(cluster_->bootstrap(), topic, kPartitions,
                         RdKafka::Topic::OFFSET_BEGINNING, keys_of(user, kPassword))
                  .size(),
              300u);
    reassign_all(topic, {{0, {2, 3}}, {1, {3, 1}}, {2, {1, 2}}});
    reassign_all(topic, {{0, {3, 1, 2}}, {1, {1, 2, 3}}, {2, {2, 3, 1}}});
    EXPECT_EQ(records_of(cluster_->bootstrap(), topic, kPartitions,
                         RdKafka::Topic::OFFSET_BEGINNING, keys_of(user, kPassword))
                  .size(),
              300u);

    forbid_all(*admin_at(cluster_->address(controller)), principal);
    expect_everywhere(user, topic, ErrorCode::TOPIC_AUTHORIZATION_FAILED);
  }
}

INSTANTIATE_TEST_SUITE_P(TwoQuokkaOneKafka, SecureMixedTest, two_quokka_one_kafka);

}  // namespace
}  // namespace quokka::secure_cluster_test
