// The share coordinator's APIs and its topic, over a real partition in memory.
#include <gtest/gtest.h>

#include "broker/handlers/testing/broker_for_test.h"
#include "protocol/messages/find_coordinator.h"
#include "protocol/messages/initialize_share_group_state.h"
#include "protocol/messages/read_share_group_state.h"

namespace quokka {
namespace share_state_handlers_test {
namespace {

class ShareStateHandlersTest : public ::testing::Test {
 protected:
  ErrorCode find(std::string_view key = "g:AAAAAAAAAAAAAAAAAAAAAg:7", int16_t version = 6) {
    FindCoordinatorRequest request;
    request.key_type = 2;
    request.coordinator_keys = {&key, 1};
    return broker_.ask<FindCoordinatorResponse>(handle_find_coordinator, request, version)
        ->response.coordinators[0]
        .error_code;
  }
  bool has_topic() { return broker_.node.view.get()->topic(kShareGroupStateTopic) != nullptr; }
  static Properties properties() {
    return {{"share.coordinator.state.topic.replication.factor", "1"},
            {"share.coordinator.state.topic.min.isr", "1"},
            {"share.coordinator.state.topic.num.partitions", "1"}};
  }

  RunnerCluster cluster_;
  BrokerForTest broker_{cluster_, cluster_.start(1), properties()};
};

TEST_F(ShareStateHandlersTest, TheTopicIsCreatedOnlyWhileShareGroupsAreOffered) {
  broker_.kafka4_offered = false;
  EXPECT_EQ(find(), ErrorCode::COORDINATOR_NOT_AVAILABLE);
  broker_.create_topic(kShareGroupStateTopic, 1);
  broker_.kafka4_offered = true;
  EXPECT_EQ(find("g"), ErrorCode::INVALID_REQUEST);
  EXPECT_EQ(find("g:AAAAAAAAAAAAAAAAAAAAAg:7", 5), ErrorCode::INVALID_REQUEST);
  EXPECT_FALSE(has_topic());
  EXPECT_EQ(find(), ErrorCode::COORDINATOR_NOT_AVAILABLE);
  ClusterUpdate reachable;
  reachable.brokers = {{BrokerId(1), {{"PLAINTEXT", "host1", 9092, 0}}, std::nullopt}};
  broker_.node.view.apply(reachable);
  broker_.shares->on_view();
  cluster_.loop.run_ready();
  EXPECT_EQ(find(), ErrorCode::NONE);
  const std::string path = "/config/topics/__share_group_state";
  EXPECT_NE(cluster_.zookeeper.data(path)->find(R"("retention.ms":"-1")"), std::string::npos);
}

TEST_F(ShareStateHandlersTest, EachPartitionOfARequestHasItsOwnResult) {
  find();
  ReplicaTable::RoleChange change;
  change.partition = {std::string(kShareGroupStateTopic), PartitionIndex(0)};
  change.role = {ControllerEpoch(1), BrokerId(1),   LeaderEpoch(0), PartitionEpoch(0),
                 {BrokerId(1)},      {BrokerId(1)}, false,          true};
  ASSERT_EQ(broker_.replicas->become({change}).at(0), ErrorCode::NONE);
  broker_.shares->lead(PartitionIndex(0), LeaderEpoch(0));
  cluster_.loop.run_ready();
  using Initialized = InitializeShareGroupStateRequest::InitializeStateData;
  Initialized::PartitionData fresh{PartitionIndex(0), 4, Offset(9)};
  Initialized initialized{Uuid{0, 2}, {&fresh, 1}};
  broker_.ask<InitializeShareGroupStateResponse>(
      handle_initialize_share_group_state, InitializeShareGroupStateRequest{"g", {&initialized, 1}},
      0);

  std::vector<ReadShareGroupStateRequest::ReadStateData::PartitionData> partitions;
  for (const int32_t index : {1, 0, 0, -1})
    partitions.push_back({PartitionIndex(index), LeaderEpoch(0)});
  ReadShareGroupStateRequest::ReadStateData topic{Uuid{0, 2}, partitions};
  const auto read = broker_.ask<ReadShareGroupStateResponse>(
      handle_read_share_group_state, ReadShareGroupStateRequest{"g", {&topic, 1}}, 0);
  const auto& results = read->response.results[0].partitions;
  ASSERT_EQ(results.size(), 4u);
  EXPECT_EQ(results[0].error_code, ErrorCode::GROUP_ID_NOT_FOUND);
  EXPECT_EQ(results[1].state_epoch, 4);
  EXPECT_EQ(results[1].start_offset, Offset(9));
  EXPECT_EQ(results[2].error_code, ErrorCode::INVALID_REQUEST);
  EXPECT_EQ(results[3].error_code, ErrorCode::INVALID_REQUEST);
}

}  // namespace
}  // namespace share_state_handlers_test
}  // namespace quokka
