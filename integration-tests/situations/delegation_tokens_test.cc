// Tests authentication with delegation tokens, which any broker can issue and all brokers accept.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "integration-tests/cluster/local_cluster.h"
#include "protocol/client/blocking_client.h"
#include "protocol/messages/create_delegation_token.h"
#include "protocol/messages/describe_delegation_token.h"
#include "protocol/messages/expire_delegation_token.h"
#include "protocol/security/crypto.h"

namespace quokka {
namespace {

constexpr Duration kTimeout = Duration::seconds(30);

ClusterOptions with_tokens(const BrokerKeys& keys = {}) {
  ClusterOptions options;
  options.brokers = 2;
  options.keys = {{"security.inter.broker.protocol", "SASL_PLAINTEXT"},
                  {"sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512"},
                  {"sasl.mechanism.inter.broker.protocol", "PLAIN"},
                  {"listener.name.sasl_plaintext.plain.sasl.jaas.config",
                   "org.apache.kafka.common.security.plain.PlainLoginModule required "
                   "username=\"broker\" password=\"of brokers\" "
                   "user_broker=\"of brokers\" user_alice=\"wonderland\" user_bob=\"builder\";"},
                  {"authorizer.class.name", "kafka.security.authorizer.AclAuthorizer"},
                  {"super.users", "User:broker;User:alice"},
                  {"delegation.token.secret.key", "of all brokers"}};
  for (const auto& [key, value] : keys) options.keys[key] = value;
  options.keys_of = [](int, int port) {
    return BrokerKeys{{"listeners", "SASL_PLAINTEXT://127.0.0.1:" + std::to_string(port)}};
  };
  return options;
}

const SaslLogin kAlice{"PLAIN", "alice", "wonderland"}, kBob{"PLAIN", "bob", "builder"};

// One request to one broker, on a connection of its own.
template <class Response, class Request, class Value>
Result<Value> ask(const LocalCluster& cluster, int broker, const SaslLogin& login,
                  const Request& request, Value (*value_of)(const Response&)) {
  BlockingClientSettings settings{.servers = *parse_servers(cluster.address(broker))};
  settings.login = login;
  BlockingClient client(std::move(settings), [](const std::string&) {});
  const Result<BlockingConnection*> connection = client.any_broker();
  if (!connection) return connection.error();
  const auto answer = (*connection)->call<Response>(request, kTimeout);
  if (!answer) return answer.error();
  return value_of(answer->message);
}

// Creates a token and returns the SASL credentials that authenticate with it.
Result<std::vector<SaslLogin>> make_token(const LocalCluster& cluster, int broker,
                                          const SaslLogin& login) {
  return ask(
      cluster, broker, login, CreateDelegationTokenRequest(),
      +[](const CreateDelegationTokenResponse& answer) {
        std::vector<SaslLogin> logins;
        if (answer.error_code != ErrorCode::NONE) return logins;
        for (const char* mechanism : {"SCRAM-SHA-256", "SCRAM-SHA-512"})
          logins.push_back({mechanism, std::string(answer.token_id), to_base64(answer.hmac), true});
        return logins;
      });
}

// Requests the metadata of a topic that does not exist, and returns the result.
Status look(const LocalCluster& cluster, int broker, const SaslLogin& login) {
  std::vector<MetadataRequest::MetadataRequestTopic> topics{{{}, "orders"}};
  MetadataRequest request;
  request.topics = topics;
  request.allow_auto_topic_creation = false;
  const Result<ErrorCode> error = ask(
      cluster, broker, login, request,
      +[](const MetadataResponse& answer) { return answer.topics[0].error_code; });
  if (!error) return error.error();
  return Error{*error, ""};
}

ErrorCode expire(const LocalCluster& cluster, int broker, const SaslLogin& login,
                 const SaslLogin& token) {
  const std::vector<uint8_t> hmac = *from_base64(token.password);
  ExpireDelegationTokenRequest request;
  request.hmac = hmac;
  request.expiry_time_period_ms = -1;
  const auto error = ask(
      cluster, broker, login, request,
      +[](const ExpireDelegationTokenResponse& answer) { return answer.error_code; });
  return error ? *error : error.code();
}

TEST(DelegationTokens, ATokenOfOneBrokerLogsInAtTheOtherUntilItExpires) {
  const LocalCluster cluster(with_tokens());
  const Result<std::vector<SaslLogin>> of_alice = make_token(cluster, 1, kAlice),
                                       of_bob = make_token(cluster, 1, kBob);
  ASSERT_TRUE(of_alice) << of_alice.error().message;
  ASSERT_TRUE(of_bob) << of_bob.error().message;
  ASSERT_EQ(of_alice->size(), 2u);
  ASSERT_EQ(of_bob->size(), 2u);
  for (size_t i = 0; i < 2; ++i) {
    EXPECT_TRUE(eventually(20'000, [&] {
      return look(cluster, 2, (*of_alice)[i]).code() == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
    })) << i;
    EXPECT_TRUE(eventually(20'000, [&] {
      return look(cluster, 2, (*of_bob)[i]).code() == ErrorCode::TOPIC_AUTHORIZATION_FAILED;
    })) << "its owner is no super user";
  }
  const SaslLogin& token = of_alice->front();
  EXPECT_TRUE(make_token(cluster, 2, token)->empty()) << "a token makes no others";

  SaslLogin wrong = token;
  wrong.password = of_bob->front().password;
  EXPECT_EQ(look(cluster, 2, wrong).code(), ErrorCode::SASL_AUTHENTICATION_FAILED);
  wrong = token;
  wrong.has_delegation_token = false;
  EXPECT_EQ(look(cluster, 2, wrong).code(), ErrorCode::SASL_AUTHENTICATION_FAILED);

  EXPECT_EQ(expire(cluster, 2, kBob, token), ErrorCode::DELEGATION_TOKEN_OWNER_MISMATCH);
  EXPECT_EQ(expire(cluster, 2, kAlice, token), ErrorCode::NONE);
  EXPECT_TRUE(eventually(20'000, [&] {
    return look(cluster, 1, token).code() == ErrorCode::SASL_AUTHENTICATION_FAILED;
  }));
  EXPECT_NE(
      look(cluster, 1, token).error().message.find("there is no delegation token with this id"),
      std::string::npos);
}

TEST(DelegationTokens, TheControllerRemovesExpiredOnes) {
  const LocalCluster cluster(with_tokens({{"delegation.token.max.lifetime.ms", "3000"},
                                          {"delegation.token.expiry.check.interval.ms", "100"}}));
  ASSERT_EQ(make_token(cluster, 1, kAlice)->size(), 2u);
  DescribeDelegationTokenRequest request;
  request.owners = std::nullopt;
  const auto count = [&](int broker) {
    return ask(
               cluster, broker, kAlice, request,
               +[](const DescribeDelegationTokenResponse& answer) { return answer.tokens.size(); })
        .value();
  };
  EXPECT_EQ(count(1), 1u);
  EXPECT_TRUE(eventually(30'000, [&] { return count(1) == 0 && count(2) == 0; }));
}

}  // namespace
}  // namespace quokka
