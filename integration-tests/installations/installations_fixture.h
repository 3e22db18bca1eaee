// The fixture of the tests that start real brokers, and the librdkafka clients that try them.
#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "integration-tests/clients/kafka_client.h"
#include "integration-tests/installations/installation.h"

namespace quokka {

// All tests are in this one suite, so that they share a ZooKeeper server. Each has its own chroot,
// @ZOOKEEPER@. @STORES@ is the directory that make-stores.sh has filled.
class InstallationsTest : public testing::Test {
 protected:
  void SetUp() override { prepare(machine); }
  static void prepare(Installation& installation);

  // Starts the entry point, with the HTTP port on loopback and without a health port unless
  // `variables` set one.
  static void start_container(Installation& container, const std::string& variables,
                              const std::vector<std::string>& command = {"container-start.sh"});
  // The same for `machine`, and waits until the broker is ready.
  void run_container(const std::string& variables,
                     const std::vector<std::string>& command = {"container-start.sh"});
  // Starts a broker with a file of testdata/, and waits until it is ready.
  void run_file(const std::string& name, const std::string& variables = "");
  void create_scram_user(const std::string& user, const std::string& password);

  // The broker listens at exactly these addresses, and at its HTTP port.
  void expect_bound(const std::set<std::string>& addresses) const;
  // A client that connects to the port is admitted, and is sent to the advertised address.
  void expect_admitted(const std::string& port, const ClientKeys& client,
                       const std::string& advertised) const;
  // The broker closes the connection of each of these clients before it serves any metadata.
  void expect_rejected(const std::string& port, const std::vector<ClientKeys>& clients) const;
  // The result of an admitted client's request to create a topic.
  RdKafka::ErrorCode create_topic(const std::string& port, const ClientKeys& client) const;

  // `certificate` is a file in @STORES@, or empty for a client without one.
  static ClientKeys tls(const std::string& certificate = "");
  static ClientKeys sasl(const std::string& mechanism, const std::string& user,
                         const std::string& password);
  static ClientKeys sasl_tls(const std::string& mechanism, const std::string& user,
                             const std::string& password);

  Installation machine;
};

}  // namespace quokka
