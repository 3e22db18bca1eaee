#include "broker/peers/broker_client.h"

#include <gtest/gtest.h>

#include "broker/peers/leader_offsets.h"
#include "broker/peers/testing/scripted_leader.h"
#include "broker/peers/version_probe.h"
#include "protocol/messages/api_versions.h"
#include "protocol/messages/list_groups.h"
#include "protocol/messages/list_offsets.h"

namespace quokka {
namespace broker_client_test {
namespace {

constexpr BrokerId kSecond{2}, kThird{3}, kAbsent{9};

// The test plays brokers 2 and 3, which share one fake.
class BrokerClientTest : public ::testing::Test {
 protected:
  // Makes the broker the controller and the leader of orders-0.
  void elect(BrokerId broker) {
    ClusterUpdate update;
    update.controller = broker;
    update.brokers = {{kSecond, {{"PLAINTEXT", "b", 9092, 0}}, {}},
                      {kThird, {{"PLAINTEXT", "c", 9092, 0}}, {}}};
    update.topics = {{"orders", {}, std::vector<PartitionView>(1)}};
    update.topics[0].partitions.edit(0).leader = broker;
    view_.apply(update);
  }
  void suspect_second() {
    ClusterUpdate update;
    update.controller = view_.get()->controller();
    update.brokers = view_.get()->brokers();
    update.brokers[0].is_suspected = true;
    view_.apply(update);
  }
  void ask(const Recipient& recipient, const SendOptions& options = {}) {
    const size_t before = results_.size();
    client_->send<ListGroupsResponse>(recipient, ListGroupsRequest(), options,
                                      [this](const Result<Answer<ListGroupsResponse>>& response) {
                                        results_.push_back(response.code());
                                      });
    EXPECT_EQ(results_.size(), before) << "no callback runs within the call";
    loop_.run_ready();
  }

  const TopicPartition orders_{"orders", PartitionIndex(0)};
  ManualLoop loop_;
  testing::ScriptedLeader peers_{loop_};
  ViewHolder view_;
  std::optional<BrokerClient> client_{std::in_place, loop_, peers_, view_,
                                      LinkSettings{"PLAINTEXT", "test"}};
  std::vector<ErrorCode> results_;
};

TEST_F(BrokerClientTest, EachKindOfMissingRecipientHasItsOwnError) {
  elect(kAbsent);
  ask(kAbsent);
  ask(Recipient::leader_of(orders_));
  ask(Recipient::coordinator_of({"unknown", PartitionIndex(0)}));
  ask(Recipient::controller());
  EXPECT_EQ(results_,
            (std::vector{ErrorCode::BROKER_NOT_AVAILABLE, ErrorCode::LEADER_NOT_AVAILABLE,
                         ErrorCode::COORDINATOR_NOT_AVAILABLE, ErrorCode::NOT_CONTROLLER}));
  EXPECT_EQ(peers_.connections(), 0u);
}

TEST_F(BrokerClientTest, RequestsToOneBrokerShareAConnection) {
  elect(kSecond);
  ask(kSecond);
  ask(Recipient::leader_of(orders_));
  EXPECT_EQ(peers_.connections(), 1u);
  EXPECT_TRUE(client_->is_connected(kSecond));
  EXPECT_FALSE(client_->is_connected(kThird));
  elect(kThird);
  ask(Recipient::leader_of(orders_));
  EXPECT_EQ(peers_.connections(), 2u);
  EXPECT_TRUE(results_.empty());
}

TEST_F(BrokerClientTest, ARequestToANewControllerFailsThoseToTheOldOne) {
  elect(kSecond);
  ask(Recipient::controller());
  elect(kThird);
  ask(Recipient::controller());
  EXPECT_EQ(results_, std::vector{ErrorCode::NETWORK_EXCEPTION});
}

TEST_F(BrokerClientTest, RequestsToASuspectFailOnlyWhenItsRolesMove) {
  elect(kSecond);
  suspect_second();
  ask(Recipient::controller());
  ask(Recipient::leader_of(orders_));
  EXPECT_EQ(peers_.unanswered(), 2u);
  loop_.advance(Duration::seconds(10));
  EXPECT_TRUE(results_.empty());
  elect(kThird);
  suspect_second();
  loop_.advance(BrokerClient::kCheckInterval);
  EXPECT_EQ(results_, std::vector(2, ErrorCode::NETWORK_EXCEPTION));
}

TEST_F(BrokerClientTest, AFormerLeaderGetsTimeToRespondUnlessItIsSuspected) {
  elect(kSecond);
  ask(Recipient::leading(kSecond, {orders_}));
  elect(kThird);
  loop_.advance({BrokerClient::kOverdue.us - BrokerClient::kCheckInterval.us});
  EXPECT_TRUE(results_.empty());
  loop_.advance(BrokerClient::kCheckInterval);
  EXPECT_EQ(results_.size(), 1u);
  ask(Recipient::leading(kSecond, {orders_}));
  suspect_second();
  loop_.advance(BrokerClient::kCheckInterval);
  EXPECT_EQ(results_.size(), 2u);
}

TEST_F(BrokerClientTest, ASuspectIsAskedButNotAwaitedForLong) {
  elect(kThird);
  suspect_second();
  ask(kSecond);
  loop_.advance(BrokerClient::kCheckInterval);
  peers_.answer(ListGroupsResponse());
  ask(kSecond);
  ask(kThird);
  loop_.advance(BrokerClient::kOverdue + BrokerClient::kCheckInterval);
  EXPECT_EQ(results_, (std::vector{ErrorCode::NONE, ErrorCode::NETWORK_EXCEPTION}));
  ask(kSecond, {.outlasts_failover = true});
  loop_.advance(Duration::seconds(10));
  EXPECT_EQ(results_.size(), 2u);
}

TEST_F(BrokerClientTest, ARequestFailsWhenItsBrokerLosesItsRegistration) {
  elect(kSecond);
  ask(kSecond);
  view_.apply(ClusterUpdate());
  loop_.advance(BrokerClient::kCheckInterval);
  EXPECT_EQ(results_, std::vector{ErrorCode::NETWORK_EXCEPTION});
}

TEST_F(BrokerClientTest, ARequestMayHaveItsOwnTimeout) {
  elect(kSecond);
  ask(kSecond, {0, Duration::seconds(1)});
  ask(kThird);
  loop_.advance(Duration::seconds(1));
  EXPECT_EQ(results_, std::vector{ErrorCode::REQUEST_TIMED_OUT});
  loop_.advance(client_->settings().request_timeout);
  EXPECT_EQ(results_.size(), 2u);
}

TEST_F(BrokerClientTest, NoCallbackRunsAfterTheClientIsDestroyed) {
  elect(kSecond);
  ask(Recipient::controller());
  elect(kAbsent);
  EXPECT_FALSE(client_->has_route(Recipient::controller())) << "this posts the first failure";
  client_.reset();
  loop_.advance(Duration::seconds(60));
  EXPECT_TRUE(results_.empty());
}

TEST_F(BrokerClientTest, PicksTheHighestVersionThatBothSupport) {
  elect(kSecond);
  const auto pick = [this](ApiKey api, int16_t version_max) {
    int16_t picked = -1;
    client_->pick_version(kSecond, api, version_max,
                          [&picked](Result<int16_t> version) { picked = *version; });
    loop_.run_ready();
    const std::vector<ApiVersionsResponse::ApiVersion> offered{
        {static_cast<int16_t>(ApiKey::LIST_GROUPS), 0, 3}};
    ApiVersionsResponse response;
    response.api_keys = offered;
    peers_.answer(response);
    return picked;
  };
  EXPECT_EQ(pick(ApiKey::LIST_GROUPS, 4), 3);
  EXPECT_EQ(pick(ApiKey::LIST_GROUPS, 2), 2);
  EXPECT_EQ(pick(ApiKey::FETCH, 2), 0);
}

TEST_F(BrokerClientTest, AnOffsetLookupNamesEachTopicAndPartitionOnce) {
  elect(kSecond);
  const OffsetLookup lookup{
      {orders_, {"audit", PartitionIndex(0)}, {"orders", PartitionIndex(1)}, orders_},
      OffsetLookup::kEarliest};
  PartitionOffsets offsets;
  request_offsets(*client_, kSecond, lookup, {2},
                  [&offsets](Result<PartitionOffsets> listed) { offsets = *listed; });
  const auto request = peers_.expect<ListOffsetsRequest>();
  EXPECT_EQ(request.replica_id, BrokerId(-1));
  ASSERT_EQ(request.topics.size(), 2u);
  ASSERT_EQ(request.topics[1].partitions.size(), 2u);
  EXPECT_EQ(request.topics[1].partitions[1].timestamp, -2);

  using Topic = ListOffsetsResponse::ListOffsetsTopicResponse;
  std::vector<Topic::ListOffsetsPartitionResponse> partitions(2);
  partitions[0].offset = Offset(7);
  partitions[1].error_code = ErrorCode::NOT_LEADER_OR_FOLLOWER;
  const std::vector<Topic> topics{{"orders", partitions}};
  peers_.answer(ListOffsetsResponse{0, topics});
  ASSERT_EQ(offsets.size(), 2u);
  EXPECT_EQ(offsets[0].partition, orders_);
  EXPECT_EQ(offsets[0].offset, Offset(7));
  EXPECT_EQ(offsets[1].error, ErrorCode::NOT_LEADER_OR_FOLLOWER);
}

TEST_F(BrokerClientTest, AVersionProbeReportsWhyABrokerIsSilentAndCanBeRepeated) {
  KafkaBrokers brokers;
  brokers[kSecond].endpoints = {{"PLAINTEXT", "b", 9092, 0}};
  brokers[kThird].endpoints = {{"OTHER", "c", 9092, 0}};
  VersionProbe probe(loop_, peers_, client_->settings());
  for (size_t round = 1; round <= 2; ++round) {
    std::vector<KafkaPeer> found;
    probe.ask(brokers, [&found](std::vector<KafkaPeer> peers) { found = std::move(peers); });
    peers_.expect<ApiVersionsRequest>();
    EXPECT_TRUE(found.empty());
    peers_.answer(ApiVersionsResponse());
    ASSERT_EQ(found.size(), 2u);
    EXPECT_EQ(found[0].silence, "its release is older than Kafka 2.1");
    EXPECT_EQ(found[1].silence, "it has no listener PLAINTEXT");
    EXPECT_EQ(peers_.connections(), round);
  }
}

}  // namespace
}  // namespace broker_client_test
}  // namespace quokka
