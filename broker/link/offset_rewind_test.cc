#include "broker/link/offset_rewind.h"

#include <gtest/gtest.h>

#include <vector>

namespace quokka::links::offset_rewind_test {
namespace {

TEST(OffsetRewind, AGroupGoesBackToTheLowestCutSinceItsCommit) {
  const std::vector<MirrorCut> cuts{{"t", 0, 1, 100}, {"t", 0, 3, 300}, {"t", 0, 10, 200}};
  EXPECT_EQ(clamped_offset(cuts, 13, 100), 1);
  EXPECT_EQ(clamped_offset(cuts, 13, 150), 3);
  EXPECT_EQ(clamped_offset(cuts, 2, 150), 2);
  EXPECT_EQ(clamped_offset(cuts, 13, 301), 13);
}

}  // namespace
}  // namespace quokka::links::offset_rewind_test
