#include "broker/replica/restore_guard.h"

#include <gtest/gtest.h>

#include "broker/replica/testing/fake_restore_guard.h"
#include "protocol/base/testing/manual_loop.h"

namespace quokka {
namespace {

TEST(RestoreGuard, ProducerIdsThatWereRequestedBeforeAReconnectionAreDiscarded) {
  ManualLoop loop;
  FakeRestoreGuard guard;
  for (const bool reconnects : {true, false}) {
    Function<void(Result<int>)> respond;
    std::optional<bool> is_usable;
    allocate_unused_ids<int>(
        guard, loop, [&](auto then) { respond = std::move(then); },
        [&](const Result<int>& block) { is_usable = block.ok(); });
    if (reconnects) ++guard.reconnected;
    respond(1000);
    loop.run_ready();
    EXPECT_EQ(is_usable, !reconnects);
  }
}

}  // namespace
}  // namespace quokka
