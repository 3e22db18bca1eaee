#include "broker/peers/controller_peers.h"

#include <gtest/gtest.h>

#include "broker/peers/controller_channel.h"
#include "broker/peers/testing/scripted_leader.h"
#include "protocol/messages/allocate_producer_ids.h"
#include "protocol/messages/update_metadata.h"

namespace quokka {
namespace {

class ControllerConnectionsTest : public ::testing::Test {
 protected:
  void send_to(int32_t broker) {
    peers_.send(BrokerId(broker), {static_cast<int16_t>(ApiKey::UPDATE_METADATA), 8, "", nullptr},
                [](Bytes) {});
    loop_.run_ready();
  }

  ManualLoop loop_;
  testing::ScriptedLeader inter_broker_{loop_}, control_plane_{loop_};
  ControllerPeers peers_{loop_, inter_broker_, control_plane_, {"test"}};
};

// A Kafka broker registers before it listens, and gives clients empty metadata until it is reached.
TEST_F(ControllerConnectionsTest, ABrokerThatBeginsToListenIsReachedWithinOnePause) {
  for (int32_t tenths = 1; tenths <= 30; ++tenths) {
    const size_t before = inter_broker_.unanswered();
    peers_.set_brokers({{BrokerId(2), BrokerEpoch(tenths), "b", 9092}});
    inter_broker_.refuse = true;
    send_to(2);
    loop_.advance(Duration::millis(100 * tenths + 1));
    inter_broker_.refuse = false;
    loop_.advance(Duration::millis(100));
    ASSERT_EQ(inter_broker_.unanswered(), before + 1)
        << "after " << tenths << " tenths of a second";
  }
}

TEST_F(ControllerConnectionsTest, TheControllerUsesTheSecurityOfEachBrokersListener) {
  peers_.set_brokers({{BrokerId(2), BrokerEpoch(1), "b", 9093, 1, true},
                      {BrokerId(3), BrokerEpoch(2), "c", 9092, 0, false}});
  send_to(2);
  EXPECT_EQ(control_plane_.unanswered(), 1u);
  EXPECT_EQ(inter_broker_.unanswered(), 0u);
  send_to(3);
  EXPECT_EQ(inter_broker_.unanswered(), 1u);
}

TEST_F(ControllerConnectionsTest, ABrokerUsesTheControlPlaneIfTheControllerHasOne) {
  ViewHolder view;
  ControllerChannel channel(loop_, inter_broker_, view, {"INTERNAL", "test"});
  channel.use_control_plane(control_plane_, {"CONTROL", "test"});
  ClusterUpdate update;
  update.brokers = {{BrokerId(2), {{"INTERNAL", "b", 9092, 0}, {"CONTROL", "b", 9093, 1}}, {}},
                    {BrokerId(3), {{"INTERNAL", "c", 9092, 0}}, {}}};
  const auto ask = [&](int32_t controller) {
    update.controller = BrokerId(controller);
    view.apply(update);
    channel.ask<AllocateProducerIdsResponse>(AllocateProducerIdsRequest(), 0, [](auto) {});
    loop_.run_ready();
  };
  ask(2);
  EXPECT_EQ(control_plane_.unanswered(), 1u);
  EXPECT_EQ(inter_broker_.unanswered(), 0u);
  control_plane_.hang_up();
  ask(2);
  EXPECT_EQ(inter_broker_.unanswered(), 0u)
      << "a failure does not move requests from TLS to plaintext";
  ask(3);
  EXPECT_EQ(inter_broker_.unanswered(), 1u);
}

TEST_F(ControllerConnectionsTest, ABrokerThatIgnoresItsPlainControlPlaneStillGetsRequests) {
  peers_.set_brokers(
      {{BrokerId(2), BrokerEpoch(1), "b", 9093, 0, true, Endpoint{"INTERNAL", "b", 9092, 0}}});
  send_to(2);
  send_to(2);
  control_plane_.hang_up();
  ASSERT_EQ(inter_broker_.unanswered(), 1u);
  inter_broker_.answer(UpdateMetadataResponse());
  EXPECT_EQ(control_plane_.unanswered(), 1u) << "each request tries the control plane first";
}

TEST_F(ControllerConnectionsTest, AControllerThatIgnoresItsPlainControlPlaneStillGetsRequests) {
  ViewHolder view;
  ControllerChannel channel(loop_, inter_broker_, view, {"INTERNAL", "test"});
  channel.use_control_plane(control_plane_, {"CONTROL", "test"});
  ClusterUpdate update;
  update.controller = BrokerId(2);
  update.brokers = {{BrokerId(2), {{"INTERNAL", "b", 9092, 0}, {"CONTROL", "b", 9093, 0}}, {}}};
  view.apply(update);
  const auto ask = [&] {
    channel.ask<AllocateProducerIdsResponse>(AllocateProducerIdsRequest(), 0, [](auto) {});
    loop_.run_ready();
  };
  ask();
  control_plane_.hang_up();
  ask();
  EXPECT_EQ(inter_broker_.unanswered(), 1u);
  loop_.advance(Duration::seconds(61));
  ask();
  EXPECT_EQ(control_plane_.unanswered(), 1u);
}

}  // namespace
}  // namespace quokka
