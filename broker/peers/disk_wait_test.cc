#include "broker/peers/disk_wait.h"

#include <gtest/gtest.h>

namespace quokka {
namespace {

TEST(DiskWait, HoldsTheFetchUntilAllOperationsHaveEnded) {
  DiskWait wait;
  const MonoTime start;
  const DiskWait::Round first = wait.begin(start);
  const DiskWait::Round second = wait.begin(start + Duration::millis(30));
  wait.end(first);
  EXPECT_EQ(wait.hold_until(start + Duration::millis(40)), start + DiskWait::kPatience);
  wait.end(second);
  EXPECT_FALSE(wait.hold_until(start + Duration::millis(40)).has_value());
  EXPECT_FALSE(wait.has_unfinished());
}

TEST(DiskWait, TheEndOfAnOverdueOperationDoesNotReleaseALaterOne) {
  DiskWait wait;
  const DiskWait::Round hanging = wait.begin(MonoTime());
  const MonoTime late = MonoTime() + DiskWait::kPatience;
  EXPECT_FALSE(wait.hold_until(late).has_value());
  EXPECT_FALSE(wait.is_waiting());
  EXPECT_TRUE(wait.has_unfinished());

  const DiskWait::Round later = wait.begin(late);
  wait.end(hanging);
  EXPECT_EQ(wait.hold_until(late), late + DiskWait::kPatience);
  wait.end(later);
  EXPECT_FALSE(wait.has_unfinished());
}

}  // namespace
}  // namespace quokka
