#include "protocol/base/backoff.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

namespace quokka {
namespace {

std::vector<int64_t> next_delays_ms(Backoff& backoff, size_t count) {
  std::vector<int64_t> delays(count);
  for (int64_t& delay : delays) delay = backoff.next_delay().to_millis();
  return delays;
}

TEST(BackoffTest, TheDelayDoublesUpToTheCapAndStartsOverAfterAReset) {
  Backoff backoff{.first = Duration::millis(10), .cap = Duration::millis(50)};
  EXPECT_EQ(next_delays_ms(backoff, 5), (std::vector<int64_t>{10, 20, 40, 50, 50}));
  backoff.reset();
  EXPECT_EQ(backoff.next_delay(), Duration::millis(10));
}

TEST(BackoffTest, TheCapHoldsForTheFirstDelayAndAfterManyFailures) {
  Backoff low{.first = Duration::seconds(2), .cap = Duration::seconds(1)};
  EXPECT_EQ(low.next_delay(), Duration::seconds(1));
  Backoff high{.first = Duration::millis(1), .cap = {Duration::us_max}, .failures = 1'000'000};
  EXPECT_EQ(high.next_delay(), high.cap);
}

TEST(BackoffTest, NoAttemptIsPlannedAfterTheDeadline) {
  Backoff backoff{.first = {10}, .cap = {100}, .deadline = MonoTime{30}};
  EXPECT_EQ(backoff.next_attempt({0}), MonoTime{10});
  EXPECT_EQ(backoff.next_attempt({10}), MonoTime{30});
  EXPECT_FALSE(backoff.next_attempt({30}));
}

TEST(BackoffTest, JitterFillsItsRangeAndDependsOnlyOnTheSeed) {
  const auto delays_of = [](uint64_t seed) {
    Backoff backoff{Duration::seconds(1), Duration::seconds(1), 0.25, seed};
    return next_delays_ms(backoff, 200);
  };
  const auto [least, most] = std::ranges::minmax(delays_of(7));
  EXPECT_TRUE(least >= 750 && least < 770) << least;
  EXPECT_TRUE(most > 980 && most <= 1000) << most;
  EXPECT_EQ(delays_of(7), delays_of(7));
  EXPECT_NE(delays_of(7), delays_of(8));
}

TEST(BackoffTest, TheCurrentDelayHasNoJitterAndCountsNoFailure) {
  const Backoff backoff{
      .first = Duration::seconds(1), .cap = Duration::seconds(60), .jitter = 1, .failures = 2};
  EXPECT_EQ(backoff.current().to_millis(), 4000);
}

}  // namespace
}  // namespace quokka
