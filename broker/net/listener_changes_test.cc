// Listeners, limits and event loops that change while the server runs.
#include <gtest/gtest.h>

#include <filesystem>
#include <future>
#include <set>

#include "broker/net/testing/test_peer.h"

namespace quokka {
namespace {

using namespace test;

ListenerSettings named(const std::string& name, uint16_t port = 0,
                       const std::string& host = "127.0.0.1") {
  ListenerSettings listener;
  listener.name = name;
  listener.host = host;
  listener.port = port;
  return listener;
}

bool answers(RawClient& client) {
  client.send(request(3, 4, 1, "x"));
  return client.receive_frame().has_value();
}

void finish_posted_tasks(EventLoops& loops) {
  for (size_t i = 0; i < loops.size(); ++i) {
    std::promise<void> done;
    std::future<void> finished = done.get_future();
    loops.at(i).post([done = std::move(done)]() mutable { done.set_value(); });
    finished.wait();
  }
}

// Returns SO_REUSEPORT of each socket of this process that listens on the port. A trial bind cannot
// show the flag, because Linux caches the outcome of earlier binds to a port.
std::vector<int> reuse_port_flags(uint16_t port) {
  const auto option = [](int fd, int name) {
    int value = 0;
    socklen_t length = sizeof value;
    ::getsockopt(fd, SOL_SOCKET, name, &value, &length);
    return value;
  };
  std::vector<int> flags;
  for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd")) {
    const int fd = std::stoi(entry.path().filename());
    sockaddr_in6 address{};  // The port is at the same offset in IPv4 addresses.
    socklen_t length = sizeof address;
    if (option(fd, SO_ACCEPTCONN) == 1 &&
        ::getsockname(fd, reinterpret_cast<sockaddr*>(&address), &length) == 0 &&
        ntohs(address.sin6_port) == port)
      flags.push_back(option(fd, SO_REUSEPORT));
  }
  return flags;
}

bool serves(uint16_t port) {
  RawClient client(port);
  return client.connected && answers(client);
}

TEST(ListenerChanges, OpensWhatIsNewAndClosesWhatIsRemovedWithItsConnections) {
  TestServer server;
  const ListenerSettings first = named("PLAINTEXT");
  const auto two = server.server.set_listeners({first, named("NEW")});
  ASSERT_TRUE(two.ok());
  EXPECT_EQ((*two)[0], server.port) << "what is open stays";
  RawClient old_client(server.port), new_client((*two)[1]);
  EXPECT_TRUE(answers(old_client));
  EXPECT_TRUE(answers(new_client));

  ASSERT_TRUE(server.server.set_listeners({first}).ok());
  EXPECT_TRUE(serves((*two)[1])) << "until it is closed";
  server.server.close_removed_listeners(Duration::seconds(20));
  EXPECT_TRUE(new_client.is_closed_by_peer());
  EXPECT_FALSE(RawClient((*two)[1]).connected);
  EXPECT_TRUE(answers(old_client)) << "others are left alone";
}

// The test runs twice. With a long deadline, a late response must arrive even on a busy machine.
// With a short one, the connection of a request without a response must be closed.
TEST(ListenerChanges, RequestsInFlightOnARemovedListenerAreAnsweredUntilTheDeadline) {
  for (const bool is_answered : {true, false}) {
    std::promise<CallPtr> delivered;
    std::future<CallPtr> arrival = delivered.get_future();
    TestServer server({}, [&](CallPtr call) { delivered.set_value(std::move(call)); });
    RawClient client(server.port);
    client.send(request(3, 4, 1, "x"));
    const CallPtr parked = arrival.get();
    ASSERT_TRUE(server.server.set_listeners({named("OTHER")}).ok());
    server.server.close_removed_listeners(Duration::millis(is_answered ? 60'000 : 50));
    ASSERT_TRUE(eventually([&] { return !RawClient(server.port).connected; }));
    if (is_answered) {
      parked->answer(text_response("late"));
      EXPECT_TRUE(client.receive_to_end().ends_with("late"));
    }
    EXPECT_TRUE(client.is_closed_by_peer());
  }
}

TEST(ListenerChanges, AnAddressThatCannotBeBoundChangesNothing) {
  TestServer server, other;
  const std::vector<ListenerSettings> wanted = {named("FREE"), named("TAKEN", other.port)};
  for (const Status& refused : {server.server.try_listeners(wanted), [&]() -> Status {
                                  const auto done = server.server.set_listeners(wanted);
                                  return done ? Status() : done.error();
                                }()}) {
    ASSERT_FALSE(refused.ok());
    EXPECT_NE(refused.error().message.find("listener TAKEN cannot listen on 127.0.0.1:" +
                                           std::to_string(other.port)),
              std::string::npos)
        << refused.error().message;
  }
  server.server.close_removed_listeners(Duration());
  EXPECT_TRUE(serves(server.port));
  EXPECT_TRUE(serves(other.port));
}

TEST(ListenerChanges, ATrialOpensNothing) {
  TestServer server;
  uint16_t free = 0;
  {
    TestServer other;
    free = other.port;
  }
  EXPECT_TRUE(server.server.try_listeners({named("PLAINTEXT"), named("NEW", free)}).ok());
  EXPECT_FALSE(RawClient(free).connected);
  EXPECT_TRUE(serves(server.port));
}

TEST(ListenerChanges, AnotherNameOrAddressTakesOverThePort) {
  TestServer server;
  // A port that was chosen for 127.0.0.1 could be in use on another address.
  const uint16_t port = server.server.set_listeners({named("OLD", 0, "0.0.0.0")}).value()[0];
  server.server.close_removed_listeners(Duration::seconds(20));
  finish_posted_tasks(server.loops);
  RawClient client(port);
  EXPECT_TRUE(answers(client));
  EXPECT_EQ(server.server.set_listeners({named("NEW", port)}).value()[0], port);
  server.server.close_removed_listeners(Duration::seconds(20));
  EXPECT_TRUE(client.is_closed_by_peer());
  RawClient again(port);
  EXPECT_TRUE(answers(again));

  // Rebinding the same listener to all interfaces does not affect existing connections.
  ASSERT_TRUE(server.server.set_listeners({named("NEW", port, "0.0.0.0")}).ok());
  server.server.close_removed_listeners(Duration::seconds(20));
  finish_posted_tasks(server.loops);
  ASSERT_TRUE(RawClient(port, 0, "127.0.0.2").connected);
  EXPECT_TRUE(answers(again));
  EXPECT_TRUE(serves(port));
  EXPECT_EQ(reuse_port_flags(port), std::vector{0}) << "the port belongs to one socket again";
}

TEST(ListenerChanges, TheRateOfNewConnectionsIsLimited) {
  TestServer server;
  ConnectionSettings limits;
  limits.listeners["PLAINTEXT"].new_per_second = 4;
  server.server.set_connection_limits(limits);
  const auto time_of = [&](int connections) {
    const auto begin = std::chrono::steady_clock::now();
    for (int i = 0; i < connections; ++i) EXPECT_TRUE(serves(server.port));
    return std::chrono::steady_clock::now() - begin;
  };
  EXPECT_GT(time_of(46), std::chrono::milliseconds(1000)) << "40 at once, then four a second";
  server.server.set_connection_limits({});
  EXPECT_LT(time_of(40), std::chrono::milliseconds(5000));

  server.server.set_ip_connection_rate("127.0.0.1", 0);
  const auto begin = std::chrono::steady_clock::now();
  RawClient refused(server.port);
  EXPECT_TRUE(refused.is_closed_by_peer());
  EXPECT_GT(std::chrono::steady_clock::now() - begin, std::chrono::milliseconds(100))
      << "not at once, or the client would be here again at once";
}

// Each loop has its own thread, so the handler can identify the loop by its thread id.
TEST(ListenerChanges, NewConnectionsUseTheLoopsThatAreAskedFor) {
  Mutex mutex;
  std::set<std::thread::id> threads;
  TestServer server(
      {},
      [&](CallPtr call) {
        {
          MutexLock lock(mutex);
          threads.insert(std::this_thread::get_id());
        }
        call->answer(text_response("x"));
      },
      1);
  const auto threads_that_serve = [&] {
    {
      MutexLock lock(mutex);
      threads.clear();
    }
    for (int i = 0; i < 8; ++i) EXPECT_TRUE(serves(server.port));
    MutexLock lock(mutex);
    return threads.size();
  };
  EXPECT_EQ(threads_that_serve(), 1u);
  server.server.use_loops(2);
  const size_t two = EventLoops(2).size();  // 1 on a machine with a single CPU
  EXPECT_TRUE(eventually([&] { return threads_that_serve() == two; }));
  server.server.use_loops(1);
  EXPECT_TRUE(eventually([&] { return threads_that_serve() == 1; }));
}

}  // namespace
}  // namespace quokka
