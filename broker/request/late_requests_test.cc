#include "broker/request/late_requests.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "broker/request/testing/call_for_test.h"
#include "protocol/base/testing/manual_loop.h"
#include "protocol/messages/alter_partition.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/delete_topics.h"
#include "protocol/messages/describe_cluster.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "protocol/messages/join_group.h"
#include "protocol/messages/offset_commit.h"
#include "protocol/messages/share_acknowledge.h"
#include "protocol/messages/share_fetch.h"
#include "protocol/messages/stop_replica.h"
#include "protocol/messages/sync_group.h"
#include "protocol/messages/update_metadata.h"

namespace quokka::late_requests_test {
namespace {

class LateRequestsTest : public testing::Test {
 protected:
  LateRequestsTest() { loop_.advance(Duration::seconds(60)); }

  template <class Request>
  bool admit(LateRequests& requests, const Request& request, int64_t connected_at) {
    const auto outcome = std::make_shared<CallOutcome>();
    outcome->client_id = client_id_;
    CallForTest call(loop_, static_cast<int16_t>(Request::kApiKey), Request::kVersionMax,
                     flatten(*encode(request, Request::kVersionMax)), outcome);
    call.peer().connected_at = MonoTime{connected_at};
    call.peer().software_name = software_;
    call.peer().last_request_at = last_request_at_;
    return requests.admit(call) && !LateRequests::may_precede_change(call, changed_at_);
  }
  // `late` arrives on an older connection, after `newer`. Its retry must always be admitted.
  bool is_refused(const auto& late, const auto& newer) {
    LateRequests requests;
    EXPECT_TRUE(admit(requests, newer, 2));
    const bool refused = !admit(requests, late, 1);
    EXPECT_TRUE(admit(requests, late, 3));
    return refused;
  }

  ManualLoop loop_;
  MonoTime changed_at_{}, last_request_at_{};
  std::string client_id_;
  std::string software_ = "apache-kafka-java";
};

TEST_F(LateRequestsTest, A10ControlRequestsAndLinkOrdersKeepTheirOrder) {
  EXPECT_TRUE(is_refused(StopReplicaRequest(), UpdateMetadataRequest()));
  DescribeClusterRequest request;
  EXPECT_FALSE(is_refused(request, request));
  request.link_orders = bytes_of("{}");
  EXPECT_TRUE(is_refused(request, request));
}

TEST_F(LateRequestsTest, A10TheIsrProposalsOfOneLeaderKeepTheirOrder) {
  AlterPartitionRequest late, newer;
  EXPECT_TRUE(is_refused(late, newer));
  newer.broker_id = BrokerId(2);
  EXPECT_FALSE(is_refused(late, newer));
}

TEST_F(LateRequestsTest, A10TheFullFetchesOfAFollowerKeepTheirOrder) {
  FetchRequest full, incremental;
  full.session_id = incremental.session_id = 7;
  full.session_epoch = 0;
  incremental.session_epoch = 1;
  EXPECT_FALSE(is_refused(full, full));
  client_id_ = "broker-2-fetcher-0";
  EXPECT_TRUE(is_refused(full, full));
  EXPECT_FALSE(is_refused(incremental, full));
  // Release 0.4.0 has one client id for all its connections.
  client_id_ = "broker-2-fetcher";
  EXPECT_FALSE(is_refused(full, full));
}

TEST_F(LateRequestsTest, A10TheRequestsOfOneMemberKeepTheirOrder) {
  OffsetCommitRequest commit, next;
  EXPECT_TRUE(is_refused(commit, next));
  commit.member_id = next.member_id = "a";
  next.generation_id_or_member_epoch = 2;
  EXPECT_TRUE(is_refused(commit, next));
  next.member_id = "b";
  EXPECT_FALSE(is_refused(commit, next));

  JoinGroupRequest join;
  EXPECT_FALSE(is_refused(join, join));
  join.group_instance_id = "static";
  EXPECT_TRUE(is_refused(join, join));
  SyncGroupRequest sync;
  sync.member_id = join.member_id = "a";
  EXPECT_TRUE(is_refused(sync, join));

  ShareAcknowledgeRequest acknowledge;
  ShareFetchRequest fetch;
  acknowledge.member_id = fetch.member_id = "a";
  EXPECT_TRUE(is_refused(acknowledge, acknowledge));
  EXPECT_FALSE(is_refused(acknowledge, fetch)) << "franz-go sends them on different connections";
}

TEST_F(LateRequestsTest, A10AnAdminRequestIsRefusedOnlyAfterItsOwnRetry) {
  DeleteTopicsRequest first, retry;
  first.timeout_ms = INT32_MAX;
  EXPECT_TRUE(is_refused(first, retry));
  CreateTopicsRequest create, other;
  create.timeout_ms = INT32_MAX;
  EXPECT_TRUE(is_refused(create, other));
  other.validate_only = true;
  EXPECT_FALSE(is_refused(create, other));
  software_ = "librdkafka";
  EXPECT_FALSE(is_refused(first, retry));
}

TEST_F(LateRequestsTest, A10AChangeDuringTheSilenceOfAConnectionMayHaveBeenItsRetry) {
  LateRequests requests;
  const IncrementalAlterConfigsRequest request;
  changed_at_ = last_request_at_ = loop_.now();
  loop_.advance(Duration::seconds(30));
  EXPECT_TRUE(admit(requests, request, 1));
  changed_at_ = changed_at_ + Duration::seconds(2);
  EXPECT_FALSE(admit(requests, request, 1));
  EXPECT_TRUE(admit(requests, request, changed_at_.us));
  software_ = "librdkafka";
  EXPECT_TRUE(admit(requests, request, 1)) << "it would not retry";
}

}  // namespace
}  // namespace quokka::late_requests_test
