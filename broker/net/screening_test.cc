// Tests when a full listener that brokers share with clients accepts connections beyond its limit.
#include <gtest/gtest.h>

#include <chrono>

#include "broker/net/testing/test_peer.h"

namespace quokka::test::screening_test {
namespace {

TEST(Screening, EachOverloadKeepsNewConnectionsWaitingForTheWholeDelay) {
  ServerSettings settings;
  settings.connections.all.connections = 1;
  settings.screening_delay = Duration::millis(300);
  TestServer server(settings, nullptr, 1, {}, /*inter_broker=*/true);
  for (int overload = 0; overload < 2; ++overload) {
    ASSERT_TRUE(eventually([&] { return server.server.connections() == 0; }));
    const auto began = std::chrono::steady_clock::now();
    const RawClient first(server.port);
    RawClient second(server.port);
    second.send(request(3, 4, 1, ""));
    ASSERT_TRUE(second.receive_frame().has_value());
    EXPECT_GE(std::chrono::steady_clock::now() - began, std::chrono::milliseconds(300));
  }
}

}  // namespace
}  // namespace quokka::test::screening_test
