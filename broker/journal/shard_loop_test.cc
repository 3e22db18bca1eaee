#include "broker/journal/shard_loop.h"

#include <gtest/gtest.h>

#include <string>

#include "broker/disk/testing/holding_loop.h"
#include "protocol/base/testing/manual_loop.h"

namespace quokka {
namespace {

class ShardLoopTest : public testing::Test {
 protected:
  Task note(char what) {
    return [this, what] {
      EXPECT_TRUE(shard_.in_loop());
      seen_ += what;
    };
  }

  ManualLoop manual_;
  HoldingLoop event_loop_{manual_};
  ShardLoop shard_{event_loop_};
  std::string seen_;
};

TEST_F(ShardLoopTest, TasksRunInOrderAndNeverInline) {
  shard_.post([this] {
    shard_.post(note('c'));
    seen_ += 'a';
  });
  shard_.post(note('b'));
  EXPECT_EQ(seen_, "");
  manual_.run_ready();
  EXPECT_EQ(seen_, "abc");
  EXPECT_FALSE(shard_.in_loop());
}

TEST_F(ShardLoopTest, TimersRunWhenDueUnlessCancelled) {
  shard_.post([this] { shard_.call_after(Duration::seconds(9), note('z')); });
  manual_.run_ready();
  shard_.post([this] {
    shard_.cancel(shard_.call_after(Duration::seconds(1), note('x')));
    shard_.call_after(Duration::seconds(2), note('y'));
  });
  manual_.advance(Duration::millis(1999));
  EXPECT_EQ(seen_, "");
  manual_.advance(Duration::millis(1));
  EXPECT_EQ(seen_, "y");
  manual_.advance(Duration::seconds(7));
  EXPECT_EQ(seen_, "yz");
}

TEST_F(ShardLoopTest, ABlockedShardDelaysNoOtherAndTakesItsTasksBeforeLaterTimers) {
  Loop::TimerId session = 0;
  shard_.post([&] {
    shard_.call_after(Duration::seconds(1), note('t'));
    session = shard_.call_after(Duration::seconds(5), note('e'));
  });
  manual_.run_ready();
  event_loop_.block(&shard_);
  manual_.advance(Duration::seconds(2));
  shard_.post([&] { shard_.cancel(session); });
  ShardLoop other(event_loop_);
  other.post([this] { seen_ += 'o'; });
  manual_.advance(Duration::seconds(10));
  EXPECT_EQ(seen_, "o");
  event_loop_.unblock();
  manual_.run_ready();
  EXPECT_EQ(seen_, "ot");
}

}  // namespace
}  // namespace quokka
