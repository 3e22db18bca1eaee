#include "protocol/base/scope.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <vector>

#include "protocol/base/testing/manual_loop.h"

namespace quokka {
namespace {

struct WaitingPool final : Pool {
  void run(Task work) override { waiting.push_back(std::move(work)); }
  std::vector<Task> waiting;
};

class ScopeTest : public testing::Test {
 protected:
  // Starts one callback of each kind, and returns the bound one.
  Task schedule_each_kind() {
    scope->post([this] { ++runs; });
    scope->call_after(Duration::seconds(1), [this] { ++runs; });
    scope->on_pool(pool, [] { return 1; }, [this](int result) { runs += result; });
    return scope->bind([this] { ++runs; });
  }
  void run_all(Task bound) {
    bound();
    for (Task& work : pool.waiting) work();
    loop.advance(Duration::seconds(2));
  }

  ManualLoop loop;
  WaitingPool pool;
  std::optional<Scope> scope{std::in_place, loop};
  int runs = 0;
};

TEST_F(ScopeTest, CallbacksRunWhileTheScopeLasts) {
  run_all(schedule_each_kind());
  EXPECT_EQ(runs, 4);
}

TEST_F(ScopeTest, NoCallbackRunsAfterDestruction) {
  Task bound = schedule_each_kind();
  scope.reset();
  run_all(std::move(bound));
  EXPECT_EQ(runs, 0);
}

TEST_F(ScopeTest, AScopeWithoutALoopBindsCallbacks) {
  Task later;
  {
    Scope plain;
    Task earlier = plain.bind([this] { runs += 10; });
    plain.restart();
    later = plain.bind([this] { ++runs; });
    earlier();
    later();
  }
  later();
  EXPECT_EQ(runs, 1);
}

TEST_F(ScopeTest, ARestartEndsOnlyEarlierCallbacks) {
  Task earlier = schedule_each_kind();
  scope->restart();
  Task later = schedule_each_kind();
  earlier();
  run_all(std::move(later));
  EXPECT_EQ(runs, 4);
}

TEST_F(ScopeTest, AClosedScopeEndsLaterCallbacksEvenAfterARestart) {
  scope->close();
  scope->restart();
  run_all(schedule_each_kind());
  EXPECT_EQ(runs, 0);
}

TEST_F(ScopeTest, AnEndedTimerReleasesWhatItHoldsAtOnce) {
  const auto held = std::make_shared<int>();
  scope->call_after(Duration::seconds(3600), [held] {});
  scope->restart();
  EXPECT_EQ(held.use_count(), 1);
}

TEST_F(ScopeTest, ATimerRunsOnlyItsLatestTask) {
  Scope::Timer timer(*scope);
  std::vector<int> ran;
  timer.call_after(Duration::seconds(1), [&] { ran.push_back(1); });
  timer.call_after(Duration::seconds(2), [&] {
    ran.push_back(2);
    EXPECT_FALSE(timer.is_pending());
    timer.call_after(Duration::seconds(5), [&] { ran.push_back(3); });
  });
  loop.advance(Duration::seconds(3));
  EXPECT_TRUE(timer.is_pending());
  scope->restart();
  EXPECT_FALSE(timer.is_pending());
  loop.advance(Duration::seconds(10));
  EXPECT_EQ(ran, std::vector{2});
}

TEST_F(ScopeTest, ATimerMayDestroyItsScope) {
  const Scope::Ticket ticket = scope->ticket();
  scope->call_after(Duration::seconds(1), [this] { scope.reset(); });
  scope->call_after(Duration::seconds(1), [this] { ++runs; });
  EXPECT_TRUE(ticket.is_valid());
  loop.advance(Duration::seconds(2));
  EXPECT_FALSE(ticket.is_valid());
  EXPECT_EQ(runs, 0);
}

}  // namespace
}  // namespace quokka
