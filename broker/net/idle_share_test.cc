#include "broker/net/idle_share.h"

#include <gtest/gtest.h>

#include <cmath>

namespace quokka {
namespace {

class IdleShareTest : public ::testing::Test {
 protected:
  IdleShareTest() { share.measure(now, times); }

  // Lets seconds pass, in each of which the thread runs and waits for these times.
  double after(int seconds, int running_ms, int waiting_ms) {
    for (int i = 0; i < seconds; ++i) {
      now = now + Duration::seconds(1);
      times.running = times.running + Duration::millis(running_ms);
      times.waiting = *times.waiting + Duration::millis(waiting_ms);
      share.measure(now, times);
    }
    return share.mean(now);
  }

  IdleShare share{Duration::seconds(1)};
  MonoTime now{1'000'000};
  ThreadTimes times{Duration::seconds(5), Duration::seconds(7)};
};

TEST_F(IdleShareTest, WaitingForACpuCountsAsBusy) { EXPECT_NEAR(after(600, 400, 500), 0.1, 1e-6); }

TEST_F(IdleShareTest, TheTimeBeforeTheStartDoesNotCount) {
  EXPECT_NEAR(after(3, 800, 0), 0.2, 1e-6);
}

TEST_F(IdleShareTest, OlderTimeFadesWithinMinutes) {
  after(3600, 0, 0);
  EXPECT_NEAR(after(60, 1000, 0), std::exp(-1.0), 1e-6);
}

TEST_F(IdleShareTest, ABlockedLoopIsNotIdle) {
  after(3600, 0, 0);
  now = now + Duration::seconds(61);
  EXPECT_NEAR(share.mean(now), std::exp(-1.0), 1e-6) << "while it is blocked";
  share.measure(now, times);
  EXPECT_NEAR(share.mean(now), std::exp(-1.0), 0.01) << "afterwards";
}

TEST_F(IdleShareTest, OnlyCpuTimeCountsWhileTheStatisticsCannotBeRead) {
  EXPECT_FALSE(thread_times("/nonexistent/schedstat").waiting);
  now = now + Duration::seconds(1);
  times.running = times.running + Duration::millis(250);
  share.measure(now, {times.running, std::nullopt});
  EXPECT_NEAR(share.mean(now), 0.75, 1e-6);
  EXPECT_NEAR(after(1, 250, 700), 0.75, 1e-6);
}

}  // namespace
}  // namespace quokka
