// The handlers of groups and committed offsets: over a real partition in memory, a controller and an in-memory ZooKeeper.
#include <gtest/gtest.h>

#include "broker/handlers/dispatch.h"
#include "broker/handlers/testing/broker_for_test.h"
#include "coord/topics/topic_writer.h"
#include "protocol/base/testing/log_capture.h"
#include "protocol/base/topic_name.h"
#include "protocol/messages/add_offsets_to_txn.h"
#include "protocol/messages/consumer_group_describe.h"
#include "protocol/messages/consumer_group_heartbeat.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/delete_groups.h"
#include "protocol/messages/delete_topics.h"
#include "protocol/messages/describe_configs.h"
#include "protocol/messages/describe_groups.h"
#include "protocol/messages/find_coordinator.h"
#include "protocol/messages/heartbeat.h"
#include "protocol/messages/init_producer_id.h"
#include "protocol/messages/join_group.h"
#include "protocol/messages/leave_group.h"
#include "protocol/messages/list_groups.h"
#include "protocol/messages/offset_commit.h"
#include "protocol/messages/offset_delete.h"
#include "protocol/messages/offset_fetch.h"
#include "protocol/messages/sync_group.h"
#include "protocol/messages/update_metadata.h"

namespace quokka {
namespace {

using CommitTopic = OffsetCommitRequest::OffsetCommitRequestTopic;
using CommitPartition = CommitTopic::OffsetCommitRequestPartition;
using FetchTopic = OffsetFetchRequest::OffsetFetchRequestTopic;

class GroupHandlersTest : public testing::Test {
 protected:
  void start(Properties properties) {
    RunnerCluster::Node& node = cluster_.start(1);
    broker_ = std::make_unique<BrokerForTest>(cluster_, node, std::move(properties));
    broker_->broker_epoch = cluster_.epoch(1).value;
    ASSERT_EQ(cluster_.controller(), 1);
  }
  ManualLoop& loop() { return static_cast<ManualLoop&>(broker_->services->get<Loop>()); }
  void make_topic(const std::string& name, int32_t partitions = 2) {
    CreateTopicsRequest::CreatableTopic topic;
    topic.name = name;
    topic.num_partitions = partitions;
    topic.replication_factor = 1;
    std::vector topics{topic};
    CreateTopicsRequest request;
    request.topics = topics;
    request.timeout_ms = 10000;
    ASSERT_EQ(broker_->ask<CreateTopicsResponse>(handle_create_topics, request, 7)->response.topics[0].error_code, ErrorCode::NONE);
  }
  auto find(int8_t type, std::string_view key, int16_t version) {
    FindCoordinatorRequest request;
    request.key_type = type;
    std::vector keys{key};
    if (version < 4) request.key = key;
    else request.coordinator_keys = keys;
    return broker_->ask<FindCoordinatorResponse>(handle_find_coordinator, request, version);
  }
  // This broker leads every partition of __consumer_offsets, as LeaderAndIsr would have it.
  void lead_offsets() {
    broker_->ask<FindCoordinatorResponse>(handle_find_coordinator, FindCoordinatorRequest(), 3);
    lead_all(kGroupMetadataTopic, *broker_->groups);
  }
  template <class Coordinator>
  void lead_all(std::string_view name, Coordinator& coordinator) {
    const TopicView* topic = broker_->node.view.get()->topic(name);
    ASSERT_NE(topic, nullptr);
    for (const PartitionView& partition : topic->partitions) {
      ReplicaTable::RoleChange change;
      change.partition = {std::string(name), partition.index};
      change.role = {ControllerEpoch(1), BrokerId(1), LeaderEpoch(0), PartitionEpoch(0), {BrokerId(1)}, {BrokerId(1)}, false, true};
      ASSERT_EQ(broker_->replicas->become({change}).at(0), ErrorCode::NONE);
      coordinator.lead(partition.index, LeaderEpoch(0));
    }
    loop().run_ready();
  }
  template <class M, class Q>
  std::unique_ptr<Answered<M>> ask_and_wait(void (*handle)(Services&, CallPtr), const Q& request, int16_t version) {
    CallUnderTest call(loop(), request, version);
    handle(*broker_->services, call.take());
    loop().advance(Duration::seconds(4));
    return call.answer<M>();
  }
  auto commit(std::string_view group, int64_t offset, int16_t version, int32_t generation = -1, std::string_view member = {}) {
    CommitPartition partition;
    partition.committed_offset = Offset(offset);
    std::vector known{partition};
    partition.partition_index = PartitionIndex(9);
    known.push_back(partition);
    std::vector<CommitTopic> topics{{"t", known}, {"unknown", {}}};
    OffsetCommitRequest request;
    request.group_id = group;
    request.generation_id_or_member_epoch = generation;
    request.member_id = member;
    request.topics = topics;
    return broker_->ask<OffsetCommitResponse>(handle_offset_commit, request, version);
  }
  auto fetch(std::string_view group, int16_t version) {
    std::vector<PartitionIndex> indexes{PartitionIndex(0), PartitionIndex(1)};
    std::vector<FetchTopic> topics{{"t", indexes}};
    OffsetFetchRequest request;
    request.group_id = group;
    request.topics = Array(topics);
    return broker_->ask<OffsetFetchResponse>(handle_offset_fetch, request, version);
  }

  RunnerCluster cluster_;
  std::unique_ptr<BrokerForTest> broker_;
};

TEST_F(GroupHandlersTest, ACoordinatorThatCannotBeIsSaidToWhy) {
  start({{"offsets.topic.replication.factor", "3"}});
  LogCapture capture;
  EXPECT_EQ(find(0, "g", 3)->response.error_code, ErrorCode::COORDINATOR_NOT_AVAILABLE);
  EXPECT_TRUE(
      capture.contains("Topic __consumer_offsets cannot be created: offsets.topic.replication.factor requires replication factor 3, "
                       "but the number of alive brokers is 1"));
  EXPECT_EQ(broker_->node.view.get()->topic(kGroupMetadataTopic), nullptr);
}

TEST_F(GroupHandlersTest, ACoordinatorThatMayHaveBeenReplacedServesNoOffsets) {
  start({{"offsets.topic.replication.factor", "1"}, {"offsets.topic.num.partitions", "1"}});
  make_topic("t");
  lead_offsets();
  commit("g", 60, 8);
  AckHold& hold = broker_->replicas->ack_hold();
  hold.set_times(Duration::seconds(1), Duration::seconds(18), loop().now());
  hold.begin(loop().now());
  EXPECT_EQ(fetch("g", 5)->response.error_code, ErrorCode::NONE) << "it has no witnesses";
  hold.set_has_witnesses(true);
  EXPECT_EQ(fetch("g", 5)->response.error_code, ErrorCode::COORDINATOR_LOAD_IN_PROGRESS) << "its heartbeats have stopped";
  hold.on_heartbeat_interval(Duration::millis(100));
  hold.on_heartbeat_interval(Duration::seconds(2));
  EXPECT_EQ(fetch("g", 5)->response.error_code, ErrorCode::COORDINATOR_LOAD_IN_PROGRESS) << "only one witness has a longer silence";
  for (int i = 0; i < 10; ++i) hold.on_heartbeat_interval(Duration::seconds(2));
  hold.on_heartbeat_interval(Duration());  // a witness has reconnected
  EXPECT_EQ(fetch("g", 5)->response.error_code, ErrorCode::NONE) << "its witnesses have a longer silence";
  hold.on_heartbeat_interval(Duration::millis(100));
  loop().advance(Duration::seconds(2));
  ASSERT_EQ(fetch("g", 5)->response.topics[0].partitions[0].committed_offset, Offset(60));
  broker_->replicas->on_registration_lost(cluster_.epoch(1));
  EXPECT_EQ(fetch("g", 5)->response.error_code, ErrorCode::COORDINATOR_LOAD_IN_PROGRESS) << "its session has expired";
}

// The controller of this fixture changes the view directly, so the coordinator misses the deletion, like one that was away.
TEST_F(GroupHandlersTest, ARecreatedTopicDoesNotInheritOffsets) {
  start({{"offsets.topic.replication.factor", "1"}, {"offsets.topic.num.partitions", "1"}});
  make_topic("t");
  lead_offsets();
  for (const bool reloads : {false, true}) {
    commit("g", 60, 8);
    ASSERT_EQ(fetch("g", 5)->response.topics[0].partitions[0].committed_offset, Offset(60));
    if (reloads) broker_->groups->resign(PartitionIndex(0), LeaderEpoch(0));
    std::vector<std::string_view> names{"t"};
    DeleteTopicsRequest request;
    request.topic_names = names;
    request.timeout_ms = 10000;
    ASSERT_EQ(broker_->ask<DeleteTopicsResponse>(handle_delete_topics, request, 5)->response.responses[0].error_code, ErrorCode::NONE);
    make_topic("t");
    if (reloads) broker_->groups->lead(PartitionIndex(0), LeaderEpoch(0));
    loop().run_ready();
    EXPECT_EQ(fetch("g", 5)->response.topics[0].partitions[0].committed_offset, Offset(-1));
  }
}

TEST_F(GroupHandlersTest, ATopicThatCompleteMetadataLacksLeavesTheViewWithItsMeters) {
  start({{"offsets.topic.replication.factor", "1"}, {"offsets.topic.num.partitions", "1"}});
  make_topic("t");
  lead_offsets();
  commit("g", 60, 8);
  broker_->traffic.on_produced("t", 1, 1);
  for (const bool has_all_topics : {false, true}) {
    UpdateMetadataRequest request;
    request.controller_epoch = broker_->node.view.get()->controller_epoch();
    request.has_all_topics = has_all_topics;
    ASSERT_EQ(broker_->ask<UpdateMetadataResponse>(handle_update_metadata, request, 8)->response.error_code, ErrorCode::NONE);
    EXPECT_EQ(broker_->node.view.get()->topic("t") == nullptr, has_all_topics);
    EXPECT_EQ(broker_->metrics.render().find("topic=\"t\"") == std::string::npos, has_all_topics);
  }
}

TEST_F(GroupHandlersTest, OffsetsAreServedWhileTheirLogIsUnderMinIsr) {
  start({{"offsets.topic.replication.factor", "1"}, {"offsets.topic.num.partitions", "1"}});
  make_topic("t");
  lead_offsets();
  const auto lead_with = [&](int32_t epoch, std::vector<BrokerId> isr) {
    ReplicaTable::RoleChange change;
    change.partition = {std::string(kGroupMetadataTopic), PartitionIndex(0)};
    change.role = {ControllerEpoch(1), BrokerId(1), LeaderEpoch(epoch), PartitionEpoch(epoch), isr, {BrokerId(1), BrokerId(2)}, false, false};
    ASSERT_EQ(broker_->replicas->become({change}).at(0), ErrorCode::NONE);
    broker_->groups->lead(PartitionIndex(0), LeaderEpoch(epoch));
    loop().run_ready();
  };
  LogConfig config;
  config.min_insync_replicas = 2;
  broker_->replicas->reconfigure(std::string(kGroupMetadataTopic), std::make_shared<const LogConfig>(config));
  lead_with(1, {BrokerId(1), BrokerId(2)});
  OffsetCommit unreplicated;
  unreplicated.group = "g";
  unreplicated.partitions.push_back({{"t", PartitionIndex(0)}, {}});
  unreplicated.partitions[0].record.offset = 60;
  broker_->groups->commit(unreplicated, [](const std::vector<ErrorCode>&) {});
  loop().run_ready();
  lead_with(2, {BrokerId(1)});
  const auto fetched = fetch("g", 5);
  ASSERT_TRUE(fetched->decoded);
  EXPECT_EQ(fetched->response.topics[0].partitions[0].committed_offset, Offset(60));
}

TEST_F(GroupHandlersTest, AMemberIdThatCouldNotBeStoredIsRejected) {
  start({});
  const std::string instance(32767, 'i');
  JoinGroupRequest request;
  request.group_id = "g";
  request.group_instance_id = instance;
  EXPECT_EQ(broker_->ask<JoinGroupResponse>(handle_join_group, request, 5)->response.error_code, ErrorCode::INVALID_REQUEST);
}

TEST_F(GroupHandlersTest, TheFirstWhoAsksForACoordinatorHasTheTopicMade) {
  start({{"offsets.topic.replication.factor", "1"}, {"offsets.topic.num.partitions", "4"}});
  const auto first = find(0, "g", 3);
  EXPECT_EQ(first->response.error_code, ErrorCode::COORDINATOR_NOT_AVAILABLE);
  EXPECT_EQ(first->response.node_id, BrokerId(-1));
  EXPECT_EQ(first->response.port, -1);
  ClusterUpdate reachable;
  reachable.controller = BrokerId(1);
  reachable.brokers = {BrokerView{BrokerId(1), {Endpoint{"PLAINTEXT", "host1", 9092, 0}}, std::nullopt}};
  broker_->node.view.apply(reachable);
  EXPECT_EQ(find(0, "g", 3)->response.error_code, ErrorCode::COORDINATOR_NOT_AVAILABLE) << "how many partitions there are is read now";
  const auto second = find(0, "g", 3);
  EXPECT_EQ(second->response.error_code, ErrorCode::NONE);
  EXPECT_EQ(second->response.node_id, BrokerId(1));
  EXPECT_EQ(second->response.host, "host1");
  const auto batched = find(0, "g", 6);
  ASSERT_EQ(batched->response.coordinators.size(), 1u);
  EXPECT_EQ(batched->response.coordinators[0].node_id, BrokerId(1));
  EXPECT_NE(*cluster_.zookeeper.data("/config/topics/__consumer_offsets"), "");
  EXPECT_EQ(find(2, "g", 5)->response.coordinators[0].error_code, ErrorCode::INVALID_REQUEST);
  EXPECT_EQ(find(2, "g", 6)->response.coordinators[0].error_code, ErrorCode::INVALID_REQUEST);
  EXPECT_EQ(find(3, "g", 3)->response.error_code, ErrorCode::INVALID_REQUEST);
}

TEST_F(GroupHandlersTest, WhoDoesNotCoordinateSaysSo) {
  start({{"offsets.topic.replication.factor", "1"}});
  HeartbeatRequest beat;
  beat.group_id = "g";
  EXPECT_EQ(broker_->ask<HeartbeatResponse>(handle_heartbeat, beat, 4)->response.error_code, ErrorCode::NOT_COORDINATOR);
  beat.group_id = "";
  EXPECT_EQ(broker_->ask<HeartbeatResponse>(handle_heartbeat, beat, 4)->response.error_code, ErrorCode::INVALID_GROUP_ID);
  SyncGroupRequest sync;
  sync.group_id = "g";
  EXPECT_EQ(broker_->ask<SyncGroupResponse>(handle_sync_group, sync, 4)->response.error_code, ErrorCode::NOT_COORDINATOR);
  EXPECT_EQ(broker_->ask<SyncGroupResponse>(handle_sync_group, sync, 5)->response.error_code, ErrorCode::INCONSISTENT_GROUP_PROTOCOL);
  EXPECT_EQ(fetch("g", 5)->response.error_code, ErrorCode::NOT_COORDINATOR);
  const auto old = fetch("g", 1);
  ASSERT_EQ(old->response.topics.size(), 1U) << "an empty answer would say that nothing is committed";
  ASSERT_EQ(old->response.topics[0].partitions.size(), 2U);
  EXPECT_EQ(old->response.topics[0].partitions[1].error_code, ErrorCode::NOT_COORDINATOR);
  EXPECT_EQ(old->response.topics[0].partitions[1].committed_offset, Offset(-1));
}

TEST_F(GroupHandlersTest, OffsetsStayWhereTheyAreThoughTheirTopicGrows) {
  start({{"offsets.topic.replication.factor", "1"}, {"offsets.topic.num.partitions", "3"}});
  make_topic("t");
  lead_offsets();
  for (int n = 0; n < 20; ++n) EXPECT_EQ(commit("g" + std::to_string(n), 7 + n, 8)->response.topics[0].partitions[1].error_code, ErrorCode::NONE);
  // A controller of Kafka does that.
  add_partitions((*broker_->node.session), std::string(kGroupMetadataTopic), {}, {{PartitionIndex(3), {BrokerId(1)}}},
                 [](Status status) { EXPECT_TRUE(status.ok()); });
  loop().run_ready();
  ASSERT_EQ(broker_->node.view.get()->topic(kGroupMetadataTopic)->partitions.size(), 4u);
  LogCapture capture;
  broker_->groups->on_view();
  EXPECT_TRUE(capture.contains("__consumer_offsets has grown from 3 to 4 partitions"));
  for (int n = 0; n < 20; ++n) {
    const auto fetched = fetch("g" + std::to_string(n), 5);
    ASSERT_EQ(fetched->response.error_code, ErrorCode::NONE) << n;
    EXPECT_EQ(fetched->response.topics[0].partitions[0].committed_offset, Offset(7 + n)) << n;
  }
}

// A transaction may take offsets along before anybody looks for the group's coordinator.
TEST_F(GroupHandlersTest, OffsetsInATransactionHaveTheTopicMade) {
  start({{"offsets.topic.replication.factor", "1"},
         {"offsets.topic.num.partitions", "3"},
         {"transaction.state.log.replication.factor", "1"},
         {"transaction.state.log.num.partitions", "1"},
         {"transaction.state.log.min.isr", "1"}});
  AddOffsetsToTxnRequest request;
  request.transactional_id = "id";
  request.group_id = "g";
  const auto add = [&] { return broker_->ask<AddOffsetsToTxnResponse>(handle_add_offsets_to_txn, request, 3)->response.error_code; };
  EXPECT_EQ(add(), ErrorCode::NOT_COORDINATOR);
  find(1, "id", 3);
  lead_all(kTransactionStateTopic, *broker_->transactions);
  EXPECT_EQ(add(), ErrorCode::INVALID_PRODUCER_ID_MAPPING);
  EXPECT_EQ(broker_->node.view.get()->topic(kGroupMetadataTopic), nullptr);
  InitProducerIdRequest init;
  init.transactional_id = "id";
  init.transaction_timeout_ms = 10000;
  const auto begun = broker_->ask<InitProducerIdResponse>(handle_init_producer_id, init, 4);
  ASSERT_EQ(begun->response.error_code, ErrorCode::NONE);
  request.producer_id = begun->response.producer_id;
  request.producer_epoch = begun->response.producer_epoch;
  EXPECT_EQ(add(), ErrorCode::COORDINATOR_LOAD_IN_PROGRESS);
  ASSERT_NE(broker_->node.view.get()->topic(kGroupMetadataTopic), nullptr);
  EXPECT_EQ(add(), ErrorCode::COORDINATOR_LOAD_IN_PROGRESS) << "how many partitions there are is read now";
  EXPECT_EQ(add(), ErrorCode::NONE);
  const auto verify = [&] {
    std::vector<ErrorCode> errors;
    broker_->transactions->verify({"id", {request.producer_id, request.producer_epoch}, {{std::string(kGroupMetadataTopic), PartitionIndex(1)}}},
                                  [&](std::vector<ErrorCode> found) { errors = std::move(found); });
    loop().advance(Duration::millis(10));
    return errors;
  };
  EXPECT_EQ(verify(), std::vector{ErrorCode::NONE});
  broker_->replicas->on_registration_lost(cluster_.epoch(1));
  EXPECT_EQ(add(), ErrorCode::NOT_COORDINATOR) << "a repetition writes nothing, but another coordinator may have ended the transaction";
  EXPECT_EQ(verify(), std::vector{ErrorCode::NOT_COORDINATOR});
}

TEST_F(GroupHandlersTest, OffsetsOfVersionZeroLieInZookeeper) {
  start({});
  make_topic("t");
  const auto answer = commit("old", 42, 0);
  ASSERT_EQ(answer->response.topics.size(), 2u);
  EXPECT_EQ(*cluster_.zookeeper.data("/consumers/old/offsets/t/0"), "42");
  const auto fetched = fetch("old", 0);
  ASSERT_EQ(fetched->response.topics.size(), 1u);
  EXPECT_EQ(fetched->response.topics[0].partitions[0].committed_offset, Offset(42));
  EXPECT_EQ(fetched->response.topics[0].partitions[1].error_code, ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
  EXPECT_EQ(commit("a/b", 42, 0)->response.topics[0].partitions[1].error_code, ErrorCode::UNKNOWN_SERVER_ERROR) << "no znode's name";
}

TEST_F(GroupHandlersTest, OfAPartitionNamedTwiceTheLastOffsetCounts) {
  start({{"offsets.topic.replication.factor", "1"}, {"offsets.topic.num.partitions", "1"}});
  make_topic("t");
  lead_offsets();
  for (const int version : {0, 9}) {
    std::vector<CommitPartition> twice(2);
    twice[0].committed_offset = Offset(20);
    twice[1].committed_offset = Offset(21);
    std::vector<CommitTopic> topics{{"t", twice}};
    OffsetCommitRequest request;
    request.group_id = "g";
    request.topics = topics;
    const auto answer = broker_->ask<OffsetCommitResponse>(handle_offset_commit, request, static_cast<int16_t>(version));
    ASSERT_EQ(answer->response.topics.size(), 1u);
    EXPECT_EQ(answer->response.topics[0].partitions.size(), version == 0 ? 2u : 1u) << version;
    EXPECT_EQ(fetch("g", static_cast<int16_t>(version == 0 ? 0 : 5))->response.topics[0].partitions[0].committed_offset, Offset(21)) << version;
  }
}

TEST_F(GroupHandlersTest, TheHeadersOfRewindsDoNotMakeALargeCommitTooLarge) {
  start({{"offsets.topic.replication.factor", "1"}, {"offsets.topic.num.partitions", "1"}});
  make_topic("t", 1001);
  lead_offsets();
  const std::string metadata(970, 'm');  // The batch is then about 5 kB below the default of max.message.bytes.
  std::vector<CommitPartition> partitions(1001);
  for (size_t i = 0; i < partitions.size(); ++i) {
    partitions[i].partition_index = PartitionIndex(static_cast<int32_t>(i));
    partitions[i].committed_metadata = metadata;
  }
  std::vector<CommitTopic> topics{{"t", partitions}};
  OffsetCommitRequest request;
  request.group_id = "g";
  request.topics = topics;
  EXPECT_EQ(broker_->ask<OffsetCommitResponse>(handle_offset_commit, request, 8)->response.topics[0].partitions[0].error_code, ErrorCode::NONE);
}

// Group "g" with one member, to whom everything is assigned.
class OneMemberTest : public GroupHandlersTest {
 protected:
  void SetUp() override {
    start({{"offsets.topic.replication.factor", "1"}, {"offsets.topic.num.partitions", "3"}});
    make_topic("t");
    lead_offsets();
    const auto told = join();
    ASSERT_EQ(told->response.error_code, ErrorCode::MEMBER_ID_REQUIRED);
    EXPECT_EQ(told->response.protocol_name, std::nullopt);
    member_id_ = told->response.member_id;
    const auto joined = join();
    ASSERT_EQ(joined->response.error_code, ErrorCode::NONE);
    EXPECT_EQ(joined->response.generation_id, 1);
    EXPECT_EQ(joined->response.leader, member_id_);
    ASSERT_EQ(joined->response.members.size(), 1u);
    EXPECT_EQ(text_of(joined->response.members[0].metadata), "m");
    SyncGroupRequest sync;
    sync.group_id = "g";
    sync.generation_id = 1;
    sync.member_id = member_id_;
    sync.protocol_type = "consumer";
    sync.protocol_name = "range";
    std::vector<SyncGroupRequest::SyncGroupRequestAssignment> assignments{{member_id_, bytes_of("all")}};
    sync.assignments = assignments;
    const auto synced = broker_->ask<SyncGroupResponse>(handle_sync_group, sync, 5);
    EXPECT_EQ(synced->response.error_code, ErrorCode::NONE);
    EXPECT_EQ(text_of(synced->response.assignment), "all");
  }
  std::unique_ptr<Answered<JoinGroupResponse>> join() {
    JoinGroupRequest join;
    join.group_id = "g";
    join.member_id = member_id_;
    join.session_timeout_ms = 10000;
    join.rebalance_timeout_ms = 10000;
    join.protocol_type = "consumer";
    std::vector<JoinGroupRequest::JoinGroupRequestProtocol> protocols{{"range", bytes_of("m")}};
    join.protocols = protocols;
    return ask_and_wait<JoinGroupResponse>(handle_join_group, join, 9);
  }
  std::unique_ptr<Answered<LeaveGroupResponse>> leave() {
    LeaveGroupRequest leave;
    leave.group_id = "g";
    std::vector<LeaveGroupRequest::MemberIdentity> leaving{{member_id_, std::nullopt, "bye"}, {"other", std::nullopt, std::nullopt}};
    leave.members = leaving;
    return broker_->ask<LeaveGroupResponse>(handle_leave_group, leave, 5);
  }
  auto describe(bool with_rebalances) {
    DescribeGroupsRequest describe;
    std::vector<std::string_view> groups{"g", "nobody"};
    describe.groups = groups;
    describe.include_authorized_operations = true;
    describe.include_rebalances = with_rebalances;
    return broker_->ask<DescribeGroupsResponse>(handle_describe_groups, describe, 5);
  }
  size_t list(std::vector<std::string_view> states, std::vector<std::string_view> types) {
    ListGroupsRequest request;
    request.states_filter = states;
    request.types_filter = types;
    return broker_->ask<ListGroupsResponse>(handle_list_groups, request, 5)->response.groups.size();
  }
  auto remove_group() {
    DeleteGroupsRequest remove;
    std::vector<std::string_view> twice{"g", "g"};
    remove.groups_names = twice;
    return broker_->ask<DeleteGroupsResponse>(handle_delete_groups, remove, 2);
  }

  std::string member_id_;
};

TEST_F(OneMemberTest, IsNamedByItsClientAndChance) {
  EXPECT_EQ(member_id_.substr(0, 5), "test-");
  EXPECT_EQ(member_id_.size(), 5 + 36u);
}

TEST_F(OneMemberTest, CommitsWhatEveryVersionFetches) {
  const auto committed = commit("g", 7, 9, 1, member_id_);
  std::map<std::pair<std::string_view, int32_t>, ErrorCode> outcomes;
  for (const auto& topic : committed->response.topics)
    for (const auto& partition : topic.partitions) outcomes[{topic.name, partition.partition_index.value}] = partition.error_code;
  EXPECT_EQ((outcomes[{"t", 0}]), ErrorCode::NONE);
  EXPECT_EQ((outcomes[{"t", 9}]), ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
  EXPECT_EQ(committed->response.topics.size(), 2u);
  for (const int version : {1, 2, 5, 7}) EXPECT_EQ(fetch("g", static_cast<int16_t>(version))->response.topics[0].partitions[0].committed_offset, Offset(7)) << version;
}

TEST_F(OneMemberTest, IsDescribedAndItsGroupListed) {
  const auto described = describe(false);
  ASSERT_EQ(described->response.groups.size(), 2u);
  EXPECT_EQ(described->response.groups[0].group_state, "Stable");
  EXPECT_EQ(described->response.groups[0].members[0].client_host, "/127.0.0.1");
  EXPECT_EQ(described->response.groups[0].authorized_operations, 3400);
  EXPECT_EQ(described->response.groups[1].group_state, "Dead");
  EXPECT_TRUE(described->response.groups[0].rebalances.empty()) << "nobody asked for what Kafka has not";
  const auto explained = describe(true);
  ASSERT_EQ(explained->response.groups[0].rebalances.size(), 1u);
  const auto& rebalance = explained->response.groups[0].rebalances[0];
  EXPECT_EQ(rebalance.generation, 1);
  EXPECT_EQ(rebalance.members, 1);
  EXPECT_GE(rebalance.ended_ms, rebalance.began_ms);
  EXPECT_TRUE(rebalance.reason.starts_with("adding new member test-")) << rebalance.reason;
  EXPECT_EQ(list({}, {}), 1u);
  EXPECT_EQ(list({"STABLE"}, {"Classic"}), 1u);
  EXPECT_EQ(list({"Empty"}, {}), 0u);
  EXPECT_EQ(list({}, {"consumer"}), 0u);
}

TEST_F(OneMemberTest, KeepsItsGroupAndWhatItReadsFromBeingDeleted) {
  LogCapture capture;
  OffsetDeleteRequest forget;
  forget.group_id = "g";
  std::vector<OffsetDeleteRequest::OffsetDeleteRequestTopic::OffsetDeleteRequestPartition> partitions{{PartitionIndex(0)}};
  std::vector<OffsetDeleteRequest::OffsetDeleteRequestTopic> topics{{"t", partitions}};
  forget.topics = topics;
  EXPECT_EQ(broker_->ask<OffsetDeleteResponse>(handle_offset_delete, forget, 0)->response.topics[0].partitions[0].error_code,
            ErrorCode::GROUP_SUBSCRIBED_TO_TOPIC)
      << "what its members read is not known";
  EXPECT_EQ(remove_group()->response.results[0].error_code, ErrorCode::NON_EMPTY_GROUP);
  EXPECT_FALSE(capture.contains("[audit]"));
}

TEST_F(OneMemberTest, LeavesOffsetsWhoseDeletionIsAudited) {
  commit("g", 7, 9, 1, member_id_);
  leave();
  LogCapture capture;
  OffsetDeleteRequest forget;
  forget.group_id = "g";
  std::vector<OffsetDeleteRequest::OffsetDeleteRequestTopic::OffsetDeleteRequestPartition> partitions{{PartitionIndex(0)}};
  std::vector<OffsetDeleteRequest::OffsetDeleteRequestTopic> topics{{"t", partitions}};
  forget.topics = topics;
  broker_->ask<OffsetDeleteResponse>(handle_offset_delete, forget, 0);
  EXPECT_TRUE(capture.contains(R"(Committed offsets of group "g" deleted: t-0. Requested by)"));
}

TEST_F(OneMemberTest, LeavesAGroupThatAnotherCoordinatorFindsAndDeletes) {
  commit("g", 7, 9, 1, member_id_);
  EXPECT_EQ(fetch("g", 5)->response.topics[0].partitions[0].committed_offset, Offset(7));
  const auto left = leave();
  ASSERT_EQ(left->response.members.size(), 2u);
  EXPECT_EQ(left->response.members[0].error_code, ErrorCode::NONE);
  EXPECT_EQ(left->response.members[1].error_code, ErrorCode::UNKNOWN_MEMBER_ID);

  for (int32_t i = 0; i < 3; ++i) broker_->groups->resign(PartitionIndex(i), LeaderEpoch(1));
  loop().run_ready();
  EXPECT_EQ(fetch("g", 5)->response.error_code, ErrorCode::NOT_COORDINATOR);
  for (int32_t i = 0; i < 3; ++i) {
    ReplicaTable::RoleChange change;
    change.partition = {std::string(kGroupMetadataTopic), PartitionIndex(i)};
    change.role = {ControllerEpoch(1), BrokerId(1), LeaderEpoch(2), PartitionEpoch(1), {BrokerId(1)}, {BrokerId(1)}, false, false};
    ASSERT_EQ(broker_->replicas->become({change}).at(0), ErrorCode::NONE);
    broker_->groups->lead(PartitionIndex(i), LeaderEpoch(2));
  }
  loop().run_ready();
  EXPECT_EQ(fetch("g", 5)->response.topics[0].partitions[0].committed_offset, Offset(7));
  LogCapture capture;
  const auto deleted = remove_group();
  EXPECT_TRUE(capture.contains(R"(Group "g" deleted. Requested by)"));
  ASSERT_EQ(deleted->response.results.size(), 1u);
  EXPECT_EQ(deleted->response.results[0].error_code, ErrorCode::NONE);
  EXPECT_EQ(list({}, {}), 0u);
  EXPECT_EQ(fetch("g", 5)->response.topics[0].partitions[0].committed_offset, Offset(-1));
}

// A heartbeat that joins; strings and arrays are the caller's to keep.
struct JoiningHeartbeat : ConsumerGroupHeartbeatRequest {
  JoiningHeartbeat(std::string_view group, std::string_view member) {
    group_id = group;
    member_id = member;
    rebalance_timeout_ms = 10000;
    subscribed_topic_names = Array(names_);
    topic_partitions = Array(owned_);
  }
  JoiningHeartbeat(const JoiningHeartbeat&) = delete;
  JoiningHeartbeat& operator=(const JoiningHeartbeat&) = delete;

 private:
  std::vector<std::string_view> names_{"t"};
  std::vector<TopicPartitions> owned_;
};

TEST_F(GroupHandlersTest, AMemberOfTheConsumerProtocolFromItsFirstHeartbeatToItsLast) {
  start({{"offsets.topic.replication.factor", "1"}, {"offsets.topic.num.partitions", "1"}});
  make_topic("t");
  lead_offsets();
  const auto beat = [&](const ConsumerGroupHeartbeatRequest& request, int16_t version) {
    return broker_->ask<ConsumerGroupHeartbeatResponse>(handle_consumer_group_heartbeat, request, version);
  };
  JoiningHeartbeat join("cg", "m");
  const auto joined = beat(join, 1);
  ASSERT_EQ(joined->response.error_code, ErrorCode::NONE) << joined->response.error_message.value_or("");
  EXPECT_EQ(joined->response.member_id, "m");
  EXPECT_EQ(joined->response.member_epoch, 1);
  EXPECT_EQ(joined->response.heartbeat_interval_ms, 5000);
  ASSERT_TRUE(joined->response.assignment);
  ASSERT_EQ(joined->response.assignment->topic_partitions.size(), 1u);
  EXPECT_EQ(joined->response.assignment->topic_partitions[0].partitions.size(), 2u);

  const auto committed = [&](int64_t offset, int16_t version, int32_t epoch) {
    const auto answer = commit("cg", offset, version, epoch, "m");
    for (const auto& topic : answer->response.topics) {
      for (const auto& partition : topic.partitions) {
        if (topic.name == "t" && partition.partition_index == PartitionIndex(0)) return partition.error_code;
      }
    }
    return ErrorCode::UNKNOWN_SERVER_ERROR;
  };
  EXPECT_EQ(committed(7, 9, 1), ErrorCode::NONE);
  EXPECT_EQ(committed(8, 9, 5), ErrorCode::STALE_MEMBER_EPOCH);
  EXPECT_EQ(committed(8, 8, 1), ErrorCode::UNSUPPORTED_VERSION);
  const auto fetch_as = [&](int32_t epoch) {
    OffsetFetchRequest request;
    std::vector<OffsetFetchRequest::OffsetFetchRequestGroup> groups(1);
    groups[0].group_id = "cg";
    groups[0].member_id = "m";
    groups[0].member_epoch = epoch;
    groups[0].topics.reset();
    request.groups = groups;
    return broker_->ask<OffsetFetchResponse>(handle_offset_fetch, request, 9);
  };
  EXPECT_EQ(fetch_as(2)->response.groups[0].error_code, ErrorCode::STALE_MEMBER_EPOCH);
  const auto fetched = fetch_as(1);
  ASSERT_EQ(fetched->response.groups[0].topics.size(), 1u);
  EXPECT_EQ(fetched->response.groups[0].topics[0].partitions[0].committed_offset, Offset(7));

  ConsumerGroupDescribeRequest describe;
  std::vector<std::string_view> groups{"cg", "nobody"};
  describe.group_ids = groups;
  describe.include_authorized_operations = true;
  const auto described = broker_->ask<ConsumerGroupDescribeResponse>(handle_consumer_group_describe, describe, 0);
  ASSERT_EQ(described->response.groups.size(), 2u);
  const auto& group = described->response.groups[0];
  EXPECT_EQ(group.group_state, "Stable");
  EXPECT_EQ(group.group_epoch, 1);
  EXPECT_EQ(group.assignment_epoch, 1);
  EXPECT_EQ(group.assignor_name, "uniform");
  EXPECT_EQ(group.authorized_operations, 3400);
  ASSERT_EQ(group.members.size(), 1u);
  EXPECT_EQ(group.members[0].client_host, "/127.0.0.1");
  ASSERT_EQ(group.members[0].assignment.topic_partitions.size(), 1u);
  EXPECT_EQ(group.members[0].assignment.topic_partitions[0].topic_name, "t");
  EXPECT_TRUE(group.members[0].assignment == group.members[0].target_assignment);
  EXPECT_EQ(described->response.groups[1].error_code, ErrorCode::GROUP_ID_NOT_FOUND);
  ListGroupsRequest list;
  std::vector<std::string_view> types{"Consumer"};
  list.types_filter = types;
  const auto listed = broker_->ask<ListGroupsResponse>(handle_list_groups, list, 5);
  ASSERT_EQ(listed->response.groups.size(), 1u);
  EXPECT_EQ(listed->response.groups[0].group_type, "consumer");

  JoiningHeartbeat leave("cg", "m");
  leave.member_epoch = -1;
  EXPECT_EQ(beat(leave, 1)->response.member_epoch, -1);
  EXPECT_EQ(broker_->ask<ConsumerGroupDescribeResponse>(handle_consumer_group_describe, describe, 0)->response.groups[0].group_state, "Empty");
}

TEST_F(GroupHandlersTest, MembersOfTheConsumerProtocolAreShownOnlyTopicsThatTheyMayDescribe) {
  start({{"offsets.topic.replication.factor", "1"},
         {"offsets.topic.num.partitions", "1"},
         {"authorizer.class.name", "kafka.security.authorizer.AclAuthorizer"}});
  const auto allow = [&](Operation operation, ResourceType type, std::string_view name) {
    broker_->authorizer->change({{{type, PatternKind::literal, std::string(name)}, {{"User:ANONYMOUS", "*", operation, Permission::allow}}}});
  };
  allow(Operation::create, ResourceType::cluster, kClusterResource);
  allow(Operation::read, ResourceType::group, kWildcard);
  make_topic("t");
  lead_offsets();
  const JoiningHeartbeat heartbeat("cg", "m");
  const auto join = [&, &request = static_cast<const ConsumerGroupHeartbeatRequest&>(heartbeat)] {
    return broker_->ask<ConsumerGroupHeartbeatResponse>(handle_consumer_group_heartbeat, request, 1)->response.error_code;
  };
  EXPECT_EQ(join(), ErrorCode::TOPIC_AUTHORIZATION_FAILED);
  allow(Operation::describe, ResourceType::topic, "t");
  EXPECT_EQ(join(), ErrorCode::NONE);

  ConsumerGroupDescribeRequest request;
  std::vector<std::string_view> groups{"cg"};
  request.group_ids = groups;
  const auto describe = [&] { return broker_->ask<ConsumerGroupDescribeResponse>(handle_consumer_group_describe, request, 0); };
  EXPECT_EQ(describe()->response.groups[0].members.size(), 1u);
  allow(Operation::create, ResourceType::topic, "t");
  const auto hidden = describe();
  EXPECT_EQ(hidden->response.groups[0].error_code, ErrorCode::TOPIC_AUTHORIZATION_FAILED);
  EXPECT_EQ(hidden->response.groups[0].members.size(), 0u);
}

TEST_F(GroupHandlersTest, ARegularExpressionMatchesTheTopicsThatTheMemberMayDescribe) {
  start({{"offsets.topic.replication.factor", "1"}, {"offsets.topic.num.partitions", "1"}, {"authorizer.class.name", "kafka.security.authorizer.AclAuthorizer"}});
  const auto allow = [&](Operation operation, ResourceType type, std::string_view name) {
    broker_->authorizer->change({{{type, PatternKind::literal, std::string(name)}, {{"User:ANONYMOUS", "*", operation, Permission::allow}}}});
  };
  allow(Operation::create, ResourceType::cluster, kClusterResource);
  allow(Operation::read, ResourceType::group, kWildcard);
  allow(Operation::describe, ResourceType::topic, "t1");
  make_topic("t1");
  make_topic("t2");
  lead_offsets();
  JoiningHeartbeat join("cg", "m");
  join.subscribed_topic_names.reset();
  join.subscribed_topic_regex = "t.";
  const auto assigned_topics = [&, &request = static_cast<const ConsumerGroupHeartbeatRequest&>(join)] {
    const auto answer = broker_->ask<ConsumerGroupHeartbeatResponse>(handle_consumer_group_heartbeat, request, 1);
    return answer->response.assignment.value().topic_partitions.size();
  };
  EXPECT_EQ(assigned_topics(), 1u);
  allow(Operation::describe, ResourceType::topic, "t2");
  loop().advance(Duration::seconds(1));
  EXPECT_EQ(assigned_topics(), 2u);
}

TEST_F(GroupHandlersTest, WhatIsNotServedOfTheConsumerProtocolIsRefusedWithAReason) {
  start({{"offsets.topic.replication.factor", "1"}, {"offsets.topic.num.partitions", "1"}});
  make_topic("t");
  const auto beat = [&](const ConsumerGroupHeartbeatRequest& request, int16_t version) {
    return broker_->ask<ConsumerGroupHeartbeatResponse>(handle_consumer_group_heartbeat, request, version);
  };
  JoiningHeartbeat join("cg", "m"), nameless("cg", "");
  EXPECT_EQ(beat(join, 1)->response.error_code, ErrorCode::NOT_COORDINATOR);
  lead_offsets();
  EXPECT_EQ(beat(nameless, 1)->response.error_message, "MemberId can't be empty.");
  const auto given = beat(nameless, 0);
  EXPECT_EQ(given->response.error_code, ErrorCode::NONE);
  EXPECT_EQ(given->response.member_id.value_or("").size(), 22u) << "version 0 is given an id";
  LogCapture capture;
  join.subscribed_topic_regex = "t(";
  EXPECT_EQ(beat(join, 1)->response.error_code, ErrorCode::INVALID_REGULAR_EXPRESSION);
  EXPECT_TRUE(capture.contains("cg with INVALID_REGULAR_EXPRESSION: The regular expression 't('"));
  broker_->kafka4_offered = false;
  join.subscribed_topic_regex = "t.*";
  EXPECT_EQ(beat(join, 1)->response.error_code, ErrorCode::INVALID_REQUEST);
  join.subscribed_topic_regex = "";
  EXPECT_EQ(beat(join, 1)->response.error_code, ErrorCode::NONE);
}

TEST_F(GroupHandlersTest, ToolsWaitForEachOthersListingsButAConsumerDoesNot) {
  start({{"offsets.topic.replication.factor", "1"}, {"offsets.topic.num.partitions", "1"}});
  make_topic("t");
  lead_offsets();
  Dispatch dispatch(*broker_->services);
  const auto listing_of = [&](const auto& request, int16_t version) {
    CallUnderTest call(loop(), request, version);
    dispatch.on_call(call.take());
    loop().run_ready();
    EXPECT_TRUE(call.outcome().body);
    return call.outcome().listing;
  };
  EXPECT_EQ(listing_of(ListGroupsRequest(), 0), ListingSource::broker);
  EXPECT_FALSE(listing_of(HeartbeatRequest(), 0));

  OffsetFetchRequest fetch;
  fetch.group_id = "g";
  fetch.topics = std::nullopt;
  EXPECT_EQ(listing_of(fetch, 5), ListingSource::broker);
  for (const int32_t count : {999, 1000}) {
    std::vector<PartitionIndex> indexes;
    for (int32_t i = 0; i < count; ++i) indexes.emplace_back(i);
    std::vector<FetchTopic> topics{{"t", indexes}};
    fetch.topics = Array(topics);
    EXPECT_EQ(listing_of(fetch, 5).has_value(), count == 1000);
  }

  for (const size_t count : {99U, 100U}) {
    std::vector<DescribeConfigsRequest::DescribeConfigsResource> resources(count);
    for (auto& each : resources) each.resource_type = 4;  // the defaults of all brokers
    DescribeConfigsRequest describe;
    describe.resources = resources;
    EXPECT_EQ(listing_of(describe, 1),
              count == 100 ? std::optional(ListingSource::zookeeper) : std::nullopt);
  }
}

TEST_F(GroupHandlersTest, TheConsumerProtocolIsOfferedWhileEveryBrokerHasIt) {
  start({{"offsets.topic.replication.factor", "1"}, {"offsets.topic.num.partitions", "1"}});
  make_topic("t");
  lead_offsets();
  JoiningHeartbeat before("before", "m"), after("after", "m");
  const auto beat = [&](const ConsumerGroupHeartbeatRequest& request) {
    return broker_->ask<ConsumerGroupHeartbeatResponse>(handle_consumer_group_heartbeat, request, 1)->response.error_code;
  };
  EXPECT_EQ(beat(before), ErrorCode::NONE);
  broker_->consumer_protocol_offered = false;
  EXPECT_EQ(beat(after), ErrorCode::UNSUPPORTED_VERSION);
  EXPECT_EQ(beat(before), ErrorCode::NONE) << "a group that uses it goes on";
}

}  // namespace
}  // namespace quokka
