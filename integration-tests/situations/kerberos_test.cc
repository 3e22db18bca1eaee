// Tests brokers and clients that authenticate with Kerberos.
#include <gtest/gtest.h>

#include <boost/asio/ip/tcp.hpp>
#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>

#include "integration-tests/clients/kafka_client.h"
#include "integration-tests/cluster/child.h"
#include "integration-tests/cluster/kerberos_realm.h"
#include "integration-tests/cluster/local_cluster.h"
#include "integration-tests/explanations/explained_cluster.h"
#include "protocol/security/kerberos_client.h"

namespace quokka {
namespace {

constexpr const char* kBroker = "kafka/127.0.0.1";

ClusterOptions options_with(const std::string& broker_key_tab, int brokers) {
  ClusterOptions options;
  options.brokers = brokers;
  options.keys_of = [=](int, int port) {
    return BrokerKeys{
        {"listeners", "SASL_PLAINTEXT://127.0.0.1:" + std::to_string(port)},
        {"security.inter.broker.protocol", "SASL_PLAINTEXT"},
        {"sasl.enabled.mechanisms", "GSSAPI"},
        {"sasl.mechanism.inter.broker.protocol", "GSSAPI"},
        {"sasl.kerberos.service.name", "kafka"},
        {"sasl.kerberos.principal.to.local.rules", "RULE:[2:$1](kafka)s/kafka/broker/,DEFAULT"},
        {"listener.name.sasl_plaintext.gssapi.sasl.jaas.config",
         kerberos_login_module(kBroker, broker_key_tab)},
        {"authorizer.class.name", "kafka.security.authorizer.AclAuthorizer"},
        {"super.users", "User:broker;User:alice"}};
  };
  return options;
}

ClientKeys librdkafka_keys(const std::string& principal, const std::string& key_tab) {
  return {{"security.protocol", "SASL_PLAINTEXT"}, {"sasl.mechanism", "GSSAPI"},
          {"sasl.kerberos.service.name", "kafka"}, {"sasl.kerberos.principal", principal},
          {"sasl.kerberos.keytab", key_tab},       {"message.timeout.ms", "20000"}};
}

// Returns the output of kafka-topics.sh with this client configuration.
std::string list_topics(const KerberosRealm& realm, const LocalCluster& cluster,
                        const std::string& jaas, const std::string& service = "kafka") {
  std::ofstream(realm.path("client.properties"))
      << "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=GSSAPI\nsasl.kerberos.service.name="
      << service << "\nsasl.jaas.config=" << jaas << "\n";
  Child tool;
  std::filesystem::remove(realm.path("tool"));
  tool.start({"scripts/kafka-topics.sh", "--bootstrap-server", cluster.bootstrap(),
              "--command-config", realm.path("client.properties"), "--list"},
             realm.path("tool"));
  EXPECT_GE(tool.wait(client_timeout_ms), 0);
  return tool.output();
}

TEST(Kerberos, BrokersAndClientsLogInWithTickets) {
  KerberosRealm realm;
  realm.add(kBroker, "4seconds");
  realm.add("alice");
  realm.add("bob");
  const std::string alice = realm.key_tab("alice", "alice.keytab"),
                    bob = realm.key_tab("bob", "bob.keytab");
  LocalCluster cluster(options_with(realm.key_tab(kBroker, "broker.keytab"), 2));
  const ClientKeys keys = librdkafka_keys("alice", alice);
  // The replicas can only be in sync if the brokers authenticate to each other.
  KafkaAdmin(cluster.bootstrap(), keys).create_topic_and_wait("orders", 1, 2);
  KafkaProducer producer(cluster.bootstrap(), keys);
  producer.send("orders", 0, "a record");
  producer.flush_all_delivered();
  EXPECT_EQ(
      records_of(cluster.bootstrap(), "orders", 1, RdKafka::Topic::OFFSET_BEGINNING, keys).size(),
      1U);

  EXPECT_EQ(list_topics(realm, cluster, kerberos_login_module("alice", alice)), "orders\n");
  const char* const with_tickets =
      "com.sun.security.auth.module.Krb5LoginModule required useTicketCache=true;";
  EXPECT_EQ(list_topics(realm, cluster, with_tickets), "orders\n")
      << "librdkafka has left tickets where kinit puts them";
  EXPECT_EQ(list_topics(realm, cluster, kerberos_login_module("bob", bob)), "\n")
      << "the rules know him by his name, and none lets him see the topic";

  // A connection that is made after the tickets have expired gets new ones.
  EXPECT_TRUE(eventually(60'000, [&] {
    EXPECT_EQ(cluster.stop_broker(2), 0);
    cluster.start_broker(2);
    cluster.wait_until_ready(2);
    KafkaAdmin(cluster.bootstrap(), keys)
        .create_topic_and_wait("topic-" + std::to_string(realm.logins(kBroker)), 1, 2);
    return realm.logins(kBroker) > 6;
  }));
}

TEST(Kerberos, BrokersExplainAnOutageOfTheKdcAndRecover) {
  KerberosRealm realm;
  realm.add(kBroker, "4seconds");
  ClusterOptions options = options_with(realm.key_tab(kBroker, "broker.keytab"), 2);
  options.keys["connections.max.reauth.ms"] = "3000";
  LocalCluster cluster(options);
  realm.stop_kdc();
  const Problem problem = await_problem(cluster, 1, "authentication-fails", "broker 1", "KDC");
  EXPECT_NE(problem.cause.find("KDC"), std::string::npos) << cluster.explanation();
  realm.start_kdc();
  EXPECT_TRUE(eventually_slowly(client_timeout_ms, [&] {
    return !problem_told_by(cluster, 1, "authentication-fails", "broker 1");
  })) << cluster.explanation();
}

TEST(Kerberos, AMissingServicePrincipalIsNotBlamedOnTheClient) {
  KerberosRealm realm;
  realm.add(kBroker);
  LocalCluster cluster(options_with(realm.key_tab(kBroker, "broker.keytab"), 2));
  const std::string address = cluster.address(2), port = address.substr(address.find(':'));
  cluster.stop_broker(2);
  cluster.start_broker(2, {{"advertised.listeners", "SASL_PLAINTEXT://localhost" + port}});
  await_problem(cluster, 1, "authentication-fails", "brokers 1 and 2", "create this principal");
  EXPECT_FALSE(problem_told_by(cluster, 1, "authentication-fails", "broker 1"));
}

std::string frame(std::string_view content) {
  const auto size = static_cast<uint32_t>(content.size());
  return std::string{static_cast<char>(size >> 24), static_cast<char>(size >> 16),
                     static_cast<char>(size >> 8), static_cast<char>(size)} +
         std::string(content);
}

std::string read_frame(std::istream& stream) {
  unsigned char size[4] = {};
  stream.read(reinterpret_cast<char*>(size), sizeof size);
  std::string content(
      size_t{size[0]} << 24 | size_t{size[1]} << 16 | size_t{size[2]} << 8 | size[3], '\0');
  stream.read(content.data(), static_cast<std::streamsize>(content.size()));
  EXPECT_TRUE(stream) << "the broker closed the connection";
  return content;
}

// Sarama, and kafka-python before 2.1, send the SASL tokens without request headers. They send the
// first request together with the last token, because Kafka does not respond to that token.
TEST(Kerberos, ClientsWithoutHeadersWaitForNoLastAnswer) {
  using namespace std::literals;
  KerberosRealm realm;
  realm.add(kBroker);
  realm.add("alice");
  const LocalCluster cluster(options_with(realm.key_tab(kBroker, "broker.keytab"), 1));
  const std::string login = kerberos_login_module("alice", realm.key_tab("alice", "alice.keytab"));
  const std::unique_ptr<SaslClient> alice =
      KerberosClient::begin(parse_kerberos_login(parse_jaas(login).value(), "kafka").value(),
                            "127.0.0.1")
          .value();

  const std::string address = cluster.bootstrap();
  boost::asio::ip::tcp::iostream stream("127.0.0.1", address.substr(address.find(':') + 1));
  stream.expires_after(std::chrono::milliseconds(client_timeout_ms));
  stream << frame("\0\x11\0\0\0\0\0\1\0\1x\0\6GSSAPI"sv) << std::flush;  // SaslHandshake 0
  EXPECT_TRUE(read_frame(stream).starts_with("\0\0\0\1\0\0"sv));
  std::string message = alice->begin();
  for (int i = 0; i < 2; ++i) {
    stream << frame(message) << std::flush;
    message = alice->next(read_frame(stream)).value();
  }
  const std::string_view metadata = "\0\3\0\1\0\0\0\7\0\1x\0\0\0\0"sv;  // version 1, of no topics
  stream << frame(message) << frame(metadata) << std::flush;
  EXPECT_TRUE(read_frame(stream).starts_with("\0\0\0\7"sv));
}

TEST(Kerberos, WrongKeysAndServicesAreRefusedWithTheReason) {
  KerberosRealm realm;
  realm.add(kBroker);
  realm.add("alice");
  ClusterOptions options = options_with(realm.key_tab(kBroker, "broker.keytab"), 1);
  LocalCluster cluster(options);
  const std::string old_keys = realm.key_tab("alice", "old.keytab"),
                    keys = realm.key_tab("alice", "alice.keytab");
  EXPECT_NE(list_topics(realm, cluster, kerberos_login_module("alice", old_keys))
                .find("the key tab is older than the principal's keys"),
            std::string::npos);
  const std::string unknown =
      list_topics(realm, cluster, kerberos_login_module("alice", keys), "kavka");
  EXPECT_NE(unknown.find("kavka/127.0.0.1@QUOKKA.TEST not found in Kerberos database"),
            std::string::npos)
      << unknown;
  EXPECT_EQ(list_topics(realm, cluster, kerberos_login_module("alice", keys)), "\n");

  // The broker's keys change, but its keytab does not.
  realm.key_tab(kBroker, "elsewhere.keytab");
  const std::string refused = list_topics(realm, cluster, kerberos_login_module("alice", keys));
  EXPECT_NE(refused.find("invalid credentials with SASL mechanism GSSAPI"), std::string::npos)
      << refused;
  EXPECT_NE(cluster.broker(1).output().find("Cannot find key for kafka/127.0.0.1@QUOKKA.TEST"),
            std::string::npos)
      << cluster.broker(1).output();
  // Replacing the keytab needs no restart.
  std::filesystem::copy_file(realm.path("elsewhere.keytab"), realm.path("broker.keytab"),
                             std::filesystem::copy_options::overwrite_existing);
  EXPECT_EQ(list_topics(realm, cluster, kerberos_login_module("alice", keys)), "\n");
}

}  // namespace
}  // namespace quokka
