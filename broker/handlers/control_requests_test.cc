// What a broker makes of the controller's requests: which it refuses, and what it remembers of those that fail.
#include <gtest/gtest.h>

#include "broker/handlers/dispatch.h"
#include "broker/handlers/testing/broker_for_test.h"
#include "coord/view/digest.h"
#include "coord/znodes/paths.h"
#include "protocol/messages/delete_records.h"
#include "protocol/messages/leader_and_isr.h"
#include "protocol/messages/offset_commit.h"
#include "protocol/messages/stop_replica.h"
#include "protocol/messages/update_metadata.h"
#include "protocol/records/batch_builder.h"

namespace quokka {
namespace {

class ControlRequestsTest : public testing::Test {
 protected:
  void SetUp() override {
    RunnerCluster::Node& node = cluster_.start(1);
    broker_ = std::make_unique<BrokerForTest>(cluster_, node, Properties{});
    broker_->broker_epoch = 50;
    cluster_.zookeeper.put(std::string(znodes::kControllerEpoch), "5");
  }

  struct Errors {
    ErrorCode whole;
    ErrorCode partition;
  };
  // leader_ is to lead partition 0 of topic_.
  Errors lead(int32_t controller_epoch, int64_t broker_epoch, int32_t leader_epoch) {
    using State = LeaderAndIsrRequest::LeaderAndIsrPartitionState;
    LeaderAndIsrRequest request;
    request.controller_epoch = ControllerEpoch(controller_epoch);
    request.broker_epoch = BrokerEpoch(broker_epoch);
    const std::vector<BrokerId> self = {BrokerId(1)};
    State state;
    state.partition_index = PartitionIndex(0);
    state.leader = leader_;
    state.leader_epoch = LeaderEpoch(leader_epoch);
    state.isr = self;
    state.replicas = self;
    std::vector<State> states = {state};
    std::vector<LeaderAndIsrRequest::LeaderAndIsrTopicState> topics(1);
    topics[0].topic_name = topic_;
    topics[0].topic_id = TopicId{1, 1};
    topics[0].partition_states = states;
    request.topic_states = topics;
    const auto answer = broker_->ask<LeaderAndIsrResponse>(handle_leader_and_isr, request, 7);
    const auto& told = (*answer)->topics;
    return {(*answer)->error_code, told.empty() ? ErrorCode::NONE : told[0].partition_errors[0].error_code};
  }
  Errors stop(int32_t controller_epoch, int64_t broker_epoch, int32_t leader_epoch) {
    StopReplicaRequest request;
    request.controller_epoch = ControllerEpoch(controller_epoch);
    request.broker_epoch = BrokerEpoch(broker_epoch);
    std::vector<StopReplicaRequest::StopReplicaTopicState::StopReplicaPartitionState> partitions = {
        {PartitionIndex(0), LeaderEpoch(leader_epoch), true}};
    std::vector<StopReplicaRequest::StopReplicaTopicState> topics(1);
    topics[0].topic_name = "t";
    topics[0].partition_states = partitions;
    request.topic_states = topics;
    const auto answer = broker_->ask<StopReplicaResponse>(handle_stop_replica, request, 4);
    const auto& told = (*answer)->partition_errors;
    return {(*answer)->error_code, told.empty() ? ErrorCode::NONE : told[0].error_code};
  }
  ErrorCode update(int32_t controller_epoch, int64_t broker_epoch) {
    UpdateMetadataRequest request;
    request.controller_id = BrokerId(controller_epoch);
    request.controller_epoch = ControllerEpoch(controller_epoch);
    request.broker_epoch = BrokerEpoch(broker_epoch);
    return (*broker_->ask<UpdateMetadataResponse>(handle_update_metadata, request, 8))->error_code;
  }
  bool has_replica() const { return broker_->replicas->find("t", PartitionIndex(0)) != nullptr; }

  std::string topic_ = "t";
  BrokerId leader_{1};
  RunnerCluster cluster_;
  std::unique_ptr<BrokerForTest> broker_;
};

TEST_F(ControlRequestsTest, H31RequestsOfAnEarlierControllerAreRefused) {
  EXPECT_EQ(lead(5, 50, 3).partition, ErrorCode::NONE);
  EXPECT_EQ(lead(4, 50, 9).whole, ErrorCode::STALE_CONTROLLER_EPOCH);
  EXPECT_EQ(stop(4, 50, 9).whole, ErrorCode::STALE_CONTROLLER_EPOCH);
  EXPECT_EQ(update(4, 50), ErrorCode::STALE_CONTROLLER_EPOCH);
  EXPECT_TRUE(has_replica());
  EXPECT_EQ(broker_->replicas->find("t", PartitionIndex(0))->leader_epoch(), LeaderEpoch(3));
  EXPECT_EQ(broker_->node.view.get()->controller(), BrokerId(1)) << "what the earlier one says of the cluster is not believed";
  // Of the right controller, but late: an epoch of the partition that is not newer.
  EXPECT_EQ(lead(5, 50, 3).partition, ErrorCode::STALE_CONTROLLER_EPOCH);
  EXPECT_EQ(lead(5, 50, 2).partition, ErrorCode::STALE_CONTROLLER_EPOCH);
  EXPECT_EQ(stop(5, 50, 2).partition, ErrorCode::FENCED_LEADER_EPOCH);
  EXPECT_TRUE(has_replica());
  EXPECT_EQ(stop(5, 50, 3).partition, ErrorCode::NONE);
  EXPECT_FALSE(has_replica());
}

TEST_F(ControlRequestsTest, ANewControllerWaitsUntilTheBrokerHasCheckedZookeeper) {
  ASSERT_EQ(lead(5, 50, 3).partition, ErrorCode::NONE);
  broker_->restore_guard.obeys = false;
  EXPECT_EQ(lead(5, 50, 4).partition, ErrorCode::NONE) << "a failover by the known controller goes on";
  const auto is_closed = [&](int32_t controller, int32_t epoch, int64_t term) {
    LeaderAndIsrRequest request;
    request.controller_id = BrokerId(controller);
    request.controller_epoch = ControllerEpoch(epoch);
    request.term = term;
    CallUnderTest call(cluster_.loop, request, 7);
    handle_leader_and_isr(*broker_->services, call.take());
    cluster_.loop.run_ready();
    return call.outcome().closed.has_value();
  };
  EXPECT_TRUE(is_closed(2, 5, 0));
  EXPECT_TRUE(is_closed(0, 6, 0));
  EXPECT_TRUE(is_closed(0, 5, 77));
  broker_->restore_guard.obeys = true;
  EXPECT_FALSE(is_closed(0, 5, 77));
  EXPECT_FALSE(is_closed(0, 5, 0));
  broker_->services->get<LogDirectories>().deletion_hold().set(DeletionHold::State::unconfirmed);
  EXPECT_TRUE(is_closed(0, 5, 0)) << "Kafka assigns no roles during a restore";
  EXPECT_FALSE(is_closed(0, 5, 77));
}

TEST_F(ControlRequestsTest, ALeaderCommitsOnlyWhenTheControllersStampIsStored) {
  const std::vector<BrokerId> self = {leader_};
  std::vector<LeaderAndIsrRequest::LeaderAndIsrPartitionState> states(1);
  states[0].partition_index = PartitionIndex(0);
  states[0].leader = leader_;
  states[0].isr = states[0].replicas = self;
  const std::vector<LeaderAndIsrRequest::LeaderAndIsrTopicState> topics{{"t", TopicId{1, 1}, states}};
  LeaderAndIsrRequest request;
  request.controller_epoch = ControllerEpoch(5);
  request.topic_states = topics;
  request.term = request.term_count = 1;
  CallUnderTest call(cluster_.loop, request, 7);
  handle_leader_and_isr(*broker_->services, call.take());
  cluster_.loop.run_ready();
  EXPECT_FALSE(call.outcome().body);
  cluster_.loop.advance(Duration::seconds(1));
  ASSERT_TRUE(call.outcome().body) << "a slow disk does not block the controller";
  const PartitionPtr partition = broker_->replicas->find("t", PartitionIndex(0));
  BatchBuilder batch(BatchFields{});
  batch.add(1, bytes_of("key"), bytes_of("value"));
  ASSERT_TRUE(append_one(*partition, {BatchToAppend(batch.build(), 1), partition->leader_epoch()}).ok());
  partition->control().on_tick();
  EXPECT_EQ(partition->state().high_watermark, Offset(0));
  broker_->restore_guard.writes.at(0)();
  EXPECT_GT(partition->state().high_watermark, Offset(0));
}

TEST_F(ControlRequestsTest, A10ARequestOnAConnectionThatWasIdleWhileARoleMovedMayBeLate) {
  Dispatch dispatch(*broker_->services);
  const auto is_dropped = [&](const auto& request, int32_t controller_epoch, int32_t leader_epoch) {
    const MonoTime connected_at = cluster_.loop.now();
    cluster_.loop.advance(Duration::seconds(2));
    std::vector<UpdateMetadataRequest::UpdateMetadataPartitionState> partitions(1);
    partitions[0].partition_index = PartitionIndex(0);
    partitions[0].leader_epoch = LeaderEpoch(leader_epoch);
    const std::vector<UpdateMetadataRequest::UpdateMetadataTopicState> topics{{"t", {}, partitions}};
    UpdateMetadataRequest metadata;
    metadata.controller_epoch = ControllerEpoch(controller_epoch);
    metadata.broker_epoch = BrokerEpoch(50);
    metadata.topic_states = topics;
    EXPECT_EQ((*broker_->ask<UpdateMetadataResponse>(handle_update_metadata, metadata, 8))->error_code, ErrorCode::NONE);
    CallUnderTest call(cluster_.loop, request, 2);
    CallPtr taken = call.take();
    taken->peer().connected_at = connected_at;
    taken->peer().software_name = "apache-kafka-java";
    dispatch.on_call(std::move(taken));
    call.outcome().has_peer_closed = true;
    cluster_.loop.advance(Duration::seconds(1));
    return call.outcome().closed.has_value();
  };
  EXPECT_TRUE(is_dropped(DeleteRecordsRequest(), 5, 0));
  EXPECT_FALSE(is_dropped(DeleteRecordsRequest(), 5, 0));
  EXPECT_TRUE(is_dropped(DeleteRecordsRequest(), 5, 1));
  OffsetCommitRequest commit;
  EXPECT_TRUE(is_dropped(commit, 5, 2));
  commit.member_id = "member";
  EXPECT_FALSE(is_dropped(commit, 5, 3)) << "a member's commits do not wait";
}

TEST_F(ControlRequestsTest, OnlyAControllerThatAsksLearnsTheNewestEpoch) {
  ASSERT_EQ(lead(5, 50, 3).partition, ErrorCode::NONE);
  std::vector<UpdateMetadataRequest::UpdateMetadataBroker> brokers(1);
  UpdateMetadataRequest request;
  request.controller_epoch = ControllerEpoch(4);
  request.live_brokers = brokers;
  const auto of_kafka = broker_->ask<UpdateMetadataResponse>(handle_update_metadata, request, 8);
  EXPECT_EQ((*of_kafka)->error_code, ErrorCode::STALE_CONTROLLER_EPOCH);
  EXPECT_EQ(of_kafka->bytes.size(), 3u) << "an error code and no tagged field";
  brokers[0].registration = BrokerEpoch(50);
  EXPECT_EQ((*broker_->ask<UpdateMetadataResponse>(handle_update_metadata, request, 8))->newest_controller_epoch, ControllerEpoch(5));
}

TEST_F(ControlRequestsTest, AnUpdateMayKeepTheBrokersAndReturnsTheDigestsOfTheView) {
  std::vector<UpdateMetadataRequest::UpdateMetadataBroker> brokers(1);
  UpdateMetadataRequest request;
  request.controller_epoch = ControllerEpoch(5);
  request.live_brokers = brokers;
  EXPECT_EQ(broker_->ask<UpdateMetadataResponse>(handle_update_metadata, request, 8)->bytes.size(), 3u) << "Kafka gets no tagged field";
  request.live_brokers = {};
  const std::vector<UpdateMetadataRequest::UpdateMetadataPartitionState> states(1);
  const std::vector<UpdateMetadataRequest::UpdateMetadataTopicState> topics{{"missed", TopicId{2, 2}, states}};
  request.topic_states = topics;
  request.keeps_brokers = request.asks_for_partitions_digest = true;
  const auto answer = broker_->ask<UpdateMetadataResponse>(handle_update_metadata, request, 8);
  const ClusterViewPtr view = broker_->node.view.get();
  EXPECT_TRUE(view->is_live(brokers[0].id));
  EXPECT_EQ(view->topic("missed"), nullptr) << "its other partitions were omitted";
  EXPECT_EQ((*answer)->brokers_digest, brokers_digest(view->brokers()));
  EXPECT_EQ((*answer)->partitions_digest, partitions_digest(*view));
}

TEST_F(ControlRequestsTest, H31AnEarlierControllerIsRefusedWhileZookeeperCannotTell) {
  EXPECT_EQ(lead(5, 50, 3).partition, ErrorCode::NONE);
  cluster_.zookeeper.erase(std::string(znodes::kControllerEpoch));
  EXPECT_EQ(lead(4, 50, 9).whole, ErrorCode::STALE_CONTROLLER_EPOCH);
}

TEST_F(ControlRequestsTest, H31AnEpochThatIsNewHereMayBeOneOfBeforeInZookeeper) {
  cluster_.zookeeper.put(std::string(znodes::kControllerEpoch), "7");
  EXPECT_EQ(lead(6, 50, 3).whole, ErrorCode::STALE_CONTROLLER_EPOCH);
  EXPECT_EQ(lead(7, 50, 3).partition, ErrorCode::NONE);
}

TEST_F(ControlRequestsTest, B33AnEpochThatNoControllerHasMakesTheBrokerDeafToNone) {
  EXPECT_EQ(stop(INT32_MAX, 50, 9).whole, ErrorCode::NONE);
  EXPECT_EQ(lead(5, 50, 3).partition, ErrorCode::NONE);
}

TEST_F(ControlRequestsTest, H32RequestsForAnEarlierLifeOfTheBrokerAreRefused) {
  EXPECT_EQ(lead(5, 49, 3).whole, ErrorCode::STALE_BROKER_EPOCH);
  EXPECT_FALSE(has_replica());
  EXPECT_EQ(update(5, 49), ErrorCode::STALE_BROKER_EPOCH);
  EXPECT_EQ(lead(5, 51, 3).partition, ErrorCode::NONE) << "the controller may hear of a registration before the broker does";
  EXPECT_EQ(stop(5, 49, 3).whole, ErrorCode::STALE_BROKER_EPOCH);
  EXPECT_TRUE(has_replica());
  EXPECT_EQ(update(5, -1), ErrorCode::NONE) << "old controllers give none";
}

TEST_F(ControlRequestsTest, ARemovalDoesNotWaitForADirectoryWithoutItsLog) {
  broker_->directories->directories().front()->activity().condition = DiskCondition::slow;
  EXPECT_EQ(stop(5, 50, 3).partition, ErrorCode::NONE);
}

TEST_F(ControlRequestsTest, TheWaitForASlowDirectoryIsNoEvidenceOfAHang) {
  DiskActivity& activity = broker_->directories->directories().front()->activity();
  activity.condition = DiskCondition::slow;
  bool has_run = false;
  broker_->control_requests->after_slow_disks(broker_->directories->directories(), [&] { has_run = true; });
  for (int i = 0; i < 3; ++i) {
    cluster_.loop.advance(Duration::millis(100));
    EXPECT_EQ(activity.compound.sample(), 0);
  }
  EXPECT_FALSE(has_run);
  activity.condition = DiskCondition::responsive;
  cluster_.loop.advance(Duration::millis(100));
  EXPECT_TRUE(has_run);
}

TEST_F(ControlRequestsTest, OnlyACoordinatorThatStepsDownDuringAWriteCountsAsBlocked) {
  topic_ = kGroupMetadataTopic;
  const MonoTime never = broker_->control_requests->coordinator_blocked_at();
  const auto counts_as_blocked = [&](int32_t leader_epoch) {
    const PartitionLogPtr log = broker_->replicas->find(topic_, PartitionIndex(0))->log();
    const MutexLock lock(*log->mutex);
    EXPECT_EQ(log->mutex->while_blocking([&] { return lead(5, 50, leader_epoch).partition; }), ErrorCode::NONE);
    return broker_->control_requests->coordinator_blocked_at() != never;
  };
  leader_ = BrokerId(2);
  ASSERT_EQ(lead(5, 50, 1).partition, ErrorCode::NONE);
  EXPECT_FALSE(counts_as_blocked(2)) << "it was a follower";
  leader_ = BrokerId(1);
  ASSERT_EQ(lead(5, 50, 3).partition, ErrorCode::NONE);
  EXPECT_FALSE(counts_as_blocked(4)) << "it stays the leader";
  leader_ = BrokerId(2);
  EXPECT_TRUE(counts_as_blocked(5));
}

TEST_F(ControlRequestsTest, H38AnEpochWhoseTransitionFailedIsNotRemembered) {
  broker_->disk.set_fault([](const MemoryDisk::Operation&) { return true; });
  EXPECT_EQ(lead(5, 50, 3).partition, ErrorCode::KAFKA_STORAGE_ERROR);
  EXPECT_FALSE(has_replica());
  broker_->disk.set_fault([](const MemoryDisk::Operation&) { return false; });
  EXPECT_NE(lead(5, 50, 3).partition, ErrorCode::STALE_CONTROLLER_EPOCH) << "it was not applied";
}

}  // namespace
}  // namespace quokka
