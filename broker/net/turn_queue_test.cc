#include "broker/net/turn_queue.h"

#include <gtest/gtest.h>

#include <map>
#include <string>

namespace quokka::turn_queue_test {
namespace {

class TurnQueueTest : public ::testing::Test {
 protected:
  // The connection asks for its next turn at the end of each, unless `repeats` is false.
  void add(const std::string& name, WorkClass kind, int64_t us, bool repeats = true) {
    queue_.add(kind, Duration::micros(us), [=, this] {
      last_ = name;
      took_ = Duration::micros(us);
      used_[name] += us;
      if (repeats) add(name, kind, us);
    });
  }
  std::string run(int turns = 1) {
    for (int i = 0; i < turns; ++i) {
      queue_.take()();
      queue_.on_ended(took_);
    }
    return last_;
  }
  double ratio(const std::string& a, const std::string& b) {
    return static_cast<double>(used_[a]) / static_cast<double>(used_[b]);
  }

  TurnQueue queue_;
  std::string last_;
  Duration took_;
  std::map<std::string, int64_t> used_;
};

TEST_F(TurnQueueTest, BusyClassesShareTheTimeAndNoneStarves) {
  add("broker", WorkClass::broker, 30);
  add("records", WorkClass::records, 500);
  for (int i = 0; i < 100; ++i) add("admin", WorkClass::admin, 100);
  add("handshake", WorkClass::handshake, 2000);
  run(100'000);
  EXPECT_NEAR(ratio("broker", "handshake"), 8, 0.2);
  EXPECT_NEAR(ratio("records", "handshake"), 4, 0.1);
  EXPECT_NEAR(ratio("admin", "handshake"), 2, 0.1);
}

TEST_F(TurnQueueTest, HeartbeatsAndProducersPassAStorm) {
  for (int i = 0; i < 200; ++i) add("storm", i % 2 ? WorkClass::admin : WorkClass::handshake, 1000);
  for (int round = 0; round < 100; ++round) {
    run(3);
    add("producer", WorkClass::records, 20, false);
    add("heartbeat", WorkClass::broker, 10, false);
    ASSERT_EQ(run(), "heartbeat");
    ASSERT_EQ(run(), "producer");
  }
}

TEST_F(TurnQueueTest, ConnectionsOfAClassGetEqualTimeWhateverTheirTurnsCost) {
  add("cheap", WorkClass::records, 10);
  add("expensive", WorkClass::records, 5000);
  run(100'000);
  EXPECT_NEAR(ratio("cheap", "expensive"), 1, 0.02);
}

TEST_F(TurnQueueTest, AClassCannotSaveTimeWhileItIsIdle) {
  add("records", WorkClass::records, 100);
  run(10'000);
  add("admin", WorkClass::admin, 100);
  run(30);
  EXPECT_LE(used_["admin"], 1100);
}

TEST_F(TurnQueueTest, AStalledTurnDoesNotExcludeItsClassForLong) {
  add("records", WorkClass::records, 1000);
  add("stalled", WorkClass::broker, 5'000'000, false);
  ASSERT_EQ(run(), "stalled");
  add("heartbeat", WorkClass::broker, 10, false);
  run(12);
  EXPECT_EQ(used_["heartbeat"], 10);
}

TEST_F(TurnQueueTest, AProbeWaitsAsLongAsTheLastTurn) {
  for (const int64_t us : {3000, 1000}) add("handshake", WorkClass::handshake, us, false);
  queue_.add_last(WorkClass::handshake, [this] { last_ = "probe"; });
  EXPECT_EQ(run(2), "handshake");
  EXPECT_EQ(run(), "probe");
  EXPECT_TRUE(queue_.empty());
}

}  // namespace
}  // namespace quokka::turn_queue_test
