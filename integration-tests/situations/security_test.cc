// Tests a cluster whose brokers and clients use TLS, SASL and ACLs.
#include <gtest/gtest.h>

#include <ctime>
#include <fstream>
#include <string>

#include "broker/security/testing/token_issuer_for_test.h"
#include "integration-tests/clients/secure_clients.h"
#include "integration-tests/cluster/local_cluster.h"
#include "tools/commands/balance/balancer_client.h"

namespace quokka {
namespace {

constexpr const char* kPlain = "org.apache.kafka.common.security.plain.PlainLoginModule required ";

ClusterOptions secured(const Certificates& certificates) {
  ClusterOptions options;
  options.keys_of = [&certificates](int, int port) {
    return BrokerKeys{{"listeners", "SASL_SSL://127.0.0.1:" + std::to_string(port)},
                      {"security.inter.broker.protocol", "SASL_SSL"},
                      {"sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-512"},
                      {"sasl.mechanism.inter.broker.protocol", "PLAIN"},
                      {"listener.name.sasl_ssl.plain.sasl.jaas.config",
                       std::string(kPlain) + "username=\"broker\" password=\"of brokers\" "
                                             "user_broker=\"of brokers\" user_admin=\"secret\";"},
                      {"ssl.keystore.location", certificates.broker()},
                      {"ssl.truststore.location", certificates.authority()},
                      {"authorizer.class.name", "kafka.security.authorizer.AclAuthorizer"},
                      {"super.users", "User:broker;User:admin"}};
  };
  return options;
}

// `user` is alice, who has no ACL on the cluster yet.
void expect_balancer_to_need_acls(BlockingClient& admin, BlockingClient& user) {
  const BalanceCommand pause{.action = BalanceAction::pause, .execute = true};
  EXPECT_EQ(query_balancer(user, BalanceQuery::status).code(),
            ErrorCode::CLUSTER_AUTHORIZATION_FAILED);
  allow(admin, "User:alice", ResourceType::cluster, "kafka-cluster", Operation::describe);
  EXPECT_TRUE(eventually(20'000, [&] { return query_balancer(user, BalanceQuery::status).ok(); }));
  EXPECT_EQ(command_balancer(user, pause).code(), ErrorCode::CLUSTER_AUTHORIZATION_FAILED);
  EXPECT_EQ(query_balancer(admin, BalanceQuery::status)->state, BalanceState::idle);
  allow(admin, "User:alice", ResourceType::cluster, "kafka-cluster", Operation::alter);
  EXPECT_TRUE(eventually(20'000, [&] { return command_balancer(user, pause).ok(); }));
}

TEST(Security, OnlyWhoLogsInAndMayWritesAndReads) {
  const Certificates certificates;
  LocalCluster cluster(secured(certificates));
  const ClientKeys admin_keys = secure_client(certificates, "PLAIN", "admin", "secret");
  // The replicas can only be in sync if the brokers authenticate to each other.
  KafkaAdmin(cluster.bootstrap(), admin_keys).create_topic_and_wait("orders", 1, 3);
  BlockingClient admin(
      secure_settings(cluster.bootstrap(), certificates, {"PLAIN", "admin", "secret"}),
      [](const std::string&) {});
  add_user(admin, "alice", "wonder,land");

  ClientKeys alice = secure_client(certificates, "SCRAM-SHA-512", "alice", "wonder,land");
  alice["message.timeout.ms"] = "10000";
  const SaslLogin login{"SCRAM-SHA-512", "alice", "wonder,land"};
  ASSERT_TRUE(eventually(20'000, [&] {
    return metadata_error(cluster.bootstrap(), certificates, login, "orders") ==
           ErrorCode::TOPIC_AUTHORIZATION_FAILED;
  })) << "every broker knows the user soon, and no rule lets her see the topic";
  allow(admin, "User:alice", ResourceType::topic, "orders", Operation::write);
  EXPECT_TRUE(eventually(20'000, [&] {
    return produce(cluster.bootstrap(), alice, "orders") == RdKafka::ERR_NO_ERROR;
  }));
  allow(admin, "User:alice", ResourceType::topic, "orders", Operation::read);
  EXPECT_TRUE(eventually(20'000, [&] {
    try {
      return !records_of(cluster.bootstrap(), "orders", 1, RdKafka::Topic::OFFSET_BEGINNING, alice)
                  .empty();
    } catch (const std::exception&) {
      return false;  // the ACL has not reached the leader yet
    }
  }));
  EXPECT_EQ(metadata_error(cluster.bootstrap(), certificates, login, "others"),
            ErrorCode::TOPIC_AUTHORIZATION_FAILED);
  BlockingClient user(secure_settings(cluster.bootstrap(), certificates, login),
                      [](const std::string&) {});
  expect_balancer_to_need_acls(admin, user);
}

bool all_in_sync(const LocalCluster& cluster, const std::string& topic, size_t replicas) {
  const std::unique_ptr<RdKafka::Metadata> answer = KafkaAdmin(cluster.bootstrap()).metadata();
  for (const RdKafka::TopicMetadata* seen : *answer->topics())
    for (const RdKafka::PartitionMetadata* partition : *seen->partitions())
      if (seen->topic() == topic &&
          (partition->leader() < 0 || partition->isrs()->size() != replicas))
        return false;
  return true;
}

// This follows docs/guides/security.md. Until the last broker has the new config, both listeners
// carry inter-broker requests.
TEST(Security, ARunningClusterMovesToASecureListenerBrokerByBroker) {
  const Certificates certificates;
  ClusterOptions options = secured(certificates);
  options.keys_of = [base = options.keys_of](int id, int port) {
    BrokerKeys keys = base(id, port);
    keys["listeners"] = "PLAINTEXT://127.0.0.1:" + std::to_string(port) + ",SASL_SSL://127.0.0.1:0";
    for (const char* later :
         {"security.inter.broker.protocol", "authorizer.class.name", "super.users"})
      keys.erase(later);
    return keys;
  };
  LocalCluster cluster(options);
  KafkaAdmin(cluster.bootstrap())
      .create_topic_and_wait("orders", 3, 3, {{"min.insync.replicas", "2"}});
  for (const int id : cluster.broker_ids()) {
    EXPECT_EQ(cluster.stop_broker(id), 0);
    cluster.start_broker(id, {{"security.inter.broker.protocol", "SASL_SSL"}});
    cluster.wait_until_ready(id, 30'000);
    EXPECT_TRUE(eventually(30'000, [&] { return all_in_sync(cluster, "orders", 3); }))
        << "after the restart of broker " << id;
    EXPECT_EQ(produce(cluster.bootstrap(), {{"acks", "all"}}, "orders"), RdKafka::ERR_NO_ERROR);
  }
}

struct LastDelivery final : RdKafka::DeliveryReportCb {
  void dr_cb(RdKafka::Message& message) override { error = message.err(); }
  RdKafka::ErrorCode error = RdKafka::ERR__IN_PROGRESS;
};

// An identity provider authenticates the users, and the cluster's ACLs authorize them.
TEST(Security, TokensOfAnIdentityProviderLogIn) {
  const Certificates certificates;
  const test::TokenIssuer issuer("k1"), other("k1");
  std::ofstream(certificates.directory() + "/keys.json") << issuer.key_set();
  ClusterOptions options = secured(certificates);
  options.brokers = 1;
  options.keys_of = [&, base = options.keys_of](int id, int port) {
    BrokerKeys keys = base(id, port);
    keys.insert_or_assign("sasl.enabled.mechanisms", "PLAIN,OAUTHBEARER");
    keys.insert_or_assign("sasl.oauthbearer.jwks.endpoint.url",
                          "file://" + certificates.directory() + "/keys.json");
    keys.insert_or_assign("sasl.oauthbearer.expected.audience", "kafka");
    keys.insert_or_assign("super.users", "User:broker;User:alice");
    return keys;
  };
  LocalCluster cluster(options);
  const auto written_with = [&](const test::TokenIssuer& from) {
    const std::string claims = R"({"sub":"alice","aud":"kafka","iat":1,"exp":)" +
                               std::to_string(::time(nullptr) + 3600) + "}";
    LastDelivery delivery;
    const ClientKeys keys{{"security.protocol", "SASL_SSL"},
                          {"ssl.ca.location", certificates.authority()},
                          {"sasl.mechanism", "OAUTHBEARER"},
                          {"message.timeout.ms", "5000"}};
    const auto producer = make_producer(cluster.bootstrap(), keys, delivery);
    std::string error;
    EXPECT_EQ(producer->oauthbearer_set_token(from.sign(claims), (::time(nullptr) + 3600) * 1000,
                                              "alice", {}, error),
              RdKafka::ERR_NO_ERROR)
        << error;
    char record[] = "a record";
    EXPECT_EQ(producer->produce("orders", 0, RdKafka::Producer::RK_MSG_COPY, record, sizeof record,
                                nullptr, 0, 0, nullptr),
              RdKafka::ERR_NO_ERROR);
    producer->flush(20'000);
    return delivery.error;
  };
  EXPECT_EQ(written_with(issuer), RdKafka::ERR_NO_ERROR);
  EXPECT_EQ(written_with(other), RdKafka::ERR__MSG_TIMED_OUT);
}

TEST(Security, BrokersLogInToEachOtherWithTokens) {
  const Certificates certificates;
  const test::TokenIssuer issuer("k1");
  std::ofstream(certificates.directory() + "/keys.json") << issuer.key_set();
  std::ofstream(certificates.directory() + "/token") << issuer.sign(
      R"({"sub":"broker","iat":1,"exp":)" + std::to_string(::time(nullptr) + 3600) + "}");
  ClusterOptions options = secured(certificates);
  options.keys_of = [&, base = options.keys_of](int id, int port) {
    BrokerKeys keys = base(id, port);
    keys.insert_or_assign("sasl.enabled.mechanisms", "PLAIN,OAUTHBEARER");
    keys.insert_or_assign("sasl.mechanism.inter.broker.protocol", "OAUTHBEARER");
    keys.insert_or_assign("sasl.oauthbearer.jwks.endpoint.url",
                          "file://" + certificates.directory() + "/keys.json");
    keys.insert_or_assign("sasl.oauthbearer.token.endpoint.url",
                          "file://" + certificates.directory() + "/token");
    return keys;
  };
  LocalCluster cluster(options);
  // The replicas are in sync.
  KafkaAdmin(cluster.bootstrap(), secure_client(certificates, "PLAIN", "admin", "secret"))
      .create_topic_and_wait("orders", 1, 3);
  // Tools can authenticate with tokens too.
  BlockingClientSettings settings = secure_settings(cluster.bootstrap(), certificates, {});
  settings.login.reset();
  settings.tokens = TokenLogin::open([&](const std::string& key) {
                      return key == "sasl.oauthbearer.token.endpoint.url"
                                 ? std::optional("file://" + certificates.directory() + "/token")
                                 : std::nullopt;
                    }).value();
  BlockingClient tool(settings, [](const std::string&) {});
  const auto answer = tool.metadata(std::vector<std::string>{"orders"}, false);
  ASSERT_TRUE(answer) << answer.error().message;
  EXPECT_EQ(answer->message.topics[0].error_code, ErrorCode::NONE);
}

TEST(Security, WrongPasswordsAndAuthoritiesAreRefused) {
  const Certificates certificates, others;
  ClusterOptions options = secured(certificates);
  options.brokers = 1;
  LocalCluster cluster(options);
  const auto is_refused = [&](const ClientKeys& keys) {
    try {
      KafkaAdmin(cluster.bootstrap(), keys).metadata(3000);
      return false;
    } catch (const std::exception&) {
      return true;
    }
  };
  EXPECT_FALSE(is_refused(secure_client(certificates, "PLAIN", "admin", "secret")));
  EXPECT_TRUE(is_refused(secure_client(certificates, "PLAIN", "admin", "wrong")));
  EXPECT_TRUE(is_refused(secure_client(certificates, "SCRAM-SHA-512", "nobody", "secret")));
  EXPECT_EQ(
      metadata_error(cluster.bootstrap(), certificates, {"PLAIN", "admin", "wrong"}, "orders"),
      ErrorCode::SASL_AUTHENTICATION_FAILED)
      << "tools do not try again";
  EXPECT_TRUE(is_refused(secure_client(others, "PLAIN", "admin", "secret")));
  EXPECT_EQ(metadata_error(cluster.bootstrap(), others, {"PLAIN", "admin", "secret"}, "orders"),
            ErrorCode::INVALID_CONFIG);
  EXPECT_TRUE(is_refused({}));
}

}  // namespace
}  // namespace quokka
