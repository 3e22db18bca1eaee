#include "coord/session/zookeeper_handle.h"

#include <gtest/gtest.h>

#include <functional>
#include <optional>
#include <utility>

#include "coord/session/connect_string.h"
#include "integration-tests/coord/real_sessions.h"
#include "protocol/base/forwarding_loop.h"

namespace quokka {
namespace {

// Calls `before` ahead of each posted task, when the handle has not yet seen the C client's event
// that the task delivers.
class BusyLoop final : public ForwardingLoop {
 public:
  using ForwardingLoop::ForwardingLoop;
  std::function<void()> before;

  void post(Task task) override {
    loop_.post([this, t = std::move(task)]() mutable {
      if (before) before();
      t();
    });
  }
};

struct Owner final : ZookeeperHandle::Owner {
  void on_state(ZookeeperHandle::State now, const SessionKey& session, int32_t) override {
    state = now;
    key = session;
  }
  void on_watch_event(WatchEvent, const std::string&) override {}
  void on_answer(uint64_t, ZkAnswer answer) override {
    ++answers;
    if (answer.outcome == ZkOutcome::connection_loss) ++lost;
  }
  std::optional<ZookeeperHandle::State> state;
  SessionKey key;
  uint64_t answers = 0, lost = 0;
};

TEST(ZookeeperHandleTest, AnswersMultisWhoseSessionHasExpiredUnnoticed) {
  RealSessions harness;
  BusyLoop loop(harness.loop);
  Owner owner;
  {
    ZookeeperHandle handle(loop, harness.pool, owner);
    const Result<ConnectString> servers = parse_connect_string(harness.connect_string());
    handle.open(servers->servers, servers->chroot, 6000, std::nullopt);
    const auto is = [&owner](ZookeeperHandle::State state) {
      return [&owner, state] { return owner.state == state; };
    };
    ASSERT_TRUE(harness.run_until(is(ZookeeperHandle::State::connected)));

    ZkRequest request;
    request.kind = ZkRequest::Kind::multi;
    request.ops = {ZkOp::check("/absent", 0), ZkOp::set("/also-absent", "x", 0),
                   ZkOp::remove("/absent-too", 0)};
    uint64_t calls = 0;
    loop.before = [&] {
      if (owner.state != ZookeeperHandle::State::expired) handle.call(++calls, request);
    };
    for (int attempt = 0; attempt < 100 && owner.state != ZookeeperHandle::State::expired;
         ++attempt) {
      harness.take_and_close(owner.key);
      harness.loop.run_until(is(ZookeeperHandle::State::expired), Duration::seconds(1));
    }
    ASSERT_EQ(owner.state, ZookeeperHandle::State::expired);
    EXPECT_TRUE(harness.run_until([&] { return owner.answers == calls; }))
        << owner.answers << " of " << calls;
    EXPECT_GT(owner.lost, 0u);
    loop.before = nullptr;
    bool closed = false;
    handle.close([&] { closed = true; });
    ASSERT_TRUE(harness.run_until([&] { return closed; }));
  }
}

}  // namespace
}  // namespace quokka
