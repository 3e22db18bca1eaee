#include "broker/peers/peer_router.h"

#include <gtest/gtest.h>

#include "broker/peers/testing/scripted_leader.h"
#include "coord/relay/relay.h"
#include "coord/session/testing/fake_zookeeper.h"

namespace quokka::peer_router_test {
namespace {

constexpr BrokerId kPeer(2);
constexpr uint16_t kControlPort = 9090, kInternalPort = 9092;

class PeerRouterTest : public ::testing::Test, Random {
 protected:
  void cut_control_plane(int16_t security_protocol) {
    zookeeper_.put("/cluster", std::nullopt);
    ClusterUpdate update;
    update.brokers = {
        {kPeer,
         {{"CONTROL", "b", kControlPort, security_protocol}, {"INTERNAL", "b", kInternalPort, 0}},
         {}}};
    view_.apply(update);
    router_.set_control_plane_cuts({kPeer}, "INTERNAL");
  }
  // Only the relay draws a random number, for the id of its stream.
  std::string route(Streams& streams, uint16_t port) {
    route_ = "pending";
    streams.connect("b", port, Duration::seconds(30),
                    [this](auto stream) { route_ = stream ? "direct" : "failed"; });
    loop_.advance(Duration::millis(100));
    return route_;
  }
  uint64_t next() override {
    route_ = "relayed";
    return 1;
  }

  std::string route_;
  ManualLoop loop_;
  ViewHolder view_;
  FakeZookeeper zookeeper_{loop_};
  FakeSession session_{zookeeper_, loop_};
  ZookeeperRelay relay_{BrokerId(1), {loop_, session_, *this, {}}};
  testing::ScriptedLeader peer_{loop_};
  PeerRouter router_{{loop_, view_, relay_, peer_, peer_}};
};

TEST_F(PeerRouterTest, APlainControlPlaneFailsAtOnceSoThatItsRequestsFallBack) {
  cut_control_plane(0);
  EXPECT_EQ(route(router_.control_plane(), kControlPort), "failed");
  router_.set_control_plane_cuts({}, "INTERNAL");
  EXPECT_EQ(route(router_.control_plane(), kControlPort), "direct");
}

TEST_F(PeerRouterTest, ASecureControlPlaneIsRelayedUntilTheCutEnds) {
  cut_control_plane(1);
  EXPECT_EQ(route(router_.inter_broker(), kInternalPort), "direct");
  EXPECT_EQ(route(router_.control_plane(), kControlPort), "relayed");
  router_.set_control_plane_cuts({}, "INTERNAL");
  loop_.run_ready();
  EXPECT_EQ(route_, "failed");
}

}  // namespace
}  // namespace quokka::peer_router_test
