// A ZooKeeper session on the networks that people have: names that cannot be resolved or come to have other addresses, IPv6, servers that do not
// answer, ensembles that are away for a while, and more watches than one packet takes.
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <fstream>
#include <map>
#include <mutex>

#include "coord/session/testing/session_contract.h"
#include "integration-tests/clients/cluster_znodes.h"
#include "integration-tests/clients/kafka_client.h"
#include "integration-tests/cluster/local_cluster.h"
#include "integration-tests/faults/preload_path.h"
#include "integration-tests/coord/real_sessions.h"
#include "integration-tests/situations/relay.h"
#include "protocol/base/bytes.h"

namespace quokka {
namespace {

// What the name service says at the moment. Destroyed after all look-ups have ended, which a test lets happen.
class Names {
 public:
  void set(const std::string& name, Addresses addresses) {
    const std::lock_guard lock(mutex_);
    known_[name] = std::move(addresses);
    is_away_ = false;
  }
  // Nobody gets an answer.
  void go_away() { is_away_ = true; }
  NameLookups::Lookup lookup() {
    return [this](const std::string& name) -> Result<Addresses> {
      while (is_away_) ::poll(nullptr, 0, 5);
      const std::lock_guard lock(mutex_);
      const auto found = known_.find(name);
      if (found == known_.end()) return Error{ErrorCode::NETWORK_EXCEPTION, "Temporary failure in name resolution"};
      return found->second;
    };
  }

 private:
  std::atomic<bool> is_away_{false};
  std::mutex mutex_;
  std::map<std::string, Addresses> known_;
};

// integration-tests/coord runs the contract; what is wanted here is its fixture.
GTEST_ALLOW_UNINSTANTIATED_PARAMETERIZED_TEST(SessionContract);

class ZookeeperSessionTest : public SessionContract<RealSessions> {
 protected:
  ~ZookeeperSessionTest() override { names().set("", {}); }

  // Look-ups may outlive a test.
  static Names& names() {
    static Names all;
    return all;
  }
  static NameLookups& lookups() {
    static NameLookups all(names().lookup());
    return all;
  }
  int server_port() { return std::stoi(harness.server().address().substr(harness.server().address().rfind(':') + 1)); }
  ZookeeperSettings settings(const std::string& servers, int32_t session_timeout_ms = 20000) {
    ZookeeperSettings settings = harness.settings_for(servers + harness.connect_string().substr(harness.server().address().size()));
    settings.session_timeout_ms = session_timeout_ms;
    settings.names = &lookups();
    return settings;
  }
  void restart_server(ZookeeperClient& zk) {
    harness.server().kill();
    ASSERT_TRUE(harness.run_until([&] { return !zk.is_connected(); }));
    harness.server().start();
    ASSERT_TRUE(harness.run_until([&] { return zk.is_connected(); }));
  }
};

TEST_F(ZookeeperSessionTest, TheLastAddressesServeWhileNamesCannotBeResolved) {
  names().set("zk", {"127.0.0.1"});
  ZookeeperClient& zk = harness.connect(settings("zk:" + std::to_string(server_port())));
  const int64_t id = zk.session_id();
  names().go_away();
  restart_server(zk);
  EXPECT_EQ(zk.session_id(), id);
  EXPECT_EQ(zk.connection_problem(), "");
}

TEST_F(ZookeeperSessionTest, ANameThatCannotBeResolvedIsNamedAndTriedAgain) {
  ZookeeperClient& zk = harness.start(settings("later.test:" + std::to_string(server_port())));
  ASSERT_TRUE(harness.run_until([&] { return zk.connection_problem().find("Temporary failure") != std::string::npos; }));
  EXPECT_EQ(zk.connection_problem(), "cannot resolve later.test (Temporary failure in name resolution)");
  names().set("later.test", {"127.0.0.1"});
  ASSERT_TRUE(harness.run_until([&] { return zk.is_connected(); }));
}

TEST_F(ZookeeperSessionTest, TheSessionFollowsAnEnsembleToItsNewAddress) {
  auto before = std::make_unique<Relay>("127.0.0.2", 0, server_port());
  const uint16_t port = before->port();
  names().set("moves", {"127.0.0.2"});
  ZookeeperClient& zk = harness.connect(settings("moves:" + std::to_string(port)));
  const int64_t id = zk.session_id();
  create(zk, "/mine", "x", CreateMode::ephemeral);
  const Relay after("127.0.0.3", port, server_port());
  names().set("moves", {"127.0.0.3"});
  before.reset();
  ASSERT_TRUE(harness.run_until([&] { return !zk.is_connected(); }));
  ASSERT_TRUE(harness.run_until([&] { return zk.is_connected(); }));
  EXPECT_EQ(zk.session_id(), id);
  EXPECT_EQ(get(zk, "/mine").stat.ephemeral_owner, id);
}

TEST_F(ZookeeperSessionTest, BracketedIpv6AddressesAreTaken) {
  const Relay relay("::1", 0, server_port());
  ZookeeperClient& zk = harness.connect(settings("[::1]:" + std::to_string(relay.port()) + ", "));
  EXPECT_EQ(create(zk, "/a", "").first, ZkOutcome::ok);
}

// Servers whose connections are accepted by the kernel and never answered.
TEST_F(ZookeeperSessionTest, SilentServersAreGivenUpWithinASessionTimeout) {
  constexpr int32_t timeout_ms = 12000;
  std::vector<int> silent;
  const std::string port = std::to_string(server_port());
  std::string servers = "127.0.0.1:" + port;
  for (int i = 2; i <= 6; ++i) {
    const std::string host = "127.0.0." + std::to_string(i);
    sockaddr_in address = loopback(server_port());
    ::inet_pton(AF_INET, host.c_str(), &address.sin_addr);
    silent.push_back(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    ASSERT_EQ(::bind(silent.back(), reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
    ASSERT_EQ(::listen(silent.back(), 16), 0);
    servers += "," + host + ":" + port;
  }
  // Which server a client tries first is drawn: several clients meet silent ones.
  std::vector<ZookeeperClient*> clients;
  for (int i = 0; i < 4; ++i) clients.push_back(&harness.start(settings(servers, timeout_ms)));
  const auto connected = [&] { return std::all_of(clients.begin(), clients.end(), [](ZookeeperClient* each) { return each->is_connected(); }); };
  EXPECT_TRUE(harness.loop.run_until(connected, Duration::millis(timeout_ms + 3000)));
  for (const int each : silent) ::close(each);
}

// With an even number of addresses the C client would never come back to half of them.
TEST_F(ZookeeperSessionTest, EveryAddressIsTriedAgainAfterAnOutage) {
  names().set("both", {"127.0.0.1", "127.0.0.2"});
  std::vector<ZookeeperClient*> clients;
  for (int i = 0; i < 8; ++i) clients.push_back(&harness.connect(settings("both:" + std::to_string(server_port()), 60000)));
  const auto count = [&] { return std::count_if(clients.begin(), clients.end(), [](ZookeeperClient* each) { return each->is_connected(); }); };
  harness.server().kill();
  ASSERT_TRUE(harness.run_until([&] { return count() == 0; }));
  harness.server().start();
  // A starting server can accept a connection and never respond. Each of the two addresses then takes a third of the session timeout.
  EXPECT_TRUE(harness.loop.run_until([&] { return count() == 8; }, Duration::seconds(60)));
}

TEST_F(ZookeeperSessionTest, ASessionThatNobodyAnswersIsExpiredAndComesBackWithTheEnsemble) {
  // After the restart, the session timeout starts before the server accepts clients, which takes seconds on a busy machine.
  ZookeeperClient& zk = harness.connect(settings(harness.server().address(), 8000));
  RecordedEvents events;
  zk.add_listener(events);
  const int64_t id = zk.session_id();
  create(zk, "/mine", "x", CreateMode::ephemeral);
  create(zk, "/w", "0");
  get(zk, "/w", Watch::yes);
  harness.server().kill();
  ASSERT_TRUE(harness.run_until([&] { return !zk.is_connected(); }));
  std::optional<ZkOutcome> held;
  zk.set("/w", "1", 0, [&](ZkOutcome outcome, const ZnodeStat&) { held = outcome; });
  ASSERT_TRUE(harness.run_until([&] { return zk.session_id() == 0; }));
  EXPECT_EQ(held, ZkOutcome::session_expired);
  EXPECT_EQ(exists(zk, "/mine").outcome, ZkOutcome::session_expired);
  EXPECT_EQ(events.sessions, (std::vector{SessionEvent::disconnected, SessionEvent::expired}));

  harness.server().start();
  ASSERT_TRUE(harness.run_until([&] { return events.sessions.size() == 3; }));
  EXPECT_EQ(events.sessions.back(), SessionEvent::established);
  EXPECT_EQ(zk.session_id(), id) << "a server that was away gives every session its whole time-out";
  EXPECT_EQ(get(zk, "/mine").stat.ephemeral_owner, id);
  EXPECT_EQ(get(zk, "/w").data, "0") << "what was refused is not written later";
  zk.remove_listener(events);
}

TEST_F(ZookeeperSessionTest, AMultiWhoseAnswerIsLostFailedInNoneOfItsOperations) {
  ZookeeperClient& zk = harness.connect(settings(harness.server().address(), 3000));
  create(zk, "/a", "0");
  harness.server().pause();
  std::optional<MultiResult> lost;
  zk.multi({ZkOp::check("/a", 0), ZkOp::set("/a", "1", 0)}, [&](MultiResult result) { lost = std::move(result); });
  ASSERT_TRUE(harness.run_until([&] { return lost.has_value(); }));
  harness.server().resume();
  EXPECT_EQ(lost->outcome, ZkOutcome::connection_loss);
  EXPECT_EQ(lost->failed_op(), std::nullopt) << "not a check that failed: who reads that resigns as controller";
}

// A server that answers the first write with the number of another request.
void answer_out_of_order(int listener) {
  const int client = ::accept4(listener, nullptr, nullptr, SOCK_CLOEXEC);
  const auto read_packet = [client] {
    uint8_t size[4];
    if (::recv(client, size, sizeof size, MSG_WAITALL) != sizeof size) return std::vector<uint8_t>();
    std::vector<uint8_t> packet(static_cast<size_t>(load_be<int32_t>(size)));
    (void)::recv(client, packet.data(), packet.size(), MSG_WAITALL);
    return packet;
  };
  read_packet();
  uint8_t session[41] = {};  // length, version, timeout, session id, password, read-only
  store_be(session, int32_t{37});
  store_be(session + 8, int32_t{20000});
  store_be(session + 12, int64_t{7});
  store_be(session + 20, int32_t{16});
  (void)::send(client, session, sizeof session, MSG_NOSIGNAL);
  std::vector<uint8_t> request = read_packet();
  uint8_t answer[20] = {};  // length, request, transaction, error
  store_be(answer, int32_t{16});
  store_be(answer + 4, load_be<int32_t>(request.data()) + 1);
  (void)::send(client, answer, sizeof answer, MSG_NOSIGNAL);
  read_packet();  // until the client has gone
  ::close(client);
}

TEST_F(ZookeeperSessionTest, AWriteWhoseAnswerIsConfusedIsUnknown) {
  const int listener = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in address = loopback(0);
  socklen_t size = sizeof address;
  ASSERT_EQ(::bind(listener, reinterpret_cast<sockaddr*>(&address), size), 0);
  ASSERT_EQ(::listen(listener, 1), 0);
  ::getsockname(listener, reinterpret_cast<sockaddr*>(&address), &size);
  std::thread server([listener] { answer_out_of_order(listener); });
  ZookeeperSettings settings = harness.settings_for("127.0.0.1:" + std::to_string(ntohs(address.sin_port)));
  ZookeeperClient& zk = harness.connect(settings);
  EXPECT_EQ(set(zk, "/a", "1", 0).outcome, ZkOutcome::connection_loss);
  server.join();
  ::close(listener);
}

// H41: the chroot is part of every path that is sent.
TEST_F(ZookeeperSessionTest, ManyWatchesBelowALongChrootOutliveARestart) {
  const std::string chroot = "/" + std::string(200, 'c');
  ZookeeperClient& above = harness.connect(settings(harness.server().address()));
  create(above, chroot, std::nullopt);
  ZookeeperSettings below = settings(harness.server().address());
  below.servers += chroot;
  ZookeeperClient& zk = harness.connect(below);
  RecordedEvents events;
  zk.add_listener(events);
  constexpr size_t count = 12000;
  size_t watched = 0;
  for (size_t i = 0; i < count; ++i) {
    zk.exists("/topic-" + std::to_string(i), Watch::yes, [&](ZkOutcome outcome, const ZnodeStat&) { watched += outcome == ZkOutcome::no_node; });
  }
  ASSERT_TRUE(harness.run_until([&] { return watched == count; }));
  EXPECT_GE(zk.session_count(), 5u);
  restart_server(zk);
  for (size_t i = 0; i < count; i += 1000) create(zk, "/topic-" + std::to_string(i), "");
  EXPECT_TRUE(harness.run_until([&] { return events.watches.size() == count / 1000; })) << "every watch is still there";
  zk.remove_listener(events);
}

// ---- The same with a broker

class BrokerSessionTest : public testing::Test {
 protected:
  static constexpr int session_timeout_ms = 2000;

  static ClusterOptions options() {
    ClusterOptions options;
    options.brokers = 1;
    options.has_own_zookeeper = true;
    options.tick_ms = 500;
    options.session_timeout_ms = session_timeout_ms;
    options.start_brokers = false;
    return options;
  }

  LocalCluster cluster{options()};
  ClusterZnodes znodes{cluster.zookeeper_connect()};
};

TEST_F(BrokerSessionTest, AnOutageOfTheNameServiceLeavesTheBrokerRegistered) {
  const std::string names = cluster.directory() + "/names";
  const auto resolve_to = [&](const std::string& address) {
    std::ofstream(names + ".new") << "zookeeper.test " << address << '\n';
    std::filesystem::rename(names + ".new", names);
  };
  resolve_to("127.0.0.1");
  std::string connect = cluster.zookeeper_connect();
  connect.replace(0, connect.find(':'), "zookeeper.test");
  cluster.start_broker(1, {{"zookeeper.connect", connect}}, {{"LD_PRELOAD", preload_path("host_names")}, {"HOST_NAMES", names}});
  cluster.wait_until_ready(1);
  const std::optional<ZnodeStat> before = znodes.registration(1);
  ASSERT_TRUE(before.has_value());
  resolve_to("hangs");
  const auto is_another = [&] {
    const std::optional<ZnodeStat> now = znodes.registration(1);
    return !now || now->czxid != before->czxid;
  };
  EXPECT_FALSE(eventually(3 * session_timeout_ms, is_another));
  resolve_to("127.0.0.1");
}

TEST_F(BrokerSessionTest, AStartWithoutNameServiceSaysWhichNameIsMissing) {
  std::ofstream(cluster.directory() + "/names") << "zookeeper.test fails\n";
  cluster.start_broker(1, {{"zookeeper.connect", "zookeeper.test:2181/kafka"}, {"zookeeper.connection.timeout.ms", "3000"}},
                       {{"LD_PRELOAD", preload_path("host_names")}, {"HOST_NAMES", cluster.directory() + "/names"}});
  EXPECT_EQ(cluster.broker(1).wait(60'000), 1);
  const std::string said = cluster.broker(1).last_lines();
  EXPECT_NE(said.find("cannot resolve zookeeper.test (Temporary failure in name resolution)"), std::string::npos) << said;
}

TEST_F(BrokerSessionTest, ABrokerKeepsItsRegistrationWhenTheEnsembleWasAway) {
  cluster.start_broker(1);
  cluster.wait_until_ready(1);
  KafkaAdmin(cluster.bootstrap()).create_topic_and_wait("t", 1, 1);
  const int64_t before = znodes.registration(1).value().czxid;
  EXPECT_EQ(cluster.page(1, "/health/serving").substr(9, 3), "200");
  cluster.zookeeper(1).kill();
  ASSERT_TRUE(eventually(60'000, [&] { return cluster.page(1, "/health/ready").find("not registered in ZooKeeper") != std::string::npos; }));
  EXPECT_EQ(cluster.page(1, "/health/serving").substr(9, 3), "200");
  EXPECT_EQ(cluster.page(1, "/health/safe-to-stop?unavoidable=ignore").substr(9, 3), "503");
  cluster.start_zookeeper(1);
  cluster.wait_for_zookeeper(1);
  cluster.wait_until_ready(1);
  EXPECT_EQ(znodes.registration(1).value().czxid, before);
  KafkaProducer producer(cluster.bootstrap(), {{"acks", "all"}, {"message.timeout.ms", "30000"}});
  producer.send("t", 0, "after the outage");
  producer.flush_all_delivered();
}

}  // namespace
}  // namespace quokka
