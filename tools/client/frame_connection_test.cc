// Tests FrameConnection against a server that may respond before a write has completed.
#include "tools/client/frame_connection.h"

#include <gtest/gtest.h>

#include <optional>

#include "protocol/base/testing/manual_loop.h"
#include "protocol/client/testing/erratic_server.h"
#include "protocol/messages/metadata.h"

namespace quokka::frame_connection_test {
namespace {

TEST(FrameConnection, KeepsEachFrameUntilItsWriteHasCompleted) {
  constexpr int kRequests = 50, kInFlight = 3;
  for (uint32_t seed = 1; seed <= 100; ++seed) {
    ManualLoop loop;
    test::ErraticServer server(loop, seed);
    server.needs_sasl = false;
    std::optional<FrameConnection> connection;
    int sent = 0, responses = 0, losses = 0;
    const auto send = [&] {
      if (sent == kRequests) return;
      connection->send(frame_of(MetadataRequest(), 4, std::to_string(++sent)).value(), loop.now());
    };
    const auto on_response = [&](Bytes, MonoTime) {
      EXPECT_EQ(losses, 0) << "seed " << seed;
      ++responses;
      send();
    };
    server.connect("b", 9092, {}, [&](Result<std::unique_ptr<Stream>> stream) {
      connection.emplace(*std::move(stream), on_response, [&](const Error&) { ++losses; });
      server.fault_odds = seed % 2 == 0 ? 0 : 100;
      for (int i = 0; i < kInFlight; ++i) send();
      connection->flush();
    });
    loop.advance(Duration::seconds(100));
    EXPECT_LE(losses, 1) << "seed " << seed;
    EXPECT_TRUE(responses == kRequests || server.fault_odds > 0) << "seed " << seed;
  }
}

}  // namespace
}  // namespace quokka::frame_connection_test
