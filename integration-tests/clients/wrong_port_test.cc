// Tests that a tool names the cause at once if its security.protocol does not fit the port.
#include <fstream>
#include <map>

#include "integration-tests/clients/secure_clients.h"
#include "integration-tests/cluster/local_cluster.h"

namespace quokka::wrong_port_test {
namespace {

constexpr const char* kLogin = "org.apache.kafka.common.security.plain.PlainLoginModule required ";

using Addresses = std::map<std::string, std::string>;  // By security protocol.

ClusterOptions with_all_protocols(const Certificates& certificates, Addresses& addresses) {
  for (const char* protocol : {"SSL", "SASL_PLAINTEXT", "SASL_SSL"})
    addresses[protocol] = "127.0.0.1:" + std::to_string(free_port());
  ClusterOptions options;
  options.has_own_zookeeper = true;
  options.brokers = 1;
  options.keys_of = [&certificates, &addresses](int, int port) {
    addresses["PLAINTEXT"] = "127.0.0.1:" + std::to_string(port);
    std::string listeners;
    for (const auto& [protocol, address] : addresses)
      listeners += (listeners.empty() ? "" : ",") + protocol + "://" + address;
    const std::string users = std::string(kLogin) + "user_admin=\"secret\";";
    return BrokerKeys{{"listeners", listeners},
                      {"sasl.enabled.mechanisms", "PLAIN"},
                      {"listener.name.sasl_ssl.plain.sasl.jaas.config", users},
                      {"listener.name.sasl_plaintext.plain.sasl.jaas.config", users},
                      {"ssl.keystore.location", certificates.broker()}};
  };
  return options;
}

// Returns the start of the cause that the tool must print.
std::string cause_of(const std::string& client, const std::string& listener) {
  if (client.ends_with("SSL") != listener.ends_with("SSL"))
    return listener.ends_with("SSL") ? "requires SSL" : "is a listener without SSL";
  return listener.starts_with("SASL") ? "requires SASL authentication"
                                      : "is a listener without SASL";
}

TEST(WrongPort, EveryMismatchIsNamedWithoutWaitingForTheTimeout) {
  const Certificates certificates;
  Addresses addresses;
  const LocalCluster cluster(with_all_protocols(certificates, addresses));
  int runs = 0;
  const auto expect = [&](const std::string& protocol, const std::string& address,
                          const std::string& cause, bool trusts = true) {
    const std::string path = cluster.directory() + "/client-" + std::to_string(++runs);
    std::ofstream(path) << "default.api.timeout.ms=600000\nsecurity.protocol=" << protocol
                        << "\nsasl.mechanism=PLAIN\nsasl.jaas.config=" << kLogin
                        << "username=\"admin\" password=\"secret\";\n"
                        << (trusts ? "ssl.truststore.location=" + certificates.authority() : "");
    Child tool;
    tool.start({"scripts/kafka-topics.sh", "--list", "--bootstrap-server", address,
                "--command-config", path},
               path + ".log");
    EXPECT_EQ(tool.wait(client_timeout_ms), cause.empty() ? 0 : 1) << protocol << " " << cause;
    EXPECT_NE(tool.output().find(cause), std::string::npos) << protocol << ": " << tool.output();
    EXPECT_EQ(tool.output().find("SASL_AUTHENTICATION_FAILED"), std::string::npos);
  };
  for (const auto& [client, own_address] : addresses) {
    for (const auto& [listener, address] : addresses)
      expect(client, address, client == listener ? "" : cause_of(client, listener));
    expect(client, cluster.zookeeper_connect(), "is the port of ZooKeeper");
    expect(client, cluster.admin_address(1), "is an HTTP port");
  }
  expect("SSL", addresses["SSL"], "SSL handshake failed: the server's certificate is not trusted",
         false);
}

}  // namespace
}  // namespace quokka::wrong_port_test
