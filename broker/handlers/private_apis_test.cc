// Tests the handlers of PeerHeartbeat and PrepareLeaderChange.
#include <gtest/gtest.h>

#include "broker/handlers/dispatch.h"
#include "broker/handlers/testing/broker_for_test.h"
#include "broker/peers/heartbeat_responder.h"
#include "protocol/base/testing/log_capture.h"
#include "protocol/messages/api_versions.h"
#include "protocol/messages/find_coordinator.h"
#include "protocol/messages/metadata.h"
#include "protocol/messages/peer_heartbeat.h"
#include "protocol/messages/prepare_leader_change.h"

namespace quokka::private_apis_test {
namespace {

class PrivateApisTest : public ::testing::Test {
 protected:
  void start(Properties properties = {}) {
    broker_ = std::make_unique<BrokerForTest>(cluster_, cluster_.start(1), std::move(properties));
    broker_->services->provide(responder_);
  }
  template <class Request>
  CallUnderTest send(const Request& request, bool may_be_broker = true) {
    CallUnderTest call(cluster_.loop, request, 0);
    CallPtr taken = call.take();
    taken->peer().may_be_broker = may_be_broker;
    Dispatch(*broker_->services).on_call(std::move(taken));
    cluster_.loop.run_ready();
    return call;
  }

  const PeerHeartbeatRequest heartbeat_{BrokerId(1), 250};
  LogCapture log_;
  RunnerCluster cluster_;
  std::vector<BrokerId> busy_;
  const ViewHolder no_view_;
  HeartbeatResponder responder_{no_view_, {[this](BrokerId id) { busy_.push_back(id); }, nullptr}};
  std::unique_ptr<BrokerForTest> broker_;
};

TEST_F(PrivateApisTest, AHeartbeatWaitsUntilItsTimeOrTheStop) {
  start();
  const CallUnderTest first = send(heartbeat_);
  cluster_.loop.advance(Duration::millis(249));
  EXPECT_FALSE(first.outcome().is_done());
  const CallUnderTest of_another_witness = send(heartbeat_);
  cluster_.loop.advance(Duration::millis(1));
  EXPECT_FALSE(first.answer<PeerHeartbeatResponse>()->response.is_stopping);
  EXPECT_TRUE(of_another_witness.outcome().is_done()) << "one wake-up serves both";
  const CallUnderTest second = send(heartbeat_);
  responder_.announce_stop();
  EXPECT_TRUE(second.answer<PeerHeartbeatResponse>()->response.is_stopping);
  EXPECT_TRUE(send(heartbeat_).answer<PeerHeartbeatResponse>()->response.is_stopping);
}

TEST_F(PrivateApisTest, ABusyNoticeIsPassedOn) {
  start();
  (void)send(heartbeat_);
  EXPECT_TRUE(send(PeerHeartbeatRequest{BrokerId(1), 0, BrokerId(3)}).outcome().is_done());
  EXPECT_EQ(busy_, std::vector{BrokerId(3)});
}

TEST_F(PrivateApisTest, AnotherBrokerAtTheAddressDoesNotPassForTheSubject) {
  start();
  EXPECT_EQ(send(PeerHeartbeatRequest{BrokerId(2), 0})
                .answer<PeerHeartbeatResponse>()
                ->response.error_code,
            ErrorCode::BROKER_NOT_AVAILABLE);
}

TEST_F(PrivateApisTest, BothNeedClusterActionAndAListenerForBrokers) {
  start({{"authorizer.class.name", "kafka.security.authorizer.AclAuthorizer"}});
  const PrepareLeaderChangeRequest prepare;
  EXPECT_EQ(send(heartbeat_).answer<PeerHeartbeatResponse>()->response.error_code,
            ErrorCode::CLUSTER_AUTHORIZATION_FAILED);
  EXPECT_EQ(send(prepare).answer<PrepareLeaderChangeResponse>()->response.error_code,
            ErrorCode::CLUSTER_AUTHORIZATION_FAILED);
  EXPECT_TRUE(send(heartbeat_, false).outcome().closed);
  EXPECT_TRUE(send(prepare, false).outcome().closed);
}

TEST_F(PrivateApisTest, AnIsolatedMinorityNamesNoLeaderOrCoordinator) {
  start();
  MetadataRequest all_topics;
  all_topics.topics.emplace();
  for (const bool withholds : {true, false}) {
    broker_->services->get<ReplicaTable>().set_withholds_metadata(withholds);
    EXPECT_EQ(send(all_topics).outcome().closed.has_value(), withholds);
    EXPECT_EQ(send(FindCoordinatorRequest()).outcome().closed.has_value(), withholds);
  }
}

TEST_F(PrivateApisTest, ApiVersionsListsNeither) {
  start();
  const auto listed = send(ApiVersionsRequest()).answer<ApiVersionsResponse>();
  ASSERT_FALSE(listed->response.api_keys.empty());
  for (const auto& api : listed->response.api_keys) EXPECT_LT(api.api_key, kFirstPrivateApiKey);
}

}  // namespace
}  // namespace quokka::private_apis_test
