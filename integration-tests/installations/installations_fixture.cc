#include "integration-tests/installations/installations_fixture.h"

#include <optional>
#include <stdexcept>

#include "integration-tests/cluster/local_cluster.h"
#include "integration-tests/coord/zookeeper_server.h"

namespace quokka {
namespace {

// Created on first use, and removed when the program ends.
class Stores {
 public:
  static std::string directory() {
    static const Stores stores;
    return stores.place_.expand("@ROOT@");
  }

 private:
  Stores() {
    if (place_.run("", {"integration-tests/installations/make-stores.sh", "@ROOT@"}) != 0)
      throw std::runtime_error(text_of_file_at(place_.expand("@ROOT@/command.log")));
  }
  Installation place_;
};

// A librdkafka client that asks for the cluster's metadata, and remembers its connection errors.
class MetadataProbe final : private RdKafka::EventCb {
 public:
  MetadataProbe(const std::string& port, ClientKeys keys) {
    const std::unique_ptr<RdKafka::Conf> conf(RdKafka::Conf::create(RdKafka::Conf::CONF_GLOBAL));
    keys["bootstrap.servers"] = "127.0.0.1:" + port;
    keys["broker.address.family"] = "v4";
    std::string error;
    for (const auto& [key, value] : keys)
      if (conf->set(key, value, error) != RdKafka::Conf::CONF_OK) throw std::runtime_error(error);
    conf->set("event_cb", static_cast<RdKafka::EventCb*>(this), error);
    client_.reset(RdKafka::Producer::create(conf.get(), error));
    if (!client_) throw std::runtime_error(error);
  }

  // Returns the address of the first broker, or nothing if no response has arrived in time.
  std::optional<std::string> advertised_address(int timeout_ms) {
    RdKafka::Metadata* received = nullptr;
    client_->metadata(false, nullptr, &received, timeout_ms);
    const std::unique_ptr<RdKafka::Metadata> metadata(received);
    client_->poll(0);
    if (!metadata || metadata->brokers()->empty()) return std::nullopt;
    const RdKafka::BrokerMetadata& broker = *metadata->brokers()->front();
    return broker.host() + ":" + std::to_string(broker.port());
  }
  const std::string& errors() const { return errors_; }

 private:
  void event_cb(RdKafka::Event& event) override {
    if (event.type() == RdKafka::Event::EVENT_ERROR) errors_ += event.str() + "\n";
  }

  std::string errors_;
  std::unique_ptr<RdKafka::Producer> client_;
};

}  // namespace

void InstallationsTest::prepare(Installation& installation) {
  const std::string test = testing::UnitTest::GetInstance()->current_test_info()->name();
  installation.define("ZOOKEEPER", ZookeeperServer::shared().address() + "/" + test);
  installation.define("STORES", Stores::directory());
  installation.lay_out_image();
}

void InstallationsTest::start_container(Installation& container, const std::string& variables,
                                        const std::vector<std::string>& command) {
  container.start("KAFKA_QUOKKA_ADMIN_PORT=@ADMIN@\nKAFKA_QUOKKA_HEALTH_PORT=-1\n" + variables,
                  command);
}

void InstallationsTest::run_container(const std::string& variables,
                                      const std::vector<std::string>& command) {
  start_container(machine, variables, command);
  machine.wait_until_ready();
  // All passwords of these tests end in the same way.
  const std::string arguments =
      text_of_file_at("/proc/" + std::to_string(machine.process().pid()) + "/cmdline");
  for (const std::string& text : {arguments, machine.process().output()})
    EXPECT_EQ(text.find("-secret"), std::string::npos) << text;
}

void InstallationsTest::run_file(const std::string& name, const std::string& variables) {
  machine.write("/server.properties",
                text_of_file_at("integration-tests/installations/testdata/" + name));
  machine.start(variables, {"scripts/kafka-server-start.sh", "@ROOT@/server.properties",
                            "--override", "quokka.admin.port=@ADMIN@"});
  machine.wait_until_ready();
}

void InstallationsTest::create_scram_user(const std::string& user, const std::string& password) {
  ASSERT_EQ(machine.run(
                "", {"scripts/kafka-configs.sh", "--zookeeper", "@ZOOKEEPER@", "--alter", "--user",
                     user, "--add-config", "SCRAM-SHA-512=[password=" + password + "]"}),
            0);
}

void InstallationsTest::expect_bound(const std::set<std::string>& addresses) const {
  std::set<std::string> expected = {machine.expand("127.0.0.1:@ADMIN@")};
  for (const std::string& address : addresses) expected.insert(machine.expand(address));
  EXPECT_EQ(machine.bound_addresses(), expected);
}

void InstallationsTest::expect_admitted(const std::string& port, const ClientKeys& client,
                                        const std::string& advertised) const {
  MetadataProbe probe(machine.expand(port), client);
  std::optional<std::string> address;
  eventually(client_timeout_ms, [&] {
    address = probe.advertised_address(2000);
    return address.has_value();
  });
  EXPECT_EQ(address.value_or("no metadata"), machine.expand(advertised))
      << port << " " << testing::PrintToString(client) << "\n"
      << probe.errors();
}

void InstallationsTest::expect_rejected(const std::string& port,
                                        const std::vector<ClientKeys>& clients) const {
  for (const ClientKeys& client : clients) {
    MetadataProbe probe(machine.expand(port), client);
    bool is_admitted = false;
    const bool is_decided = eventually(client_timeout_ms, [&] {
      is_admitted = probe.advertised_address(100).has_value();
      return is_admitted || !probe.errors().empty();
    });
    EXPECT_TRUE(is_decided && !is_admitted) << port << " " << testing::PrintToString(client);
  }
}

RdKafka::ErrorCode InstallationsTest::create_topic(const std::string& port,
                                                   const ClientKeys& client) const {
  return KafkaAdmin(machine.expand("127.0.0.1:" + port), client).create_topic("orders", 1, 1);
}

ClientKeys InstallationsTest::tls(const std::string& certificate) {
  ClientKeys keys = {{"security.protocol", "SSL"},
                     {"ssl.ca.location", Stores::directory() + "/authority.pem"}};
  if (!certificate.empty()) {
    keys["ssl.certificate.location"] = Stores::directory() + "/" + certificate;
    keys["ssl.key.location"] = keys["ssl.certificate.location"];
  }
  return keys;
}

ClientKeys InstallationsTest::sasl(const std::string& mechanism, const std::string& user,
                                   const std::string& password) {
  return {{"security.protocol", "SASL_PLAINTEXT"},
          {"sasl.mechanism", mechanism},
          {"sasl.username", user},
          {"sasl.password", password}};
}

ClientKeys InstallationsTest::sasl_tls(const std::string& mechanism, const std::string& user,
                                       const std::string& password) {
  ClientKeys keys = tls();
  keys.merge(sasl(mechanism, user, password));
  keys["security.protocol"] = "SASL_SSL";
  return keys;
}

}  // namespace quokka
