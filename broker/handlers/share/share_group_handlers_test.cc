// Tests the handlers of share groups, and how the other group APIs treat such a group.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/handlers/testing/broker_for_test.h"
#include "broker/queues/state/testing/memory_share_state_store.h"
#include "protocol/base/testing/log_capture.h"
#include "protocol/messages/every_message.h"

namespace quokka::share_group_handlers_test {
namespace {

using testing::HasSubstr;

class ShareGroupHandlersTest : public testing::Test {
 protected:
  void SetUp() override {
    broker_.services->provide(store_);
    topic_ = broker_.create_topic("t", 2);
    broker_.ask<FindCoordinatorResponse>(handle_find_coordinator, FindCoordinatorRequest(), 3);
    ReplicaTable::RoleChange change;
    change.partition = {std::string(kGroupMetadataTopic), PartitionIndex(0)};
    change.role = {ControllerEpoch(1), BrokerId(1),   LeaderEpoch(0), PartitionEpoch(0),
                   {BrokerId(1)},      {BrokerId(1)}, false,          true};
    ASSERT_EQ(broker_.replicas->become({change}).at(0), ErrorCode::NONE);
    broker_.groups->lead(PartitionIndex(0), LeaderEpoch(0));
    cluster_.loop.run_ready();
  }

  auto heartbeat(std::string_view group, int32_t epoch) {
    const std::vector<std::string_view> topics{"t"};
    const ShareGroupHeartbeatRequest request{group, "m", epoch, std::nullopt, Array(topics)};
    return broker_.ask<ShareGroupHeartbeatResponse>(handle_share_group_heartbeat, request, 1);
  }
  ErrorCode commit(std::string_view group) {
    using Topic = OffsetCommitRequest::OffsetCommitRequestTopic;
    const std::vector<Topic::OffsetCommitRequestPartition> partitions(1);
    std::vector<Topic> topics(1);
    topics[0].name = "t";
    topics[0].partitions = partitions;
    OffsetCommitRequest request;
    request.group_id = group;
    request.topics = topics;
    const auto made = broker_.ask<OffsetCommitResponse>(handle_offset_commit, request, 8);
    return made->response.topics[0].partitions[0].error_code;
  }
  // Sets partition 0 and the unknown partition 9 of topic t.
  auto alter(std::string_view group, int64_t offset) {
    using Topic = AlterShareGroupOffsetsRequest::AlterShareGroupOffsetsRequestTopic;
    const std::vector<Topic::AlterShareGroupOffsetsRequestPartition> partitions{
        {PartitionIndex(0), Offset(offset)}, {PartitionIndex(9), Offset(offset)}};
    const std::vector<Topic> topics{{"t", partitions}, {"missing", partitions}};
    return broker_.ask<AlterShareGroupOffsetsResponse>(
        handle_alter_share_group_offsets, AlterShareGroupOffsetsRequest{group, topics}, 0);
  }
  auto all_offsets(std::string_view group) {
    const std::vector<DescribeShareGroupOffsetsRequest::DescribeShareGroupOffsetsRequestGroup>
        groups{{group, std::nullopt}};
    return broker_.ask<DescribeShareGroupOffsetsResponse>(
        handle_describe_share_group_offsets, DescribeShareGroupOffsetsRequest{groups}, 1);
  }
  auto delete_group(std::string_view group) {
    const std::vector<std::string_view> names{group};
    return broker_.ask<DeleteGroupsResponse>(handle_delete_groups, DeleteGroupsRequest{names}, 3);
  }

  LogCapture log_{LogLevel::info};
  RunnerCluster cluster_;
  MemoryShareStateStore store_{cluster_.loop};
  BrokerForTest broker_{
      cluster_,
      cluster_.start(1),
      {{"offsets.topic.replication.factor", "1"}, {"offsets.topic.num.partitions", "1"}}};
  TopicId topic_;
};

TEST_F(ShareGroupHandlersTest, AGroupIsJoinedDescribedListedAndDeleted) {
  const auto second = heartbeat("g", heartbeat("g", 0)->response.member_epoch);
  ASSERT_EQ(second->response.assignment.value().topic_partitions.size(), 1U);
  EXPECT_EQ(second->response.assignment->topic_partitions[0].topic_id, topic_);

  const std::string longest(kTextBytesMax, 'x');
  const std::vector<std::string_view> ids{"g", longest};
  const auto described = broker_.ask<ShareGroupDescribeResponse>(
      handle_share_group_describe, ShareGroupDescribeRequest{ids, false}, 1);
  const auto& group = described->response.groups[0];
  EXPECT_EQ(group.group_state, "Stable");
  EXPECT_EQ(group.members[0].assignment.topic_partitions[0].topic_name, "t");
  EXPECT_EQ(described->response.groups[1].error_code, ErrorCode::GROUP_ID_NOT_FOUND);

  commit("classic");
  const std::vector<std::string_view> types{"Share"};
  ListGroupsRequest list;
  list.types_filter = types;
  const auto listed = broker_.ask<ListGroupsResponse>(handle_list_groups, list, 5);
  ASSERT_EQ(listed->response.groups.size(), 1U);
  EXPECT_EQ(listed->response.groups[0].protocol_type, "share");

  EXPECT_EQ(delete_group("g")->response.results[0].error_message, "The group is not empty.");
  EXPECT_EQ(heartbeat("g", -1)->response.member_epoch, -1);
  store_.failure = ErrorCode::REQUEST_TIMED_OUT;
  EXPECT_EQ(delete_group("g")->response.results[0].error_code,
            ErrorCode::COORDINATOR_NOT_AVAILABLE);
  store_.failure = ErrorCode::NONE;
  EXPECT_EQ(delete_group("g")->response.results[0].error_code, ErrorCode::NONE);
  EXPECT_TRUE(store_.states.empty());
  EXPECT_EQ(commit("g"), ErrorCode::NONE);
}

TEST_F(ShareGroupHandlersTest, AGroupIdHasOneType) {
  ASSERT_EQ(commit("classic"), ErrorCode::NONE);
  EXPECT_EQ(heartbeat("classic", 0)->response.error_message, "Group classic is not a share group.");
  EXPECT_EQ(alter("classic", 1)->response.error_code, ErrorCode::GROUP_ID_NOT_FOUND);

  heartbeat("g", 0);
  EXPECT_EQ(commit("g"), ErrorCode::GROUP_ID_NOT_FOUND);
  JoinGroupRequest join;
  join.group_id = "g";
  EXPECT_EQ(broker_.ask<JoinGroupResponse>(handle_join_group, join, 5)->response.error_code,
            ErrorCode::INCONSISTENT_GROUP_PROTOCOL);
  ConsumerGroupHeartbeatRequest beat;
  beat.group_id = "g";
  EXPECT_EQ(broker_.ask<ConsumerGroupHeartbeatResponse>(handle_consumer_group_heartbeat, beat, 0)
                ->response.error_message,
            "Group g is not a consumer group.");

  const std::vector<std::string_view> ids{"g", "none", "classic"};
  DescribeGroupsRequest describe;
  describe.groups = ids;
  const auto old = broker_.ask<DescribeGroupsResponse>(handle_describe_groups, describe, 5);
  EXPECT_EQ(old->response.groups[0].error_code, ErrorCode::NONE);
  const auto described = broker_.ask<DescribeGroupsResponse>(handle_describe_groups, describe, 6);
  EXPECT_EQ(described->response.groups[0].error_message, "Group g is not a classic group.");
  EXPECT_EQ(described->response.groups[1].error_code, ErrorCode::GROUP_ID_NOT_FOUND);
  EXPECT_EQ(described->response.groups[2].error_code, ErrorCode::NONE);
}

TEST_F(ShareGroupHandlersTest, NoGroupBeginsWhileTheGateIsClosed) {
  broker_.kafka4_offered = false;
  const auto rejected = heartbeat("g", 0);
  EXPECT_EQ(rejected->response.error_code, ErrorCode::INVALID_REQUEST);
  EXPECT_THAT(std::string(rejected->response.error_message.value()), HasSubstr("share groups"));
  EXPECT_EQ(alter("g", 1)->response.error_code, ErrorCode::INVALID_REQUEST);
  EXPECT_EQ(commit("g"), ErrorCode::NONE);
}

TEST_F(ShareGroupHandlersTest, OffsetsAreAlteredDescribedAndDeleted) {
  const auto altered = alter("g", 10);
  const auto& topics = altered->response.responses;
  EXPECT_EQ(topics[0].partitions[0].error_code, ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
  EXPECT_EQ(topics[1].partitions[0].error_code, ErrorCode::NONE);
  EXPECT_EQ(topics[1].partitions[1].error_code, ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
  EXPECT_TRUE(log_.contains(R"(share group "g" set for 1 partitions of topic "t")"));

  const auto partition = [this] {
    return all_offsets("g")->response.groups[0].topics[0].partitions[0];
  };
  EXPECT_EQ(partition().start_offset, Offset(10));
  EXPECT_EQ(partition().lag, -1);
  store_.states.begin()->second.delivery_complete_count = 3;
  broker_.end_offsets[{"t", PartitionIndex(0)}] = Offset(50);
  EXPECT_EQ(partition().lag, 37);

  const std::vector<DeleteShareGroupOffsetsRequest::DeleteShareGroupOffsetsRequestTopic> named{
      {"t"}, {"t"}};
  for (const ErrorCode expected : {ErrorCode::NONE, ErrorCode::UNKNOWN_TOPIC_OR_PARTITION}) {
    const auto deleted = broker_.ask<DeleteShareGroupOffsetsResponse>(
        handle_delete_share_group_offsets, DeleteShareGroupOffsetsRequest{"g", named}, 0);
    ASSERT_EQ(deleted->response.responses.size(), 1U);
    EXPECT_EQ(deleted->response.responses[0].error_code, expected);
  }
  EXPECT_TRUE(log_.contains(R"(Offsets of share group "g" deleted for topic "t")"));
  EXPECT_TRUE(store_.states.empty());
  EXPECT_TRUE(all_offsets("g")->response.groups[0].topics.empty());
}

TEST_F(ShareGroupHandlersTest, ADeletedTopicLosesItsState) {
  alter("g", 10);
  broker_.groups->on_topics_replaced();
  const std::vector<std::string_view> names{"t"};
  DeleteTopicsRequest request;
  request.topic_names = names;
  request.timeout_ms = 10000;
  broker_.ask<DeleteTopicsResponse>(handle_delete_topics, request, 5);
  ASSERT_EQ(store_.states.size(), 1U);
  broker_.create_topic("t", 1);
  broker_.groups->on_topics_replaced();
  cluster_.loop.run_ready();
  EXPECT_TRUE(store_.states.empty());
}

TEST_F(ShareGroupHandlersTest, AHoldKeepsAndReportsTheStateOfADeletedTopic) {
  alter("g", 10);
  broker_.directories->deletion_hold().set(DeletionHold::State::unconfirmed);
  const std::vector<std::string_view> names{"t"};
  DeleteTopicsRequest request;
  request.topic_names = names;
  request.timeout_ms = 10000;
  broker_.ask<DeleteTopicsResponse>(handle_delete_topics, request, 5);
  broker_.groups->on_topics_replaced();
  GroupShard::HeldDeletions held;
  broker_.groups->held_deletions([&](GroupShard::HeldDeletions all) { held = std::move(all); });
  cluster_.loop.advance(Duration::seconds(6));
  EXPECT_EQ(store_.states.size(), 1U);
  EXPECT_TRUE(held["g"].ends_with(": t"));
  broker_.directories->deletion_hold().set(DeletionHold::State::released);
  cluster_.loop.advance(Duration::seconds(6));
  EXPECT_TRUE(store_.states.empty());
}

}  // namespace
}  // namespace quokka::share_group_handlers_test
