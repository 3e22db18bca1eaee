#include "tools/cli/interruption.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdlib>
#include <thread>

namespace quokka {
namespace {

TEST(Interruption, SignalsThatComeTogetherAreOne) {
  const auto interrupted_twice = [] {
    catch_interruptions();
    std::raise(SIGTERM);
    std::raise(SIGTERM);
    std::exit(exit_code_after(0));
  };
  EXPECT_EXIT(interrupted_twice(), ::testing::ExitedWithCode(128 + SIGTERM), "");
}

TEST(Interruption, TheSecondOneEndsTheProgramAtOnce) {
  const auto interrupted_again = [] {
    catch_interruptions();
    std::raise(SIGTERM);
    const auto later =
        std::chrono::steady_clock::now() + std::chrono::milliseconds(kOneInterruption.to_millis());
    while (std::chrono::steady_clock::now() <= later) std::this_thread::yield();
    std::raise(SIGTERM);
    std::exit(exit_code_after(0));
  };
  EXPECT_EXIT(interrupted_again(), ::testing::KilledBySignal(SIGTERM), "");
}

}  // namespace
}  // namespace quokka
