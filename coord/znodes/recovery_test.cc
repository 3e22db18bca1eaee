#include "coord/znodes/recovery.h"

#include <gtest/gtest.h>

namespace quokka::znodes {
namespace {

TEST(ControllerRunTest, OnlyTheNextEpochContinuesARun) {
  const std::string stored = encode(ControllerRun{ControllerEpoch(3), ControllerEpoch(7)});
  EXPECT_EQ(extend_controller_run(stored, ControllerEpoch(8)).first, ControllerEpoch(3));
  EXPECT_EQ(extend_controller_run(stored, ControllerEpoch(9)).first, ControllerEpoch(9));
  for (const char* damaged : {"", "{", R"({"last_epoch":7})"})
    EXPECT_EQ(extend_controller_run(damaged, ControllerEpoch(8)).first, ControllerEpoch(8));
}

}  // namespace
}  // namespace quokka::znodes
