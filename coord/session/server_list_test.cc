#include "coord/session/server_list.h"

#include <arpa/inet.h>
#include <dlfcn.h>
#include <gtest/gtest.h>
#include <netdb.h>
#include <unistd.h>

#include <array>

#include "coord/session/zookeeper_handle.h"
#include "protocol/base/owned.h"
#include "protocol/client/waiting_loop.h"

namespace quokka::server_list_test {

// The number of connected sockets that the main thread, which runs the loop, has closed.
int connections_closed = 0;

}  // namespace quokka::server_list_test

extern "C" int close(int descriptor) {
  static const auto next = reinterpret_cast<decltype(&::close)>(::dlsym(RTLD_NEXT, "close"));
  sockaddr_storage peer{};
  socklen_t size = sizeof peer;
  const int saved = errno;
  if (::gettid() == ::getpid() &&
      ::getpeername(descriptor, reinterpret_cast<sockaddr*>(&peer), &size) == 0)
    ++quokka::server_list_test::connections_closed;
  errno = saved;
  return next(descriptor);
}

namespace quokka::server_list_test {
namespace {

using Addresses = std::vector<std::string>;

Addresses resolved(const ServerList& list) {
  const std::string name = list.connect_string().substr(0, list.connect_string().rfind(':'));
  addrinfo* found = nullptr;
  EXPECT_EQ(::getaddrinfo(name.c_str(), "1", nullptr, &found), 0);
  const Owned<addrinfo, ::freeaddrinfo> all(found);
  Addresses addresses;
  for (const addrinfo* each = all.get(); each != nullptr; each = each->ai_next) {
    std::array<char, 64> host{}, port{};
    ::getnameinfo(each->ai_addr, each->ai_addrlen, host.data(), host.size(), port.data(),
                  port.size(), NI_NUMERICHOST | NI_NUMERICSERV);
    addresses.push_back(std::string(host.data()) + " " + port.data());
  }
  return addresses;
}

TEST(ServerListTest, AReplacementWaitsUntilTheClientIsDisconnected) {
  ServerList list({{"127.0.0.1", 2181}, {"::1", 2182}});
  const Addresses first = {"127.0.0.1 2181", "::1 2182"};
  list.replace({{"127.0.0.1", 2183}});
  EXPECT_EQ(resolved(list), first);
  bool is_disconnected = false;
  list.allow_changes_if([&is_disconnected] { return is_disconnected; });
  EXPECT_EQ(resolved(list), first);
  is_disconnected = true;
  EXPECT_EQ(resolved(list), Addresses{"127.255.255.254 0"});
  EXPECT_EQ(resolved(list), Addresses{"127.0.0.1 2183"});
}

// Accepts connections and never responds.
class SilentServer {
 public:
  SilentServer() {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    EXPECT_EQ(::bind(listener_, reinterpret_cast<sockaddr*>(&address), size), 0);
    EXPECT_EQ(::listen(listener_, 16), 0);
    ::getsockname(listener_, reinterpret_cast<sockaddr*>(&address), &size);
    port_ = ntohs(address.sin_port);
  }
  ~SilentServer() {
    ::close(listener_);
    for (const int each : accepted_) ::close(each);
  }
  SilentServer(const SilentServer&) = delete;
  SilentServer& operator=(const SilentServer&) = delete;

  HostPort address() const { return {"127.0.0.1", port_}; }
  bool was_tried() {
    if (const int accepted = ::accept(listener_, nullptr, nullptr); accepted >= 0)
      accepted_.push_back(accepted);
    return !accepted_.empty();
  }

 private:
  const int listener_ = ::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
  uint16_t port_ = 0;
  std::vector<int> accepted_;
};

class ServerSearchTest : public testing::Test, public Pool, public ZookeeperHandle::Owner {
 protected:
  ~ServerSearchTest() override {
    bool is_closed = false;
    handle_.close([&is_closed] { is_closed = true; });
    loop_.run_until([&is_closed] { return is_closed; });
  }

  void run(Task work) override { loop_.post(std::move(work)); }
  void on_state(ZookeeperHandle::State, const SessionKey&, int32_t) override {}
  void on_watch_event(WatchEvent, const std::string&) override {}
  void on_answer(uint64_t, ZkAnswer) override {}

  bool is_tried(SilentServer& server) {
    for (int round = 0; round < 1000 && !server.was_tried(); ++round)
      loop_.run_until([] { return false; }, Duration::millis(10));
    return server.was_tried();
  }

  SilentServer first_, second_;
  WaitingLoop loop_;
  ZookeeperHandle handle_{loop_, *this, *this};
  const int closed_before_ = connections_closed;
};

TEST_F(ServerSearchTest, OnlyTheClientsThreadClosesTheConnectionToASilentServer) {
  handle_.open({first_.address(), second_.address()}, "", 3000, std::nullopt);
  EXPECT_TRUE(is_tried(first_) && is_tried(second_));
  EXPECT_EQ(connections_closed, closed_before_);
}

TEST_F(ServerSearchTest, OnlyTheClientsThreadClosesTheConnectionToAFormerServer) {
  handle_.open({first_.address()}, "", 600'000, std::nullopt);
  ASSERT_TRUE(is_tried(first_));
  handle_.set_servers({second_.address()});
  EXPECT_TRUE(is_tried(second_));
  EXPECT_EQ(connections_closed, closed_before_);
}

}  // namespace
}  // namespace quokka::server_list_test
