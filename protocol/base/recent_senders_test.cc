#include "protocol/base/recent_senders.h"

#include <gtest/gtest.h>

namespace quokka {
namespace {

TEST(RecentSendersTest, ASenderIsForgottenOnlyAfterTheLimitOfOthers) {
  RecentSenders<size_t, int> senders;
  constexpr size_t kMax = decltype(senders)::kSendersMax;
  for (size_t key = 0; key <= 2 * kMax; ++key) senders.update(key, MonoTime());
  EXPECT_EQ(senders.find(kMax - 1), nullptr);
  EXPECT_NE(senders.find(kMax), nullptr);
}

TEST(RecentSendersTest, AnUpdateKeepsAValueForAnotherHour) {
  RecentSenders<int, int> senders;
  MonoTime now{};
  senders.update(-1, now) = senders.update(-2, now) = 7;
  for (int hour = 0; hour < 4; ++hour) {
    now = now + kRequestDelayMax;
    senders.update(hour, now);
    EXPECT_EQ(senders.update(-1, now), 7);
  }
  EXPECT_EQ(senders.find(-2), nullptr);
}

}  // namespace
}  // namespace quokka
