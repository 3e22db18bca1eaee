// Tests brokers and tools whose sessions or credentials expire, or are rejected.
#include <fmt/core.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <ctime>
#include <filesystem>
#include <fstream>

#include "broker/security/testing/token_issuer_for_test.h"
#include "integration-tests/clients/secure_clients.h"
#include "integration-tests/explanations/explained_cluster.h"
#include "integration-tests/faults/shell.h"
#include "protocol/client/client_security.h"

namespace quokka::expiring_credentials_test {
namespace {

using testing::HasSubstr;
using testing::Not;

constexpr char kJaasKey[] = "listener.name.peers.plain.sasl.jaas.config";

std::string jaas_with(const std::string& password) {
  return fmt::format(
      "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"u\" "
      "password=\"{0}\" user_u=\"{0}\";",
      password);
}

// The brokers authenticate to each other on the listener PEERS. Applications use a plaintext one.
class ExpiringCredentials : public testing::Test {
 protected:
  void start(const std::string& protocol, const std::string& mechanism, BrokerKeys keys) {
    keys.merge(
        BrokerKeys{{"listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,PEERS:" + protocol},
                   {"inter.broker.listener.name", "PEERS"},
                   {"sasl.enabled.mechanisms", mechanism},
                   {"sasl.mechanism.inter.broker.protocol", mechanism}});
    ClusterOptions options{.keys = std::move(keys), .session_timeout_ms = 18'000};
    options.keys_of = [this](int id, int port) {
      return BrokerKeys{{"listeners", fmt::format("PLAINTEXT://127.0.0.1:{},PEERS://{}", port,
                                                  peer_address(id))}};
    };
    cluster.emplace(options);
    KafkaAdmin(cluster->bootstrap())
        .create_topic_and_wait("t", 1, 3, {{"min.insync.replicas", "3"}});
  }
  std::string peer_address(int id) {
    return "127.0.0.1:" + std::to_string(peer_ports.try_emplace(id, free_port()).first->second);
  }
  BlockingClient tool_with(const Properties& configs) {
    const ClientSecurity security = client_security(configs).value();
    return {{.servers = *parse_servers(peer_address(1)),
             .tls = security.tls,
             .tokens = security.tokens},
            [](const std::string&) {}};
  }
  void expect_finding(const std::string& words, const std::string& subject = "brokers 1 and 3") {
    EXPECT_THAT(await_problem(*cluster, 3, "authentication-fails", subject, words).cause,
                HasSubstr(words));
  }
  void expect_recovery() {
    EXPECT_EQ(produce(cluster->bootstrap(), {}, "t"), RdKafka::ERR_NO_ERROR);
    EXPECT_TRUE(eventually_slowly(client_timeout_ms, [&] {
      return !cluster->explanation().contains("authentication-fails");
    }));
  }
  std::string path(const std::string& file) const { return files.directory() + "/" + file; }

  const Certificates files;
  std::map<int, int> peer_ports;
  std::optional<LocalCluster> cluster;
};

TEST_F(ExpiringCredentials, BrokersAndToolsOutlastAnOutageOfTheIdentityProvider) {
  const test::TokenIssuer issuer("k1");
  std::ofstream(path("keys.json")) << issuer.key_set();
  const auto issue = [&](int seconds) {
    std::ofstream(path("token.new")) << issuer.sign(
        fmt::format(R"({{"sub":"broker","iat":1,"exp":{}}})", ::time(nullptr) + seconds));
    std::filesystem::rename(path("token.new"), path("token"));
  };
  std::jthread provider([&](const std::stop_token& down) {
    eventually_slowly(120'000, [&] { return issue(6), down.stop_requested(); });
  });
  const std::pair<std::string, std::string> url{"sasl.oauthbearer.token.endpoint.url",
                                                "file://" + path("token")};
  start("SASL_PLAINTEXT", "OAUTHBEARER",
        {url, {"sasl.oauthbearer.jwks.endpoint.url", "file://" + path("keys.json")}});
  BlockingClient tool =
      tool_with({url, {"security.protocol", "SASL_PLAINTEXT"}, {"sasl.mechanism", "OAUTHBEARER"}});
  ASSERT_TRUE(tool.await_metadata());

  provider = {};
  KafkaProducer producer(cluster->bootstrap());
  EXPECT_TRUE(eventually(client_timeout_ms, [&] {
    producer.send("t", 0, "keeps the fetchers busy while their sessions shrink");
    const auto response = tool.metadata(std::nullopt, false);
    if (response) return false;
    EXPECT_TRUE(is_retriable(response.code())) << response.error().message;
    return response.error().message.contains("the token has expired");
  }));
  expect_finding("the token has expired", "broker 3");
  expect_finding("This report is incomplete", "other brokers");

  issue(3600);
  EXPECT_TRUE(tool.await_metadata());
  expect_recovery();
  for (const int id : cluster->broker_ids()) EXPECT_TRUE(cluster->broker(id).runs());
}

TEST_F(ExpiringCredentials, ReplicationNeedsNoNewConnectionWhenSessionsExpire) {
  start("SASL_PLAINTEXT", "PLAIN",
        {{kJaasKey, jaas_with("p")}, {"connections.max.reauth.ms", "3000"}});
  KafkaProducer producer(cluster->bootstrap());
  const auto write = [&] {
    producer.send("t", 0, "needs all three replicas");
    producer.flush_all_delivered();
    return false;
  };
  write();
  // From now on, the brokers accept no further connection.
  ClusterZnodes(cluster->zookeeper_connect())
      .change_config("brokers/<default>", {{"max.connections.per.ip", "1"},
                                           {"listener.name.peers.max.connections", "1"}});
  EXPECT_NO_THROW(eventually_slowly(7000, write)) << "while two sessions expire";
}

TEST_F(ExpiringCredentials, ExplainTellsARejectedPasswordFromSilence) {
  start("SASL_PLAINTEXT", "PLAIN", {{kJaasKey, jaas_with("old")}});
  cluster->stop_broker(1);
  cluster->start_broker(1, {{kJaasKey, jaas_with("new")}});
  expect_finding("Invalid username or password");
  const Problem suspicion =
      await_problem(*cluster, 3, "broker-suspected", "broker 1", "authentication fails");
  EXPECT_THAT(suspicion.cause, HasSubstr("authentication fails"));
  EXPECT_THAT(suspicion.cause, Not(HasSubstr("does not respond")));
  cluster->kill_broker(1);
  cluster->start_broker(1, {{kJaasKey, jaas_with("old")}});
  expect_recovery();
}

TEST_F(ExpiringCredentials, BrokersAndToolsPickUpTheSuccessorOfAnExpiredCertificate) {
  start("SSL", "PLAIN",
        {{"ssl.keystore.location", files.broker()},
         {"ssl.truststore.location", files.authority()},
         {"ssl.client.auth", "required"}});
  shell_or_throw(
      "cd " + files.directory() +
      " && openssl pkey -in broker.pem > own.pem && openssl x509 -x509toreq -in broker.pem"
      " -key broker.pem -copy_extensions copy | openssl x509 -req -copy_extensions copy"
      " -days -1 -CA authority.pem -CAkey authority.key >> own.pem");
  BlockingClient running_tool = tool_with({{"security.protocol", "SSL"},
                                           {"ssl.keystore.location", files.broker()},
                                           {"ssl.truststore.location", files.authority()}});
  ASSERT_TRUE(running_tool.await_metadata());
  cluster->stop_broker(1);
  cluster->start_broker(1, {{"ssl.keystore.location", path("own.pem")}});
  expect_finding("expired");
  const Error rejection = running_tool.broker(BrokerId(1)).error();
  EXPECT_THAT(rejection.message, HasSubstr("has expired"));
  EXPECT_TRUE(is_retriable(rejection.code));
  BlockingClient tool = tool_with({{"security.protocol", "SSL"},
                                   {"ssl.keystore.location", path("own.pem")},
                                   {"ssl.truststore.location", files.authority()}});

  shell_or_throw("cd " + files.directory() + " && cp broker.pem new.pem && mv new.pem own.pem");
  expect_recovery();
  EXPECT_TRUE(tool.await_metadata());
  EXPECT_TRUE(running_tool.broker(BrokerId(1)));
}

}  // namespace
}  // namespace quokka::expiring_credentials_test
