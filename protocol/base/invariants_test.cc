#include "protocol/base/invariants.h"

#include <gtest/gtest.h>

namespace quokka {
namespace invariants_test {
namespace {

struct CountingCore {
  void on_event() {
    const CheckedEvent event(*this);
    ++events;
  }
  void check_invariants() const { checked_events = events; }

  int events = 0;
  mutable int checked_events = 0;
};

TEST(InvariantChecks, RunAfterEachEventOnlyWhileTheyAreOn) {
  CountingCore core;
  core.on_event();
  EXPECT_EQ(core.checked_events, 0);
  {
    const InvariantChecks outer;
    {
      const InvariantChecks inner;
    }
    core.on_event();
    EXPECT_EQ(core.checked_events, 2);
  }
  core.on_event();
  EXPECT_EQ(core.checked_events, 2);
}

}  // namespace
}  // namespace invariants_test
}  // namespace quokka
