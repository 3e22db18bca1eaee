// Tests DescribeTopicPartitions and the request versions that Kafka 4 added to older APIs.
#include <gtest/gtest.h>

#include "broker/handlers/testing/broker_for_test.h"
#include "protocol/messages/alter_partition_reassignments.h"
#include "protocol/messages/api_versions.h"
#include "protocol/messages/consumer_group_describe.h"
#include "protocol/messages/consumer_group_heartbeat.h"
#include "protocol/messages/delete_topics.h"
#include "protocol/messages/describe_topic_partitions.h"
#include "protocol/messages/find_coordinator.h"
#include "protocol/messages/init_producer_id.h"
#include "protocol/messages/list_transactions.h"
#include "protocol/messages/offset_commit.h"
#include "protocol/messages/offset_fetch.h"
#include "protocol/messages/update_features.h"

namespace quokka::kafka4_requests_test {
namespace {

using Cursor = DescribeTopicPartitionsRequest::Cursor;
constexpr TopicId kUnknownId{7, 7};

std::string suffix_of(ErrorCode error) {
  return error == ErrorCode::NONE ? "" : ":" + std::string(name(error));
}

class Kafka4RequestsTest : public testing::Test {
 protected:
  void start(Properties properties = {}) {
    properties.insert({{"offsets.topic.replication.factor", "1"},
                       {"offsets.topic.num.partitions", "1"},
                       {"transaction.state.log.replication.factor", "1"},
                       {"transaction.state.log.min.isr", "1"},
                       {"transaction.state.log.num.partitions", "1"}});
    broker_ = std::make_unique<BrokerForTest>(cluster_, cluster_.start(1), std::move(properties));
    broker_->rules->start([](const Status&) {});
    cluster_.loop.run_ready();
    broker_->broker_epoch = cluster_.epoch(1).value;
  }

  template <class Coordinator>
  void lead(std::string_view topic, Coordinator& coordinator) {
    FindCoordinatorRequest find;
    find.key_type = topic == kTransactionStateTopic ? 1 : 0;
    broker_->ask<FindCoordinatorResponse>(handle_find_coordinator, find, 3);
    ReplicaTable::RoleChange change;
    change.partition = {std::string(topic), PartitionIndex(0)};
    change.role.leader = BrokerId(1);
    change.role.leader_epoch = LeaderEpoch(0);
    change.role.isr = change.role.replicas = {BrokerId(1)};
    ASSERT_EQ(broker_->replicas->become({change}), std::vector{ErrorCode::NONE});
    coordinator.lead(PartitionIndex(0), LeaderEpoch(0));
    cluster_.loop.run_ready();
  }

  // Returns a page as "a[01] b[0] next b-1".
  std::string page(const std::vector<DescribeTopicPartitionsRequest::TopicRequest>& topics,
                   int32_t limit, std::optional<Cursor> cursor = std::nullopt) {
    const auto answer = broker_->ask<DescribeTopicPartitionsResponse>(
        handle_describe_topic_partitions, DescribeTopicPartitionsRequest{topics, limit, cursor}, 0);
    std::string text;
    for (const auto& topic : answer->response.topics) {
      text += std::string(topic.name.value_or("null")) + suffix_of(topic.error_code) + "[";
      for (const auto& partition : topic.partitions) {
        text += std::to_string(partition.partition_index.value);
        EXPECT_TRUE(partition.eligible_leader_replicas && partition.last_known_elr);
      }
      text += "] ";
    }
    const auto& next = answer->response.next_cursor;
    return text + (next ? fmt::format("next {}-{}", next->topic_name, next->partition_index.value)
                        : "end");
  }

  ErrorCode commit(const TopicId& id, int64_t offset) {
    using Topic = OffsetCommitRequest::OffsetCommitRequestTopic;
    std::vector<Topic::OffsetCommitRequestPartition> partitions(1);
    partitions[0].committed_offset = Offset(offset);
    const std::vector<Topic> topics{{"", partitions, id}};
    OffsetCommitRequest request;
    request.group_id = "g";
    request.topics = topics;
    const auto answer = broker_->ask<OffsetCommitResponse>(handle_offset_commit, request, 10);
    EXPECT_EQ(answer->response.topics[0].topic_id, id);
    return answer->response.topics[0].partitions[0].error_code;
  }

  // Returns the offset of partition 0 and its error by topic id. An empty list asks for all topics.
  using Offsets = std::map<TopicId, std::string>;
  Offsets fetch(const std::vector<TopicId>& ids) {
    using Group = OffsetFetchRequest::OffsetFetchRequestGroup;
    const std::vector<PartitionIndex> indexes(1);
    std::vector<Group::OffsetFetchRequestTopics> topics;
    topics.reserve(ids.size());
    for (const TopicId& id : ids) topics.push_back({"", indexes, id});
    std::vector<Group> groups(1);
    groups[0].group_id = "g";
    groups[0].topics = ids.empty() ? std::nullopt : std::optional(Array(topics));
    OffsetFetchRequest request;
    request.groups = groups;
    const auto answer = broker_->ask<OffsetFetchResponse>(handle_offset_fetch, request, 10);
    Offsets offsets;
    for (const auto& topic : answer->response.groups[0].topics)
      offsets[topic.topic_id] = std::to_string(topic.partitions[0].committed_offset.value) +
                                suffix_of(topic.partitions[0].error_code);
    return offsets;
  }

  auto versions(std::optional<std::string_view> cluster_id, int32_t node) {
    return broker_->ask<ApiVersionsResponse>(
        handle_api_versions, ApiVersionsRequest{"test", "1", cluster_id, BrokerId(node)}, 5);
  }

  RunnerCluster cluster_;
  std::unique_ptr<BrokerForTest> broker_;
};

TEST_F(Kafka4RequestsTest, TopicsAreDescribedInPages) {
  start({{"max.request.partition.size.limit", "4"}});
  for (const char* topic : {"c", "a", "b"}) broker_->create_topic(topic, 3);
  EXPECT_EQ(page({}, 2000), "a[012] b[0] next b-1");
  EXPECT_EQ(page({}, 2, Cursor{"b", PartitionIndex(1)}), "b[12] next c-0");
  EXPECT_EQ(page({}, 3, Cursor{"bb", PartitionIndex(2)}), "c[012] end");
  EXPECT_EQ(page({}, -1), "a[0] next a-1");
  EXPECT_EQ(page({{"c"}, {"b!"}, {"c"}, {"absent"}}, 9),
            "absent:UNKNOWN_TOPIC_OR_PARTITION[] b!:INVALID_TOPIC_EXCEPTION[] c[012] end");
  EXPECT_EQ(page({{"a"}, {"b"}, {"c"}}, 9, Cursor{"b", PartitionIndex(7)}), "b[] c[012] end");
  EXPECT_EQ(page({{"c"}}, 9, Cursor{"b", PartitionIndex(0)}), "c:INVALID_REQUEST[] end");
  EXPECT_EQ(page({{"c"}}, 9, Cursor{"c", PartitionIndex(-1)}), "c:INVALID_REQUEST[] end");
}

TEST_F(Kafka4RequestsTest, NeitherAPageNorItsCursorRevealsAHiddenTopic) {
  start({{"authorizer.class.name", "kafka.security.authorizer.AclAuthorizer"}});
  for (const char* topic : {"a", "b", "c"}) cluster_.create_topic(topic, {{1}});
  for (const char* topic : {"a", "c"})
    broker_->authorizer->change(
        {{{ResourceType::topic, PatternKind::literal, topic},
          {{"User:ANONYMOUS", "*", Operation::describe, Permission::allow}}}});
  EXPECT_EQ(page({}, 1), "a[0] next c-0");
  EXPECT_EQ(page({{"b"}, {"c"}, {"d"}}, 9),
            "c[0] b:TOPIC_AUTHORIZATION_FAILED[] d:TOPIC_AUTHORIZATION_FAILED[] end");
}

TEST_F(Kafka4RequestsTest, OffsetsAreCommittedAndFetchedByTopicId) {
  start();
  const TopicId first = broker_->create_topic("t", 1), other = broker_->create_topic("u", 1);
  lead(kGroupMetadataTopic, *broker_->groups);
  EXPECT_EQ(commit(first, 5), ErrorCode::NONE);
  EXPECT_EQ(commit(kUnknownId, 6), ErrorCode::UNKNOWN_TOPIC_ID);
  EXPECT_EQ(commit(TopicId(), 6), ErrorCode::UNKNOWN_TOPIC_ID);
  EXPECT_EQ(fetch({first, other, kUnknownId}),
            (Offsets{{first, "5"}, {other, "-1"}, {kUnknownId, "-1:UNKNOWN_TOPIC_ID"}}));
  EXPECT_EQ(fetch({}), (Offsets{{first, "5"}}));

  const std::vector<std::string_view> names{"t"};
  DeleteTopicsRequest request;
  request.topic_names = names;
  request.timeout_ms = 10000;
  broker_->ask<DeleteTopicsResponse>(handle_delete_topics, request, 4);
  EXPECT_EQ(fetch({}), Offsets());
  const TopicId second = broker_->create_topic("t", 1);
  EXPECT_EQ(commit(first, 8), ErrorCode::UNKNOWN_TOPIC_ID);
  EXPECT_EQ(fetch({first, second}), (Offsets{{first, "-1:UNKNOWN_TOPIC_ID"}, {second, "-1"}}));
}

TEST_F(Kafka4RequestsTest, AClientThatExpectsAnotherBrokerMustBootstrapAgain) {
  start();
  EXPECT_EQ(versions(std::nullopt, -1)->response.error_code, ErrorCode::NONE);
  EXPECT_EQ(versions("cluster-id", 1)->response.error_code, ErrorCode::NONE);
  EXPECT_EQ(versions("cluster-id", 2)->response.error_code, ErrorCode::REBOOTSTRAP_REQUIRED);
  EXPECT_EQ(versions("other", 1)->response.error_code, ErrorCode::REBOOTSTRAP_REQUIRED);
  EXPECT_EQ(versions("cluster-id", -1)->response.error_code, ErrorCode::INVALID_REQUEST);
  EXPECT_EQ(versions(std::nullopt, 1)->response.error_code, ErrorCode::INVALID_REQUEST);
}

TEST_F(Kafka4RequestsTest, AMixedClusterListsFewerVersions) {
  start();
  const auto listed = [&](ApiKey key) {
    const auto answer = versions(std::nullopt, -1);
    for (const auto& api : answer->response.api_keys)
      if (api.api_key == static_cast<int16_t>(key)) return int{api.max_version};
    return -1;
  };
  for (const bool offered : {true, false}) {
    broker_->kafka4_offered = offered;
    EXPECT_EQ(listed(ApiKey::OFFSET_COMMIT), offered ? 10 : 9);
    EXPECT_EQ(listed(ApiKey::OFFSET_FETCH), offered ? 10 : 9);
    EXPECT_EQ(listed(ApiKey::DESCRIBE_TOPIC_PARTITIONS), offered ? 0 : -1);
    EXPECT_EQ(listed(ApiKey::SHARE_GROUP_HEARTBEAT), 1);
  }
}

TEST_F(Kafka4RequestsTest, TransactionsAreListedByPattern) {
  start();
  lead(kTransactionStateTopic, *broker_->transactions);
  for (const char* id : {"pay-1", "pay-12", "repay-1"}) {
    InitProducerIdRequest init;
    init.transactional_id = id;
    init.transaction_timeout_ms = 10000;
    broker_->ask<InitProducerIdResponse>(handle_init_producer_id, init, 4);
  }
  const auto list = [&](std::optional<std::string_view> pattern) {
    ListTransactionsRequest request;
    request.transactional_id_pattern = pattern;
    const auto answer =
        broker_->ask<ListTransactionsResponse>(handle_list_transactions, request, 2);
    return std::to_string(answer->response.transaction_states.size()) +
           suffix_of(answer->response.error_code);
  };
  EXPECT_EQ(list(std::nullopt), "3");
  EXPECT_EQ(list(""), "3");
  EXPECT_EQ(list("pay-\\d"), "1");
  EXPECT_EQ(list("pay-("), "0:INVALID_REGULAR_EXPRESSION");
}

TEST_F(Kafka4RequestsTest, AReassignmentCanBeForbiddenToChangeTheReplicationFactor) {
  start();
  for (const int32_t id : {2, 3}) cluster_.start(id);
  cluster_.create_topic("t", {{1, 2}});
  const auto move_to = [&](const std::vector<BrokerId>& target, bool allows_change) {
    using Topic = AlterPartitionReassignmentsRequest::ReassignableTopic;
    std::vector<Topic::ReassignablePartition> partitions(1);
    if (!target.empty()) partitions[0].replicas = Array(target);
    const std::vector<Topic> topics{{"t", partitions}};
    AlterPartitionReassignmentsRequest request;
    request.topics = topics;
    request.allow_replication_factor_change = allows_change;
    const auto answer = broker_->ask<AlterPartitionReassignmentsResponse>(
        handle_alter_partition_reassignments, request, 1);
    EXPECT_EQ(answer->response.allow_replication_factor_change, allows_change);
    return answer->response.responses[0].partitions[0].error_code;
  };
  const BrokerId one(1), two(2), three(3);
  EXPECT_EQ(move_to({one, two, three}, false), ErrorCode::INVALID_REPLICATION_FACTOR);
  EXPECT_EQ(move_to({one, three}, false), ErrorCode::NONE);
  // The partition has three replicas while it moves, but its replication factor is still two.
  EXPECT_EQ(move_to({one, two, three}, false), ErrorCode::INVALID_REPLICATION_FACTOR);
  EXPECT_EQ(move_to({}, false), ErrorCode::NONE);
  EXPECT_EQ(move_to({one, two, three}, true), ErrorCode::NONE);
}

TEST_F(Kafka4RequestsTest, AFeatureUpdateFailsAsAWhole) {
  start();
  const std::vector<UpdateFeaturesRequest::FeatureUpdateKey> updates{{"share.version", 1}};
  UpdateFeaturesRequest request;
  request.feature_updates = updates;
  const auto answer = broker_->ask<UpdateFeaturesResponse>(handle_update_features, request, 2);
  EXPECT_EQ(answer->response.error_code, ErrorCode::INVALID_UPDATE_VERSION);
  EXPECT_NE(answer->response.error_message.value_or("").find("'share.version'"), std::string::npos);
}

TEST_F(Kafka4RequestsTest, AMemberIsDescribedWithItsProtocol) {
  start();
  lead(kGroupMetadataTopic, *broker_->groups);
  const std::vector<std::string_view> names{"g"};
  ConsumerGroupHeartbeatRequest join;
  join.group_id = "g";
  join.member_id = "m";
  join.rebalance_timeout_ms = 1000;
  join.subscribed_topic_names = Array(names);
  join.topic_partitions.emplace();
  broker_->ask<ConsumerGroupHeartbeatResponse>(handle_consumer_group_heartbeat, join, 1);
  const auto answer = broker_->ask<ConsumerGroupDescribeResponse>(
      handle_consumer_group_describe, ConsumerGroupDescribeRequest{names, false}, 1);
  ASSERT_EQ(answer->response.groups[0].members.size(), 1U);
  EXPECT_EQ(answer->response.groups[0].members[0].member_type, 1);
}

}  // namespace
}  // namespace quokka::kafka4_requests_test
