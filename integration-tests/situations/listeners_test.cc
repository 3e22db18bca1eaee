// What clients meet at a broker's listeners while it starts, and on the addresses that a machine has.
#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include <chrono>
#include <string>

#include "integration-tests/clients/cluster_znodes.h"
#include "integration-tests/clients/kafka_client.h"
#include "integration-tests/cluster/local_cluster.h"

namespace quokka {
namespace {

// What a server of this machine answers to a text, up to `bytes_max`; empty if it cannot be reached.
std::string ask(const std::string& address, int port, const std::string& text, size_t bytes_max) {
  const bool is_v6 = address.find(':') != std::string::npos;
  sockaddr_in v4{};
  sockaddr_in6 v6{};
  v4.sin_family = AF_INET;
  v6.sin6_family = AF_INET6;
  v4.sin_port = v6.sin6_port = htons(static_cast<uint16_t>(port));
  ::inet_pton(is_v6 ? AF_INET6 : AF_INET, address.c_str(), is_v6 ? static_cast<void*>(&v6.sin6_addr) : &v4.sin_addr);
  const int fd = ::socket(is_v6 ? AF_INET6 : AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const timeval patience{5, 0};
  ::setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
  const int failed = is_v6 ? ::connect(fd, reinterpret_cast<sockaddr*>(&v6), sizeof v6) : ::connect(fd, reinterpret_cast<sockaddr*>(&v4), sizeof v4);
  std::string answer;
  char part[4096];
  if (failed == 0 && ::send(fd, text.data(), text.size(), MSG_NOSIGNAL) == static_cast<ssize_t>(text.size()))
    for (ssize_t got = 0; answer.size() < bytes_max && (got = ::recv(fd, part, sizeof part, 0)) > 0;) answer.append(part, static_cast<size_t>(got));
  ::close(fd);
  return answer;
}

// ApiVersions v0, as scripts ask that wait for a broker.
bool answers(const std::string& address, int port) {
  static constexpr char request[] = "\0\0\0\x0a\0\x12\0\0\0\0\0\1\0\0";
  return ask(address, port, std::string(request, sizeof request - 1), 8).size() >= 8;
}

// How many brokers the first answer to Metadata v1 has: the request waits in the backlog before the broker accepts anybody. -1 without an answer.
int brokers_at_once(int port) {
  static constexpr char request[] = "\0\0\0\x0e\0\3\0\1\0\0\0\1\0\0\0\0\0\0";  // no topics
  // size:int32 correlation_id:int32 brokers:int32 ...
  const std::string answer = ask("127.0.0.1", port, std::string(request, sizeof request - 1), 12);
  return answer.size() < 12 ? -1 : static_cast<unsigned char>(answer[11]);
}

int port_of(const LocalCluster& cluster, int id) { return std::stoi(cluster.address(id).substr(cluster.address(id).rfind(':') + 1)); }

// The port of broker 1 that clients of this address are told; -1 if there is none.
int port_told_by(const std::string& address) {
  const auto metadata = KafkaAdmin(address).metadata();
  for (const RdKafka::BrokerMetadata* broker : *metadata->brokers())
    if (broker->id() == 1) return broker->port();
  return -1;
}

bool has_ipv6() {
  const int fd = ::socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in6 loopback{};
  loopback.sin6_family = AF_INET6;
  loopback.sin6_addr = in6addr_loopback;
  const bool bound = fd >= 0 && ::bind(fd, reinterpret_cast<sockaddr*>(&loopback), sizeof loopback) == 0;
  ::close(fd);
  return bound;
}

TEST(Listeners, TheFirstClientIsToldOfTheBrokersAndTopics) {
  LocalCluster cluster({.brokers = 1, .start_brokers = false});
  for (int start = 1; start <= 3; ++start) {
    cluster.start_broker(1);
    int brokers = -1;
    ASSERT_TRUE(eventually(LocalCluster::ready_timeout_ms, [&] { return (brokers = brokers_at_once(port_of(cluster, 1))) >= 0; }))
        << cluster.broker(1).last_lines();
    EXPECT_EQ(brokers, 1) << "start " << start;
    KafkaAdmin admin(cluster.bootstrap());
    EXPECT_EQ(admin.metadata()->topics()->size(), static_cast<size_t>(start - 1)) << "those of the starts before";
    EXPECT_EQ(admin.create_topic("t" + std::to_string(start), 1, 1), RdKafka::ERR_NO_ERROR) << "start " << start;
    EXPECT_EQ(cluster.stop_broker(1), 0);
  }
}

TEST(Listeners, OpenCloseAndMoveWhileTheBrokerRuns) {
  LocalCluster cluster({.brokers = 2});
  ClusterZnodes znodes(cluster.zookeeper_connect());
  KafkaAdmin(cluster.bootstrap()).create_topic_and_wait("t", 1, 2);
  const int64_t epoch = znodes.registration(1)->czxid;
  const int added = free_port(), moved = free_port();
  const std::string first = "PLAINTEXT://" + cluster.address(1), second = "127.0.0.1:" + std::to_string(added);

  znodes.change_config("brokers/1",
                       {{"listeners", first + ",NEW://" + second}, {"listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,NEW:PLAINTEXT"}});
  ASSERT_TRUE(eventually(60'000, [&] { return answers("127.0.0.1", added); })) << cluster.broker(1).last_lines();
  EXPECT_TRUE(eventually(60'000, [&] { return port_told_by(second) == added; })) << "clients of a listener are told its address";
  EXPECT_EQ(port_told_by(cluster.address(1)), port_of(cluster, 1));

  znodes.change_config("brokers/1", {{"listeners", first}});
  EXPECT_TRUE(eventually(60'000, [&] { return !answers("127.0.0.1", added); })) << cluster.broker(1).last_lines();

  znodes.change_config("brokers/1", {{"listeners", "PLAINTEXT://127.0.0.1:" + std::to_string(moved)}});
  EXPECT_TRUE(eventually(60'000, [&] { return port_told_by(cluster.address(2)) == moved; })) << "the controller tells all brokers";
  KafkaProducer producer(cluster.address(2), {{"acks", "all"}});
  producer.send("t", 0, "x");
  producer.flush_all_delivered();
  EXPECT_EQ(znodes.registration(1)->czxid, epoch) << "the registration stays";
}

TEST(Listeners, ClientsOfABrokerWithoutAControllerWaitForTheNextOne) {
  LocalCluster cluster({.brokers = 1, .session_timeout_ms = 6000});
  cluster.start_broker(2);
  cluster.wait_until_ready(2);
  ASSERT_EQ(cluster.stop_broker(2), 0);
  cluster.kill_broker(1);  // the controller, as which it stays registered until its session ends
  cluster.start_broker(2);
  ASSERT_TRUE(eventually(LocalCluster::ready_timeout_ms, [&] { return answers("127.0.0.1", port_of(cluster, 2)); }))
      << cluster.broker(2).last_lines();
  EXPECT_FALSE(cluster.is_ready(2));
  const auto metadata = KafkaAdmin(cluster.address(2)).metadata(60'000);
  ASSERT_EQ(metadata->brokers()->size(), 1u) << "none would be taken for the truth";
  EXPECT_EQ(metadata->brokers()->front()->id(), 2);
  cluster.wait_until_ready(2);
}

TEST(Listeners, TheHealthPortRespondsFromTheBeginningOfTheStart) {
  const int port = free_port();
  const auto status_of = [port](const std::string& path) {
    const std::string response = ask("127.0.0.1", port, "GET " + path + " HTTP/1.1\r\nHost: pod.example\r\n\r\n", 1 << 16);
    return response.size() < 12 ? std::string() : response.substr(9, 3);
  };
  LocalCluster cluster({.brokers = 2,
                        .keys = {{"quokka.health.host", "127.0.0.1"},
                                 {"quokka.health.port", std::to_string(port)},
                                 {"zookeeper.connection.timeout.ms", "120000"}},
                        .start_brokers = false,
                        .has_own_zookeeper = true});
  cluster.zookeeper(1).pause();
  cluster.start_broker(1);
  ASSERT_TRUE(eventually(60'000, [&] { return status_of("/health/live") == "200"; })) << cluster.broker(1).last_lines();
  EXPECT_EQ(status_of("/health/ready"), "503");
  cluster.zookeeper(1).resume();
  EXPECT_TRUE(eventually(60'000, [&] { return status_of("/health/ready") == "200"; })) << cluster.broker(1).last_lines();
  EXPECT_EQ(status_of("/metrics"), "404");

  cluster.start_broker(2);
  EXPECT_GT(cluster.broker(2).wait(60'000), 0) << "the port is in use";
  EXPECT_NE(cluster.broker(2).output().find("the health port cannot listen"), std::string::npos) << cluster.broker(2).last_lines();
}

TEST(Listeners, LocalhostIsServedOnBothFamilies) {
  if (!has_ipv6()) GTEST_SKIP() << "this machine has no IPv6";
  ClusterOptions options{.brokers = 1};
  int admin_port = free_port();
  options.keys_of = [&](int, int port) {
    return BrokerKeys{{"listeners", "PLAINTEXT://localhost:" + std::to_string(port)},
                      {"quokka.admin.host", "localhost"},
                      {"quokka.admin.port", std::to_string(admin_port)}};
  };
  options.start_brokers = false;
  LocalCluster cluster(options);
  cluster.start_broker(1);
  const int port = port_of(cluster, 1);
  ASSERT_TRUE(eventually(LocalCluster::ready_timeout_ms, [&] { return answers("127.0.0.1", port); })) << cluster.broker(1).last_lines();
  EXPECT_TRUE(answers("::1", port));
  for (const char* address : {"127.0.0.1", "::1"})
    EXPECT_NE(ask(address, admin_port, "GET /health/live HTTP/1.0\r\n\r\n", 1 << 16).find(" 200 "), std::string::npos) << address;
  EXPECT_EQ(KafkaAdmin("[::1]:" + std::to_string(port)).create_topic("t", 1, 1), RdKafka::ERR_NO_ERROR);
}

}  // namespace
}  // namespace quokka
