// Tests that a client gains no privileges through the request fields that it chooses.
#include <gtest/gtest.h>

#include "broker/handlers/dispatch.h"
#include "broker/handlers/testing/broker_for_test.h"
#include "broker/security/quota_exemption.h"
#include "protocol/base/testing/log_capture.h"
#include "protocol/messages/add_partitions_to_txn.h"
#include "protocol/messages/alter_user_scram_credentials.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/metadata.h"
#include "protocol/messages/offset_for_leader_epoch.h"
#include "protocol/messages/produce.h"
#include "protocol/messages/update_metadata.h"

namespace quokka::untrusted_fields_test {
namespace {

class UntrustedFieldsTest : public testing::Test {
 protected:
  void start(bool has_authorizer) {
    Properties properties;
    if (has_authorizer)
      properties["authorizer.class.name"] = "kafka.security.authorizer.AclAuthorizer";
    broker_ = std::make_unique<BrokerForTest>(cluster_, cluster_.start(1), properties);
    broker_->broker_epoch = cluster_.epoch(1).value;
  }
  void allow_cluster_action() {
    const ResourcePattern cluster{ResourceType::cluster, PatternKind::literal,
                                  std::string(kClusterResource)};
    broker_->authorizer->change(
        {{cluster, {{"User:ANONYMOUS", "*", Operation::cluster_action, Permission::allow}}}});
  }
  template <class Request>
  bool is_exempt(const Request& request, int16_t version, bool may_be_broker = true) {
    const CallPtr call = CallUnderTest(cluster_.loop, request, version).take();
    call->peer().may_be_broker = may_be_broker;
    const auto api = std::ranges::find(handled_apis(), Request::kApiKey, &HandledApi::key);
    return is_exempt_from_quotas(*call, api->callers == Callers::brokers, *broker_->authorizer);
  }
  static FetchRequest follower_fetch(int16_t version) {
    FetchRequest request;
    (version < 15 ? request.replica_id : request.replica_state.replica_id) = BrokerId(2);
    return request;
  }

  LogCapture log_;
  RunnerCluster cluster_;
  std::unique_ptr<BrokerForTest> broker_;
};

TEST_F(UntrustedFieldsTest, OnlyInterBrokerRequestsWithClusterActionAreExemptFromQuotas) {
  start(true);
  OffsetForLeaderEpochRequest of_follower;
  of_follower.replica_id = BrokerId(2);
  for (const bool has_cluster_action : {false, true}) {
    if (has_cluster_action) allow_cluster_action();
    EXPECT_EQ(is_exempt(follower_fetch(12), 12), has_cluster_action);
    EXPECT_EQ(is_exempt(follower_fetch(17), 17), has_cluster_action);
    EXPECT_EQ(is_exempt(of_follower, 4), has_cluster_action);
    EXPECT_EQ(is_exempt(UpdateMetadataRequest(), 8), has_cluster_action);
    EXPECT_EQ(is_exempt(AddPartitionsToTxnRequest(), 4), has_cluster_action);
    EXPECT_FALSE(is_exempt(follower_fetch(17), 17, false));
    EXPECT_FALSE(is_exempt(FetchRequest(), 12));
    EXPECT_FALSE(is_exempt(FetchRequest(), 17));
    EXPECT_FALSE(is_exempt(OffsetForLeaderEpochRequest(), 4));
    EXPECT_FALSE(is_exempt(AddPartitionsToTxnRequest(), 3));
    EXPECT_FALSE(is_exempt(ProduceRequest(), 9));
  }
}

TEST_F(UntrustedFieldsTest, AConnectionBeyondALimitNeedsABrokersClientIdAndClusterAction) {
  start(true);
  const auto is_kept = [&](const auto& message, const char* client_id, bool may_be_broker = true) {
    CallUnderTest request(cluster_.loop, message, 9);
    request.outcome().client_id = client_id;
    const CallPtr call = request.take();
    call->peer().may_be_broker = may_be_broker;
    return is_exempt_from_connection_limits(*call, *broker_->authorizer);
  };
  EXPECT_FALSE(is_kept(ProduceRequest(), "broker-12-dead-letters"));
  allow_cluster_action();
  EXPECT_TRUE(is_kept(ProduceRequest(), "broker-12-dead-letters"));
  EXPECT_FALSE(is_kept(ProduceRequest(), "broker-12-dead-letters", false));
  EXPECT_FALSE(is_kept(MetadataRequest(), "broker-12-dead-letters"));
  for (const char* id : {"", "broker-", "broker--x", "broker-12", "broker-12x", "broker-gateway"})
    EXPECT_FALSE(is_kept(ProduceRequest(), id)) << id;
}

TEST_F(UntrustedFieldsTest, TheClientIdOfABrokerIsThrottled) {
  start(false);
  broker_->quotas.set(*znode_of({{"user", "ANONYMOUS"}}), {{"producer_byte_rate", "0"}});
  ProduceRequest request;
  request.acks = 1;
  CallUnderTest call(cluster_.loop, request, 9);
  call.outcome().client_id = "broker-2-fetcher";
  Dispatch(*broker_->services).on_call(call.take());
  cluster_.loop.run_ready();
  EXPECT_GT(call.outcome().throttled, Duration());
}

TEST_F(UntrustedFieldsTest, AReplicaIdWithoutClusterActionMakesNoFollower) {
  start(true);
  for (const bool has_cluster_action : {false, true}) {
    if (has_cluster_action) allow_cluster_action();
    CallUnderTest call(cluster_.loop, follower_fetch(12), 12);
    handle_fetch(*broker_->services, call.take());
    cluster_.loop.run_ready();
    EXPECT_EQ(call.outcome().is_measured_as_follower, has_cluster_action);
  }
}

TEST_F(UntrustedFieldsTest, ClientsCannotAddInternalTopicsToATransaction) {
  start(false);
  const std::vector<PartitionIndex> partitions{PartitionIndex(0)};
  for (const std::string_view topic : {kGroupMetadataTopic, kTransactionStateTopic}) {
    broker_->create_topic(topic, 1);
    const std::vector<AddPartitionsToTxnRequest::AddPartitionsToTxnTopic> topics{
        {topic, partitions}};
    AddPartitionsToTxnRequest request;
    request.v3_and_below_transactional_id = "id";
    request.v3_and_below_topics = topics;
    const auto response =
        broker_->ask<AddPartitionsToTxnResponse>(handle_add_partitions_to_txn, request, 3);
    EXPECT_EQ(response->response.results_by_topic_v3_and_below[0]
                  .results_by_partition[0]
                  .partition_error_code,
              ErrorCode::TOPIC_AUTHORIZATION_FAILED);
  }
}

TEST_F(UntrustedFieldsTest, AScramCredentialNeedsASaltAndAPassword) {
  start(false);
  const Bytes some = bytes_of("some");
  const std::vector<AlterUserScramCredentialsRequest::ScramCredentialUpsertion> upsertions{
      {"a", 1, 4096, {}, some}, {"b", 1, 4096, some, {}}, {"c", 1, 4096, some, some}};
  AlterUserScramCredentialsRequest request;
  request.upsertions = upsertions;
  const auto response = broker_->ask<AlterUserScramCredentialsResponse>(
      handle_alter_user_scram_credentials, request, 0);
  EXPECT_EQ(response->response.results[0].error_code, ErrorCode::UNACCEPTABLE_CREDENTIAL);
  EXPECT_EQ(response->response.results[1].error_code, ErrorCode::UNACCEPTABLE_CREDENTIAL);
  EXPECT_EQ(response->response.results[2].error_code, ErrorCode::NONE);
}

}  // namespace
}  // namespace quokka::untrusted_fields_test
