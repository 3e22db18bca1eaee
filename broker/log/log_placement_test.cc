#include "broker/log/log_placement.h"

#include <gtest/gtest.h>

#include <vector>

namespace quokka {
namespace {

size_t placed_in(const std::vector<DirectoryLoad>& loads) { return least_loaded_directory(loads); }

TEST(LogPlacement, TheDirectoryWithTheFewestPartitionsWins) {
  EXPECT_EQ(placed_in({{3, 900, 1000}, {2, 500, 1000}, {2, 800, 1000}}), 1u);
}

TEST(LogPlacement, AMuchFullerDiskIsPassedOver) {
  EXPECT_EQ(placed_in({{0, 90, 1000}, {9, 200, 1000}, {8, 150, 1000}}), 2u);
  EXPECT_EQ(placed_in({{0, 0, 1000}, {9, 10, 1000}}), 1u);
}

TEST(LogPlacement, TheSizeOfADiskDoesNotMakeItFuller) {
  EXPECT_EQ(placed_in({{1, 4000, 4000}, {0, 1000, 1000}}), 1u) << "a small, empty disk";
  EXPECT_EQ(placed_in({{1, 100, 100}, {0, 3000, 10000}}), 1u) << "a large disk with more room";
}

TEST(LogPlacement, FullDisksAndUnknownSizesStillGiveAResult) {
  EXPECT_EQ(placed_in({{1, 0, 1000}, {0, 0, 1000}}), 1u);
  EXPECT_EQ(placed_in({{1, 0, 0}, {0, 0, 0}}), 1u);
}

}  // namespace
}  // namespace quokka
