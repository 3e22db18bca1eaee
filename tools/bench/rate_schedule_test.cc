#include "tools/bench/rate_schedule.h"

#include <gtest/gtest.h>

namespace quokka {
namespace {

TEST(RateSchedule, SpreadsRecordsEvenlyWithoutDrift) {
  const MonoTime begin{1000};
  const RateSchedule thirds(begin, 3);
  EXPECT_EQ(thirds.due(0), begin);
  EXPECT_EQ(thirds.due(1).us, 1000 + 333333);
  EXPECT_EQ(thirds.due(2).us, 1000 + 666666);
  // Rounding errors do not accumulate: the schedule is still exact after an hour.
  EXPECT_EQ(thirds.due(3 * 3600).us, 1000 + int64_t{3600} * 1000000);
}

TEST(RateSchedule, CountsARecordFromTheMicrosecondInWhichItIsDue) {
  for (const int64_t rate : {1, 3, 7, 9999, 10000, 1000000, 3000001}) {
    const RateSchedule schedule(MonoTime{50}, rate);
    EXPECT_EQ(schedule.count_due(MonoTime{49}), 0);
    for (const int64_t number : {int64_t{0}, int64_t{1}, int64_t{2}, int64_t{999}, 5 * rate + 1}) {
      const MonoTime due = schedule.due(number);
      EXPECT_GT(schedule.count_due(due), number) << "rate " << rate;
      EXPECT_LE(schedule.count_due(MonoTime{due.us - 1}), number) << "rate " << rate;
    }
  }
}

}  // namespace
}  // namespace quokka
