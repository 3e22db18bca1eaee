#include "broker/failover/control_plane_watch.h"

#include <gtest/gtest.h>

#include "broker/peers/testing/scripted_leader.h"
#include "protocol/messages/api_versions.h"

namespace quokka::control_plane_watch_test {
namespace {

constexpr BrokerId kPeer(2);

class ControlPlaneWatchTest : public ::testing::Test {
 protected:
  ControlPlaneWatchTest() {
    ClusterUpdate update;
    update.brokers = {{kPeer, {{"CONTROL", "b", 9090, 0}}, {}}};
    view_.apply(update);
    listener_.refuse = true;
  }
  bool is_cut_after(int checks, Duration interval = Duration::seconds(1)) {
    for (int i = 0; i < checks; ++i) {
      watch_.check({kPeer}, [this](BrokerId) { return has_heartbeats_; }, timing_);
      loop_.advance(interval);
      while (listener_.unanswered() > 0) listener_.answer(ApiVersionsResponse());
    }
    return watch_.unreachable().contains(kPeer);
  }

  ManualLoop loop_;
  ViewHolder view_;
  testing::ScriptedLeader listener_{loop_};
  FailoverTiming timing_{Duration::millis(1500)};
  bool has_heartbeats_ = true;
  ControlPlaneWatch watch_{loop_, listener_, view_, LinkSettings{"CONTROL", "broker-1"}};
};

TEST_F(ControlPlaneWatchTest, ACutLastsUntilTheListenerResponds) {
  EXPECT_FALSE(is_cut_after(3));
  EXPECT_TRUE(is_cut_after(1));
  listener_.refuse = false;
  EXPECT_FALSE(is_cut_after(3));
}

TEST_F(ControlPlaneWatchTest, NeitherAFailedPeerNorAnOwnPauseIsACut) {
  has_heartbeats_ = false;
  EXPECT_FALSE(is_cut_after(10));
  has_heartbeats_ = true;
  EXPECT_FALSE(is_cut_after(2, Duration::seconds(10)));
}

TEST_F(ControlPlaneWatchTest, TurningFailoverOffEndsACut) {
  ASSERT_TRUE(is_cut_after(4));
  timing_ = {};
  EXPECT_FALSE(is_cut_after(1));
}

}  // namespace
}  // namespace quokka::control_plane_watch_test
