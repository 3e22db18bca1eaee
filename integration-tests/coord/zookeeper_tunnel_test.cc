// Secured connections to a real ZooKeeper server, and znodes that only their owner may change.
#include "coord/session/zookeeper_tunnel.h"

#include <gtest/gtest.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <boost/asio/ip/tcp.hpp>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "broker/net/event_loop.h"
#include "coord/session/ensure_path.h"
#include "coord/session/zookeeper_client.h"
#include "integration-tests/cluster/child.h"
#include "integration-tests/cluster/kerberos_realm.h"
#include "integration-tests/cluster/local_cluster.h"
#include "integration-tests/coord/loopback.h"
#include "integration-tests/coord/zookeeper_server.h"
#include "protocol/base/bytes.h"
#include "protocol/client/tcp_streams.h"
#include "protocol/client/waiting_loop.h"
#include "protocol/security/digest_md5.h"

namespace quokka {
namespace {

// A ZooKeeper server with SASL and a TLS port, and its certificates. All tests here share it.
class SecuredServer {
 public:
  static SecuredServer& shared() {
    static auto server = std::make_unique<SecuredServer>();
    return *server;
  }
  SecuredServer() {
    char name[] = "/tmp/quokka-certificates-XXXXXX";
    directory = ::mkdtemp(name);
    make({"127.0.0.1"}, directory + "/named");
    std::filesystem::create_directory(directory + "/misnamed");
    for (const char* file : {"authority.key", "authority.pem"})
      std::filesystem::copy(directory + "/named/" + file, directory + "/misnamed/" + file);
    make({"zookeeper.example.com"}, directory + "/misnamed");
    zookeeper = std::make_unique<ZookeeperServer>(security_with("named"));
  }
  ~SecuredServer() { std::filesystem::remove_all(directory); }
  SecuredServer(const SecuredServer&) = delete;
  SecuredServer& operator=(const SecuredServer&) = delete;

  ZookeeperServer::Security security_with(const std::string& certificate) const {
    return {
        "Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_kafka=\"of "
        "kafka\" user_other=\"of other\"; };",
        directory + "/" + certificate + "/broker.pem", directory + "/named/authority.pem"};
  }

  std::string directory;
  std::unique_ptr<ZookeeperServer> zookeeper;

 private:
  static void make(const std::vector<std::string>& names, const std::string& to) {
    std::vector<std::string> command = {"scripts/make-certificates.sh", "--dir", to};
    command.insert(command.end(), names.begin(), names.end());
    Child script;
    script.start(command, to + ".output");
    QUOKKA_CHECK(script.wait(30'000) == 0, "no certificates");
  }
};

class ZookeeperTunnelTest : public ::testing::Test {
 protected:
  void SetUp() override {
    if (!ZookeeperServer::is_installed()) GTEST_SKIP() << "ZooKeeper is not installed";
  }
  ~ZookeeperTunnelTest() override {
    for (auto& client : clients_) {
      bool closed = false;
      client->close([&] { closed = true; });
      EXPECT_TRUE(run_until([&] { return closed; }));
    }
    pool_.stop();
  }

  ZookeeperServer& server() { return *SecuredServer::shared().zookeeper; }

  // The tunnel uses TLS if `address` is the TLS port, and SASL unless `user` is empty.
  ZookeeperTunnel& tunnel_to(const std::string& address, const std::string& user,
                             const std::string& password) {
    std::shared_ptr<CurrentTls> tls;
    if (address != server().address()) {
      TlsSettings settings;
      settings.keystore_location = SecuredServer::shared().directory + "/named/broker.pem";
      settings.truststore_location = SecuredServer::shared().directory + "/named/authority.pem";
      tls = std::make_shared<CurrentTls>(*TlsContext::make(settings, TlsContext::Side::client));
    }
    streams_.push_back(
        std::make_unique<TcpStreams>(loop_.io_context(), loop_, NameLookups::shared(), -1, tls));
    ZookeeperTunnel::Settings settings;
    settings.servers = *parse_servers(address);
    settings.names = &names_;
    settings.user = user;
    if (!user.empty()) {
      settings.make_login = [user, password](const auto&, ZookeeperTunnel::OnLogin done) {
        done(std::unique_ptr<SaslClient>(
            std::make_unique<DigestMd5Client>(user, password, "zookeeper/zk-sasl-md5")));
      };
    }
    tunnels_.push_back(
        std::make_unique<ZookeeperTunnel>(loop_.io_context(), loop_, *streams_.back(), settings));
    return *tunnels_.back();
  }
  ZookeeperClient& start(const ZookeeperTunnel* tunnel, bool set_acl = false,
                         const std::string& servers = "") {
    ZookeeperSettings settings;
    settings.servers = servers.empty() ? server().address() : servers;
    settings.session_timeout_ms = 6000;
    settings.security = {tunnel, set_acl};
    clients_.push_back(std::make_unique<ZookeeperClient>(loop_, pool_, settings));
    return *clients_.back();
  }
  ZookeeperClient& connect(const ZookeeperTunnel* tunnel, bool set_acl = false,
                           const std::string& servers = "") {
    ZookeeperClient& client = start(tunnel, set_acl, servers);
    EXPECT_TRUE(run_until([&] { return client.is_connected(); })) << client.connection_problem();
    return client;
  }
  bool run_until(const std::function<bool()>& condition) {
    return loop_.run_until(condition, Duration::seconds(30));
  }

  ZkOutcome create(ZookeeperClient& client, const std::string& path) {
    return outcome_of([&](auto done) {
      client.create(path, "some", CreateMode::persistent,
                    [done](ZkOutcome outcome, const std::string&) { done(outcome); });
    });
  }
  ZkOutcome set(ZookeeperClient& client, const std::string& path) {
    return outcome_of([&](auto done) {
      client.set(path, "other", kAnyVersion,
                 [done](ZkOutcome outcome, const ZnodeStat&) { done(outcome); });
    });
  }
  ZkOutcome get(ZookeeperClient& client, const std::string& path) {
    return outcome_of([&](auto done) {
      client.get(path, Watch::no,
                 [done](ZkOutcome outcome, const ZnodeData&, const ZnodeStat&) { done(outcome); });
    });
  }

  WaitingLoop loop_;
  // Every host name stands for these addresses. The server's certificate has only the first.
  NameLookups names_{[](const std::string&) { return Addresses{"127.0.0.1", "127.0.0.21"}; }};

 private:
  template <class Call>
  ZkOutcome outcome_of(Call call) {
    std::optional<ZkOutcome> result;
    call([&result](ZkOutcome outcome) { result = outcome; });
    EXPECT_TRUE(run_until([&] { return result.has_value(); }));
    return result.value_or(ZkOutcome::failed);
  }

  ThreadPool pool_{4};
  std::vector<std::unique_ptr<TcpStreams>> streams_;
  std::vector<std::unique_ptr<ZookeeperTunnel>> tunnels_;
  std::vector<std::unique_ptr<ZookeeperClient>> clients_;
};

TEST_F(ZookeeperTunnelTest, ZnodesBelongToWhoLoggedIn) {
  ZookeeperClient& kafka = connect(&tunnel_to(server().address(), "kafka", "of kafka"), true);
  ZookeeperClient& other = connect(&tunnel_to(server().address(), "other", "of other"), true);
  ZookeeperClient& nobody = connect(nullptr);
  for (const char* path : {"/config", "/config/topics", "/config/users", "/consumers"})
    ASSERT_EQ(create(kafka, path), ZkOutcome::ok) << path;
  std::optional<MultiResult> created;
  kafka.multi(
      {ZkOp::create("/config/users/alice", "secret"), ZkOp::create("/config/topics/orders", "{}")},
      [&](MultiResult result) { created = std::move(result); });
  ASSERT_TRUE(run_until([&] { return created.has_value(); }));
  ASSERT_EQ(created->outcome, ZkOutcome::ok);

  for (ZookeeperClient* client : {&other, &nobody}) {
    EXPECT_EQ(get(*client, "/config/topics/orders"), ZkOutcome::ok);
    EXPECT_EQ(set(*client, "/config/topics/orders"), ZkOutcome::no_auth);
    EXPECT_EQ(create(*client, "/config/topics/more"), ZkOutcome::no_auth);
    EXPECT_EQ(get(*client, "/config/users/alice"), ZkOutcome::no_auth);
    EXPECT_EQ(set(*client, "/consumers"), ZkOutcome::ok);
  }
  EXPECT_EQ(get(kafka, "/config/users/alice"), ZkOutcome::ok);
  EXPECT_EQ(set(kafka, "/config/users/alice"), ZkOutcome::ok);
}

TEST_F(ZookeeperTunnelTest, AnExistingPathNeedsNoPermissionOnItsParent) {
  ZookeeperClient& admin = connect(&tunnel_to(server().address(), "other", "of other"), true);
  for (const char* path : {"/shared", "/shared/kafka"})
    ASSERT_EQ(create(admin, path), ZkOutcome::ok) << path;
  ZookeeperClient& kafka = connect(nullptr);
  const auto ensure = [&](const char* path) {
    std::optional<Status> done;
    ensure_path(kafka, path, [&done](Status status) { done = std::move(status); });
    EXPECT_TRUE(run_until([&] { return done.has_value(); }));
    return !done ? "no result" : *done ? "" : done->error().message;
  };
  EXPECT_EQ(ensure("/shared/kafka"), "");
  EXPECT_NE(ensure("/shared/missing").find("The ACL of its parent"), std::string::npos);
}

TEST_F(ZookeeperTunnelTest, OneNameMayStandForSeveralServers) {
  using boost::asio::ip::tcp;
  const uint16_t port = parse_servers(server().tls_address())->front().port;
  // Like a server outside the quorum, the second address closes every connection.
  tcp::acceptor outside(loop_.io_context(), {boost::asio::ip::make_address("127.0.0.21"), port});
  int closed = 0;
  std::function<void()> close_next = [&] {
    outside.async_accept([&](const boost::system::error_code& error, tcp::socket) {
      if (error) return;
      ++closed;
      close_next();
    });
  };
  close_next();
  const ZookeeperTunnel& tunnel =
      tunnel_to("ensemble.test:" + std::to_string(port), "kafka", "of kafka");
  for (const char* path : {"/by-name-1", "/by-name-2"})
    EXPECT_EQ(create(connect(&tunnel, true), path), ZkOutcome::ok);
  EXPECT_GT(closed, 0) << "two connections begin with different addresses";
}

TEST_F(ZookeeperTunnelTest, LogsInAgainOnEachConnection) {
  ZookeeperClient& kafka = connect(&tunnel_to(server().tls_address(), "kafka", "of kafka"), true);
  ASSERT_EQ(create(kafka, "/restarted"), ZkOutcome::ok);
  const int64_t session = kafka.session_id();
  server().kill();
  ASSERT_TRUE(run_until([&] { return !kafka.is_connected(); }));
  server().start();
  ASSERT_TRUE(run_until([&] { return kafka.is_connected(); })) << kafka.connection_problem();
  EXPECT_EQ(kafka.session_id(), session);
  EXPECT_EQ(set(kafka, "/restarted"), ZkOutcome::ok);
}

TEST_F(ZookeeperTunnelTest, WrongPasswordIsSaidAndNeverConnects) {
  ZookeeperClient& kafka = start(&tunnel_to(server().address(), "kafka", "of other"));
  ASSERT_TRUE(run_until([&] { return !kafka.connection_problem().empty(); }));
  EXPECT_NE(kafka.connection_problem().find("the server refused the login of kafka"),
            std::string::npos)
      << kafka.connection_problem();
  EXPECT_EQ(kafka.session_id(), 0);
}

TEST_F(ZookeeperTunnelTest, CertificateMustHaveTheNameOfTheServer) {
  ZookeeperServer misnamed(SecuredServer::shared().security_with("misnamed"));
  ZookeeperClient& kafka = start(&tunnel_to(misnamed.tls_address(), "", ""));
  ASSERT_TRUE(run_until([&] { return !kafka.connection_problem().empty(); }));
  EXPECT_NE(kafka.connection_problem().find("certificate is for another name"), std::string::npos)
      << kafka.connection_problem();
}

TEST_F(ZookeeperTunnelTest, OtherProcessesCannotUseIt) {
  const ZookeeperTunnel& tunnel = tunnel_to(server().address(), "kafka", "of kafka");
  const sockaddr_in address = loopback(tunnel.entrances()[0].port);
  const pid_t other = ::fork();
  if (other == 0) {
    const int fd = ::socket(AF_INET, SOCK_STREAM, 0);
    // A session request: size, version, last zxid, timeout, session id and a 16-byte password. The
    // tunnel would authenticate this session.
    std::array<uint8_t, 48> request{};
    store_be(request.data(), 44);
    store_be(request.data() + 16, 6000);
    store_be(request.data() + 28, 16);
    char answer = 0;
    const bool is_connected =
        ::connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
    ::send(fd, request.data(), request.size(), MSG_NOSIGNAL);
    ::_exit(!is_connected ? 2 : ::read(fd, &answer, 1) <= 0 ? 0 : 1);
  }
  int status = -1;
  const MonoTime end = loop_.now() + Duration::seconds(30);
  while (::waitpid(other, &status, WNOHANG) == 0 && loop_.now() < end)
    loop_.run_until([] { return false; }, Duration::millis(10));
  EXPECT_EQ(status, 0) << "the connection stays open, or was answered";
  if (status == -1) ::kill(other, SIGKILL);
}

// The broker is configured as an operator would do it: the JAAS file through KAFKA_OPTS, and the
// rest through Kafka's config keys.
TEST_F(ZookeeperTunnelTest, BrokerProtectsItsZnodes) {
  const std::string& directory = SecuredServer::shared().directory;
  const std::string certificate = directory + "/client.pem";
  std::filesystem::copy(directory + "/named/broker.pem", certificate);
  std::ofstream(directory + "/jaas.conf")
      << "Client { org.apache.zookeeper.server.auth.DigestLoginModule required username=\"kafka\" "
         "password=\"of kafka\"; };";
  LocalCluster cluster({.brokers = 1, .start_brokers = false});
  cluster.start_broker(
      1,
      {{"zookeeper.connect", server().tls_address() + "/secured"},
       {"zookeeper.set.acl", "true"},
       {"zookeeper.ssl.client.enable", "true"},
       {"zookeeper.clientCnxnSocket", "org.apache.zookeeper.ClientCnxnSocketNetty"},
       {"zookeeper.ssl.truststore.location", directory + "/named/authority.pem"},
       {"zookeeper.ssl.keystore.location", certificate}},
      {{"KAFKA_OPTS", "-Djava.security.auth.login.config=" + directory + "/jaas.conf"}});
  cluster.wait_until_ready(1);
  ZookeeperClient& nobody = connect(nullptr);
  EXPECT_EQ(get(nobody, "/secured/brokers/ids/1"), ZkOutcome::ok);
  EXPECT_EQ(set(nobody, "/secured/brokers/ids/1"), ZkOutcome::no_auth);
  EXPECT_EQ(get(nobody, "/secured/config/users"), ZkOutcome::no_auth);
  EXPECT_EQ(create(nobody, "/secured/mine"), ZkOutcome::no_auth);

  std::filesystem::copy(directory + "/misnamed/broker.pem", certificate,
                        std::filesystem::copy_options::overwrite_existing);
  EXPECT_TRUE(eventually(30'000, [&] {
    return cluster.broker(1).output().contains(
        "The certificates of connections to ZooKeeper changed: new connections use them");
  }));
  EXPECT_EQ(cluster.stop_broker(1), 0);
}

// The brokers' own credentials are written before the first broker starts.
TEST_F(ZookeeperTunnelTest, ToolsProtectTheirZnodesToo) {
  const std::string& directory = SecuredServer::shared().directory;
  std::ofstream(directory + "/tool-jaas.conf")
      << "Client { org.apache.zookeeper.server.auth.DigestLoginModule required username=\"kafka\" "
         "password=\"of kafka\"; };";
  std::ofstream(directory + "/tls.properties")
      << "zookeeper.ssl.client.enable=true\nzookeeper.ssl.truststore.location=" << directory
      << "/named/authority.pem\nzookeeper.ssl.keystore.location=" << directory
      << "/named/broker.pem\n";
  Child tool;
  tool.start(
      {"scripts/kafka-configs.sh", "--zookeeper", server().tls_address() + "/tools",
       "--zk-tls-config-file", directory + "/tls.properties", "--alter", "--entity-type", "users",
       "--entity-name", "broker", "--add-config", "SCRAM-SHA-256=[password=s]"},
      directory + "/tool.output",
      {{"KAFKA_OPTS", "-Djava.security.auth.login.config=" + directory + "/tool-jaas.conf"}});
  EXPECT_EQ(tool.wait(30'000), 0) << tool.output();
  ZookeeperClient& nobody = connect(nullptr);
  EXPECT_EQ(get(nobody, "/tools/config/users/broker"), ZkOutcome::no_auth);
}

// Each broker has its own principal, and ZooKeeper is configured to map them all to one user.
TEST_F(ZookeeperTunnelTest, TheServersPrincipalMayDifferFromItsNameInTheConnectString) {
  KerberosRealm realm;
  const std::string krb5 = "-Djava.security.krb5.conf=" + realm.path("krb5.conf");
  const auto section = [&](const std::string& name, const std::string& principal) {
    realm.add(principal);
    return name + " { " + kerberos_login_module(principal, realm.key_tab(principal, name)) + " };";
  };
  ZookeeperServer kerberized({section("Server", "zookeeper/localhost"), "", "", {krb5}});
  std::ofstream(realm.path("jaas")) << section("Client", "kafka");
  LocalCluster cluster({.brokers = 1, .start_brokers = false});
  // Without an option, the principal comes from the canonical name of 127.0.0.1.
  for (const char* options :
       {"",
        " -Dzookeeper.sasl.client.canonicalize.hostname=false "
        "-Dzookeeper.server.principal=zookeeper/localhost -Dzookeeper.server.realm=QUOKKA.TEST"}) {
    cluster.start_broker(1, {{"zookeeper.connect", kerberized.address()}},
                         {{"KRB5_CONFIG", ""},
                          {"KAFKA_OPTS", krb5 + " -Djava.security.auth.login.config=" +
                                             realm.path("jaas") + options}});
    cluster.wait_until_ready(1);
    EXPECT_EQ(cluster.stop_broker(1), 0);
  }
}

TEST_F(ZookeeperTunnelTest, BrokersLogInWithTicketsOfKerberos) {
  KerberosRealm realm;
  const std::string krb5 = "-Djava.security.krb5.conf=" + realm.path("krb5.conf");
  for (const char* principal : {"zookeeper/127.0.0.1", "kafka/broker-1", "kafka/broker-2"})
    realm.add(principal);
  const std::string of_server = kerberos_login_module(
      "zookeeper/127.0.0.1", realm.key_tab("zookeeper/127.0.0.1", "zookeeper.keytab"));
  ZookeeperServer kerberized({"Server { " + of_server + " };",
                              "",
                              "",
                              {krb5, "-Dzookeeper.kerberos.removeHostFromPrincipal=true",
                               "-Dzookeeper.kerberos.removeRealmFromPrincipal=true"}});
  LocalCluster cluster({.brokers = 2, .start_brokers = false});
  for (const int id : cluster.broker_ids()) {
    const std::string principal = "kafka/broker-" + std::to_string(id),
                      jaas = realm.path("jaas-" + std::to_string(id));
    std::ofstream(jaas) << "Client { "
                        << kerberos_login_module(
                               principal, realm.key_tab(principal, std::to_string(id) + ".keytab"))
                        << " };";
    cluster.start_broker(
        id, {{"zookeeper.connect", kerberized.address()}, {"zookeeper.set.acl", "true"}},
        {{"KRB5_CONFIG", ""}, {"KAFKA_OPTS", krb5 + " -Djava.security.auth.login.config=" + jaas}});
    cluster.wait_until_ready(id);
  }
  ZookeeperClient& nobody = connect(nullptr, false, kerberized.address());
  EXPECT_EQ(get(nobody, "/brokers/ids/1"), ZkOutcome::ok);
  EXPECT_EQ(set(nobody, "/brokers/ids/1"), ZkOutcome::no_auth);
  // The second broker takes over znodes that the first one created.
  EXPECT_EQ(cluster.stop_broker(1), 0);
  EXPECT_TRUE(eventually(30'000, [&] {
    return cluster.broker(2).output().contains("broker 2 is the controller");
  })) << cluster.broker(2).last_lines();
  EXPECT_EQ(cluster.stop_broker(2), 0);

  // While it cannot get tickets, the broker logs the failure and keeps retrying.
  const auto says = [&](const std::string& words) {
    return eventually(30'000, [&] { return cluster.broker(1).output().contains(words); });
  };
  realm.stop_kdc();
  cluster.start_broker(
      1, {}, {{"KAFKA_OPTS", "-Djava.security.auth.login.config=" + realm.path("jaas-1")}});
  EXPECT_TRUE(
      says("kafka/broker-1@QUOKKA.TEST cannot log in: no ticket of Kerberos for the service "
           "zookeeper@127.0.0.1"))
      << cluster.broker(1).last_lines();
  realm.start_kdc();
  cluster.wait_until_ready(1);
  EXPECT_EQ(cluster.stop_broker(1), 0);
  cluster.start_broker(
      1, {},
      {{"KAFKA_OPTS", "-Dzookeeper.sasl.client.username=zk -Djava.security.auth.login.config=" +
                          realm.path("jaas-1")}});
  EXPECT_TRUE(
      says("zk/127.0.0.1@QUOKKA.TEST not found in Kerberos database; create this principal"))
      << cluster.broker(1).last_lines();
}

}  // namespace
}  // namespace quokka
