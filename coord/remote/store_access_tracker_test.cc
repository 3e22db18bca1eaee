#include "coord/remote/store_access_tracker.h"

#include <gtest/gtest.h>

namespace quokka {
namespace {

MonoTime at_second(int64_t seconds) { return MonoTime() + Duration::seconds(seconds); }

TEST(StoreAccessTracker, SettlesOnlyAfterThreeChecksWithTheSameResult) {
  StoreAccessTracker tracker(Duration::seconds(30));
  const auto sample = [&](bool is_failing, int64_t second) {
    const StoreAccess before = tracker.access();
    const bool has_changed = tracker.on_sample(is_failing, at_second(second));
    EXPECT_EQ(has_changed, tracker.access() != before);
    return tracker.access();
  };
  EXPECT_EQ(sample(false, 1000), StoreAccess::unknown);
  EXPECT_EQ(sample(false, 1090), StoreAccess::usable);
  EXPECT_EQ(sample(true, 1100), StoreAccess::doubtful);
  EXPECT_EQ(sample(true, 1189), StoreAccess::doubtful);
  EXPECT_EQ(sample(true, 1190), StoreAccess::unusable);
  EXPECT_EQ(sample(false, 1200), StoreAccess::doubtful);
  EXPECT_EQ(sample(false, 1289), StoreAccess::doubtful);
  EXPECT_EQ(sample(false, 1290), StoreAccess::usable);
}

// One broker notices the beginning and the end of an outage a whole interval after the other.
TEST(StoreAccessTracker, AnOutageOfAllBrokersNeverShowsOneUsableAndAnotherUnusable) {
  for (const int64_t length : {1, 60, 89, 90, 91, 120, 600}) {
    StoreAccessTracker early(Duration::seconds(30)), late(Duration::seconds(30));
    for (int64_t second = 0; second < 1000; ++second) {
      early.on_sample(second >= 100 && second < 100 + length, at_second(second));
      late.on_sample(second >= 130 && second < 130 + length, at_second(second));
      const StoreAccess better = std::min(early.access(), late.access());
      const StoreAccess worse = std::max(early.access(), late.access());
      ASSERT_FALSE(better == StoreAccess::usable && worse == StoreAccess::unusable)
          << length << " " << second;
    }
  }
}

}  // namespace
}  // namespace quokka
