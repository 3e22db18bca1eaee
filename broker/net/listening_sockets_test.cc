#include "broker/net/listening_sockets.h"

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <set>

#include "protocol/security/jvm_security.h"

namespace quokka {
namespace {

// errno of a connection to a loopback address; 0 if it came about.
int connect_to(const std::string& address, uint16_t port) {
  const bool is_v6 = address.find(':') != std::string::npos;
  sockaddr_in v4{};
  sockaddr_in6 v6{};
  v4.sin_family = AF_INET;
  v6.sin6_family = AF_INET6;
  v4.sin_port = v6.sin6_port = htons(port);
  inet_pton(is_v6 ? AF_INET6 : AF_INET, address.c_str(), is_v6 ? static_cast<void*>(&v6.sin6_addr) : &v4.sin_addr);
  const Descriptor fd(::socket(is_v6 ? AF_INET6 : AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (fd.get() < 0) return errno;
  const int done =
      is_v6 ? ::connect(fd.get(), reinterpret_cast<sockaddr*>(&v6), sizeof v6) : ::connect(fd.get(), reinterpret_cast<sockaddr*>(&v4), sizeof v4);
  return done == 0 ? 0 : errno;
}

bool has_ipv6() { return open_listening_sockets("::1", 0, {}).ok(); }

TEST(ListeningSockets, AllInterfacesMeansBothFamilies) {
  for (const char* host : {"", "0.0.0.0", "::", "[::]"}) {
    const auto opened = open_listening_sockets(host, 0, {});
    ASSERT_TRUE(opened.ok()) << opened.error().message;
    EXPECT_EQ(connect_to("127.0.0.1", opened->port), 0) << host;
    if (has_ipv6()) {
      EXPECT_EQ(connect_to("::1", opened->port), 0) << host;
    }
  }
}

TEST(ListeningSockets, PreferIpv4StackKeepsAllInterfacesToIpv4) {
  set_jvm_properties({{"java.net.preferIPv4Stack", "true"}});
  const auto opened = open_listening_sockets("", 0, {});
  set_jvm_properties({});
  ASSERT_TRUE(opened.ok()) << opened.error().message;
  ASSERT_EQ(opened->sockets.size(), 1u);
  EXPECT_FALSE(opened->sockets.front().is_v6);
}

TEST(ListeningSockets, ANameIsServedOnAllItsAddressesWithOnePort) {
  const auto opened = open_listening_sockets("localhost", 0, {});
  ASSERT_TRUE(opened.ok()) << opened.error().message;
  std::set<std::string> addresses;
  for (const ListeningSocket& each : opened->sockets) {
    EXPECT_TRUE(addresses.insert(each.address).second) << each.address << " twice";
    EXPECT_EQ(connect_to(each.address, opened->port), 0) << each.address;
  }
  EXPECT_TRUE(addresses.contains("127.0.0.1"));
  if (has_ipv6()) {
    EXPECT_TRUE(addresses.contains("::1")) << "whatever /etc/hosts says";
  }
}

TEST(ListeningSockets, AnAddressIsServedAlone) {
  const auto v4 = open_listening_sockets("127.0.0.1", 0, {});
  ASSERT_TRUE(v4.ok());
  EXPECT_EQ(connect_to("127.0.0.1", v4->port), 0);
  EXPECT_NE(connect_to("::1", v4->port), 0);
  if (!has_ipv6()) return;
  const auto v6 = open_listening_sockets("[::1]", 0, {});
  ASSERT_TRUE(v6.ok()) << v6.error().message;
  EXPECT_EQ(connect_to("::1", v6->port), 0);
  EXPECT_NE(connect_to("127.0.0.1", v6->port), 0);
}

TEST(ListeningSockets, TwoListenersMayShareAPortWithAFamilyEach) {
  if (!has_ipv6()) GTEST_SKIP() << "this machine has no IPv6";
  const ListeningOptions one_family{.one_family = true};
  const auto v4 = open_listening_sockets("0.0.0.0", 0, one_family);
  ASSERT_TRUE(v4.ok());
  const auto v6 = open_listening_sockets("::", v4->port, one_family);
  ASSERT_TRUE(v6.ok()) << v6.error().message;
}

TEST(ListeningSockets, ARefusalSaysWhatToDo) {
  const auto first = open_listening_sockets("127.0.0.1", 0, {});
  const auto reason = [](const char* host, uint16_t port) {
    const auto opened = open_listening_sockets(host, port, {});
    return opened ? "it listens" : opened.error().message;
  };
  EXPECT_EQ(reason("127.0.0.1", first->port),
            "Address already in use; another program or listener has port " + std::to_string(first->port) + ": stop it, or choose another port");
  EXPECT_NE(reason("192.0.2.1", 0).find("this machine has no such address"), std::string::npos) << reason("192.0.2.1", 0);
  EXPECT_NE(reason("no.such.host.invalid", 0).find("the host no.such.host.invalid "), std::string::npos) << reason("no.such.host.invalid", 0);
}

TEST(ListeningSockets, PlacesAreShownAsPeopleWriteThem) {
  EXPECT_EQ(host_and_port("", 9092), "*:9092");
  EXPECT_EQ(host_and_port("localhost", 9092), "localhost:9092");
  EXPECT_EQ(host_and_port("::1", 9092), "[::1]:9092");
  EXPECT_EQ(host_and_port("[::1]", 9092), "[::1]:9092");
}

TEST(ListeningSockets, AFailedAcceptIsNotAlwaysAboutOpenFiles) {
  for (int error : {ECONNABORTED, EPROTO, EINTR, ENETDOWN, EHOSTUNREACH}) EXPECT_EQ(judge_accept(error), AcceptFailure::of_one_client) << error;
  EXPECT_EQ(judge_accept(EAGAIN), AcceptFailure::none_waits);
  for (int error : {EMFILE, ENFILE, ENOBUFS, ENOMEM, EPERM, EINVAL}) EXPECT_EQ(judge_accept(error), AcceptFailure::lasting) << error;
  EXPECT_NE(explain_accept(EMFILE).find("ulimit -n"), std::string::npos);
  EXPECT_NE(explain_accept(ENFILE).find("fs.file-max"), std::string::npos);
  EXPECT_NE(explain_accept(ENOBUFS).find("memory"), std::string::npos);
  EXPECT_NE(explain_accept(ENOMEM).find("memory"), std::string::npos);
  EXPECT_NE(explain_accept(EPERM).find("firewall"), std::string::npos);
  EXPECT_EQ(explain_accept(EINVAL), "Invalid argument");
}

}  // namespace
}  // namespace quokka
