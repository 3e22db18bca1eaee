#include "broker/log/sync_costs.h"

#include <gtest/gtest.h>

namespace quokka {
namespace {

class SyncCostsTest : public ::testing::Test {
 protected:
  void SetUp() override { costs_.on_separate_sync(Duration::millis(1), now_); }
  void share_among_ten(int64_t took_ms) {
    costs_.on_shared_sync(10, Duration::millis(took_ms), now_);
  }

  const MonoTime now_ = MonoTime() + Duration::seconds(100);
  SyncCosts costs_;
};

TEST_F(SyncCostsTest, SharingNeedsARecentTimeToCompareWith) {
  EXPECT_FALSE(SyncCosts().favors_sharing(now_));
  EXPECT_TRUE(costs_.favors_sharing(now_));
  EXPECT_FALSE(costs_.needs_sample(now_));
  EXPECT_TRUE(costs_.needs_sample(now_ + Duration::seconds(3)));
}

TEST_F(SyncCostsTest, SavedTimeAbsorbsOutliers) {
  for (int round = 0; round < 100; ++round) {
    share_among_ten(round % 20 == 0 ? 100 : 2);
    ASSERT_TRUE(costs_.favors_sharing(now_)) << round;
  }
}

TEST_F(SyncCostsTest, SlowSyncsPauseSharingHoweverMuchWasSavedBefore) {
  for (int round = 0; round < 10'000; ++round) share_among_ten(2);
  share_among_ten(110);
  share_among_ten(110);
  EXPECT_FALSE(costs_.favors_sharing(now_ + Duration::seconds(5)));
  EXPECT_TRUE(costs_.favors_sharing(now_ + Duration::seconds(10)));
}

TEST_F(SyncCostsTest, APauseLastsAtMostFiveMinutes) {
  share_among_ten(60'000);
  EXPECT_FALSE(costs_.favors_sharing(now_ + Duration::seconds(299)));
  EXPECT_TRUE(costs_.favors_sharing(now_ + Duration::seconds(300)));
}

}  // namespace
}  // namespace quokka
