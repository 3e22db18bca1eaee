#include "broker/net/loop_threads.h"

#include <gtest/gtest.h>

#include <chrono>
#include <future>
#include <numeric>

#include "broker/net/event_loop.h"

namespace quokka {
namespace {

class DiskWorkTest : public testing::Test {
 protected:
  DiskWorkTest() { loop_.start(); }
  ~DiskWorkTest() override { unblock(); }

  void submit(const int& disk, Task work) {
    loop_.post([this, &disk, work = std::move(work)]() mutable {
      loop_.run_disk_work(&disk, std::move(work));
    });
  }
  // Returns when the work has begun. It ends with unblock().
  void block(const int& disk) {
    auto begun = std::make_shared<std::promise<void>>();
    submit(disk, [begun, gate = gate_] {
      begun->set_value();
      gate.wait();
    });
    ASSERT_TRUE(ends(begun->get_future()));
  }
  void unblock() {
    if (!std::exchange(is_unblocked_, true)) unblocked_.set_value();
  }
  static bool ends(const std::future<void>& future) {
    return future.wait_for(std::chrono::seconds(30)) == std::future_status::ready;
  }
  // Returns whether the work ran on the thread that had queued it.
  bool runs_in_place(const int& disk) {
    std::promise<bool> same;
    loop_.post([&] {
      loop_.run_disk_work(&disk, [&same, queued_on = std::this_thread::get_id()] {
        same.set_value(queued_on == std::this_thread::get_id());
      });
    });
    return same.get_future().get();
  }

  const int sick_ = 0, also_sick_ = 0, sound_ = 0;  // only their addresses matter
  std::promise<void> unblocked_;
  const std::shared_future<void> gate_ = unblocked_.get_future().share();
  bool is_unblocked_ = false;
  EventLoop loop_{"test"};
};

TEST_F(DiskWorkTest, QuickWorkRunsOnTheLoopsThreadButNotAsItsTask) {
  EXPECT_TRUE(runs_in_place(sound_));
  std::promise<bool> in_loop;
  submit(sound_, [&] { in_loop.set_value(loop_.in_loop()); });
  EXPECT_FALSE(in_loop.get_future().get());
}

TEST_F(DiskWorkTest, TasksTimersAndOtherDisksGoOnWhileTwoDisksBlock) {
  block(sick_);
  block(also_sick_);
  auto done = std::make_shared<std::promise<void>>();
  submit(sound_, [this, done] {
    loop_.post([this, done] {
      EXPECT_TRUE(loop_.in_loop());
      loop_.call_after(Duration::millis(1), [done] { done->set_value(); });
    });
  });
  EXPECT_TRUE(ends(done->get_future()));
}

TEST_F(DiskWorkTest, WorkForABlockedDiskWaitsAndKeepsItsOrder) {
  block(sick_);
  std::vector<int> seen, expected(200);
  std::iota(expected.begin(), expected.end(), 0);
  for (int i = 0; i < 100; ++i) submit(sick_, [&seen, i] { seen.push_back(i); });
  (void)runs_in_place(sound_);
  EXPECT_TRUE(seen.empty());
  unblock();
  for (int i = 100; i < 200; ++i) submit(sick_, [&seen, i] { seen.push_back(i); });
  (void)runs_in_place(sick_);
  EXPECT_EQ(seen, expected);
}

TEST_F(DiskWorkTest, ADiskThatIsFastAgainReturnsToTheLoopsThread) {
  block(sick_);
  (void)runs_in_place(sound_);
  unblock();
  const MonoTime give_up = loop_.now() + Duration::seconds(30);
  while (!runs_in_place(sick_)) ASSERT_LT(loop_.now(), give_up);
}

TEST_F(DiskWorkTest, AStopDestroysWorkThatWaits) {
  block(sick_);
  const auto held = std::make_shared<int>();
  submit(sick_, [held] {});
  (void)runs_in_place(sound_);
  std::future<void> stopped = std::async(std::launch::async, [this] { loop_.stop(); });
  unblock();
  ASSERT_TRUE(ends(stopped));
  loop_.discard();
  EXPECT_EQ(held.use_count(), 1);
}

}  // namespace
}  // namespace quokka
