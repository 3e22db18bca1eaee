#include "coord/controller/core.h"

#include <gtest/gtest.h>

#include "coord/controller/testing/core_harness.h"
#include "protocol/base/testing/schedules.h"
#include "protocol/records/producer_era.h"

namespace quokka {
namespace {

Replicas ids(std::initializer_list<int32_t> values) {
  Replicas made;
  for (int32_t value : values) made.push_back(BrokerId(value));
  return made;
}

// Three brokers, one topic "t" of two partitions, elected at controller epoch 1.
struct Cluster : CoreHarness {
  explicit Cluster(ControllerConfig config = ControllerConfig{BrokerId(1)}) : CoreHarness(config) {
    for (int32_t id : {1, 2, 3}) registered[BrokerId(id)] = BrokerEpoch(100 + id);
    add_topic("t", 1, {ids({1, 2, 3}), ids({2, 3, 1})});
    elect(ControllerEpoch(1));
    clear();
  }
  void add_topic(const std::string& name, uint64_t id, const std::vector<Replicas>& partitions) {
    TopicAssignment topic{name, TopicId{id, id}, {}, static_cast<int64_t>(id)};
    int32_t index = 0;
    for (const Replicas& replicas : partitions) topic.partitions[PartitionIndex(index++)].replicas = replicas;
    topics[name] = topic;
  }
  void clear() {
    lines.clear();
    sent.clear();
    state_writes = refused_writes = 0;
  }
  LeaderAndIsr at(int32_t partition) const { return states.at({"t", PartitionIndex(partition)}); }
  AlterIsr ask(int32_t partition, Replicas isr) const {
    const LeaderAndIsr state = at(partition);
    return AlterIsr{"t", {}, PartitionIndex(partition), state.leader_epoch, state.partition_epoch, std::move(isr), {}, state.recovering};
  }
  ErrorCode alter(int32_t broker, AlterIsr asked, int16_t version = 3) {
    handle(AlterPartitionRequested{{BrokerId(broker), registered.at(BrokerId(broker)), version, {with_epochs(std::move(asked))}}});
    EXPECT_TRUE(alter_answer);
    if (alter_answer->error != ErrorCode::NONE) return alter_answer->error;
    return alter_answer->partitions.at(0).error;
  }
  void brokers() { handle(BrokersChanged{live_brokers()}); }
  size_t line_of(const std::string& beginning) const {
    for (size_t i = 0; i < lines.size(); ++i)
      if (lines[i].starts_with(beginning)) return i;
    return lines.size();
  }
};

TEST(ControllerCore, AlterPartitionWritesAndTellsEverybody) {
  Cluster cluster;
  EXPECT_EQ(cluster.alter(1, cluster.ask(0, ids({1, 2}))), ErrorCode::NONE);
  EXPECT_EQ(cluster.at(0).isr, ids({1, 2}));
  EXPECT_EQ(cluster.at(0).leader_epoch, LeaderEpoch(0)) << "only the controller's own changes raise it";
  EXPECT_EQ(cluster.alter_answer->partitions[0].state.partition_epoch, PartitionEpoch(1));
  EXPECT_EQ(cluster.sent.size(), 1u);
  EXPECT_TRUE(std::holds_alternative<MetadataSend>(cluster.sent[0])) << "no LeaderAndIsr";
}

TEST(ControllerCore, ABrokerInMaintenanceLeadsOnlyWhileNoOtherReplicaCan) {
  Cluster cluster;
  const TopicPartition first{"t", PartitionIndex(0)};
  cluster.handle(MaintenanceChanged{{BrokerId(1)}});
  EXPECT_EQ(str(cluster.at(0)), "leader 2 epoch 1 isr 1,2,3");
  cluster.handle(ElectionsRequested{ElectionType::preferred, {first}});
  EXPECT_EQ(cluster.answered->at(first).error, ErrorCode::PREFERRED_LEADER_NOT_AVAILABLE);
  EXPECT_EQ(cluster.core->counts().preferred_replica_imbalance, 0u);
  for (const auto& [failed, leader] : {std::pair(2, 3), std::pair(3, 1)}) {
    cluster.registered.erase(BrokerId(failed));
    cluster.brokers();
    EXPECT_EQ(cluster.at(0).leader, BrokerId(leader));
  }
  cluster.registered[BrokerId(2)] = BrokerEpoch(200);
  cluster.brokers();
  ASSERT_EQ(cluster.alter(1, cluster.ask(0, ids({1, 2}))), ErrorCode::NONE);
  EXPECT_EQ(cluster.at(0).leader, BrokerId(2));
  cluster.handle(MaintenanceChanged{});
  EXPECT_EQ(cluster.at(0).leader, BrokerId(1));
}

TEST(ControllerCore, TheInSyncReplicaWithTheMostRoomLeads) {
  Cluster cluster;
  const TopicPartition first{"t", PartitionIndex(0)};
  const auto report = [&](int broker, SpaceLevel level) {
    const BrokerId id(broker);
    cluster.handle(LeaderAndIsrAnswered{id, cluster.registered.at(id), {{first, {ErrorCode::STALE_CONTROLLER_EPOCH, {}, level}}}});
    return cluster.at(0).leader.value;
  };
  EXPECT_EQ(report(2, SpaceLevel::low), 1);
  EXPECT_EQ(report(1, SpaceLevel::low), 3);
  EXPECT_EQ(cluster.state_changes.back().cause, "broker 1 has a full log directory");
  cluster.handle(ElectionsRequested{ElectionType::preferred, {first}});
  EXPECT_EQ(cluster.answered->at(first).error, ErrorCode::PREFERRED_LEADER_NOT_AVAILABLE);
  EXPECT_EQ(report(3, SpaceLevel::low), 3);
  EXPECT_EQ(report(3, SpaceLevel::critical), 1);
  EXPECT_EQ(report(2, SpaceLevel::ample), 2);
}

// Reports the access of a replica of t-0 to the object store, and returns the leader.
int32_t report_store(Cluster& cluster, int32_t broker, StoreAccess access, ReplicaLog log = {LeaderEpoch(0), {}, {}}) {
  const BrokerId id(broker);
  const ReplicaAnswer answer{ErrorCode::STALE_CONTROLLER_EPOCH, log, SpaceLevel::ample, access};
  cluster.handle(LeaderAndIsrAnswered{id, cluster.registered.at(id), {{{"t", PartitionIndex(0)}, answer}}});
  return cluster.at(0).leader.value;
}

TEST(ControllerCore, ALeaderWithoutTheStoreHandsOverOnlyToAnInSyncReplicaThatHasIt) {
  Cluster cluster;
  const TopicPartition first{"t", PartitionIndex(0)};
  ASSERT_EQ(cluster.alter(1, cluster.ask(0, ids({1, 2}))), ErrorCode::NONE);
  EXPECT_EQ(report_store(cluster, 1, StoreAccess::unusable), 1) << "broker 2 may be Kafka";
  EXPECT_EQ(report_store(cluster, 3, StoreAccess::usable), 1) << "broker 3 is not in sync";
  ASSERT_EQ(cluster.alter(1, cluster.ask(0, ids({1, 2, 3}))), ErrorCode::NONE);
  EXPECT_EQ(cluster.at(0).leader, BrokerId(3));
  EXPECT_EQ(cluster.at(0).isr, ids({1, 2, 3}));
  EXPECT_TRUE(cluster.state_changes.back().cause.starts_with("broker 1 cannot use remote storage"));
  for (const StoreAccess access : {StoreAccess::unusable, StoreAccess::doubtful, StoreAccess::usable}) {
    EXPECT_EQ(report_store(cluster, 1, access), 3);
    cluster.handle(ElectionsRequested{ElectionType::preferred, {first}});
    EXPECT_EQ(cluster.at(0).leader, BrokerId(access == StoreAccess::usable ? 1 : 3));
  }
}

TEST(ControllerCore, AnOutageOfTheWholeStoreMovesNoLeadership) {
  Cluster cluster;
  for (const StoreAccess access : {StoreAccess::usable, StoreAccess::doubtful, StoreAccess::unusable})
    for (const int32_t broker : {1, 2, 3}) report_store(cluster, broker, access);
  for (const StoreAccess access : {StoreAccess::doubtful, StoreAccess::usable})
    for (const int32_t broker : {3, 2, 1}) report_store(cluster, broker, access);
  EXPECT_EQ(cluster.state_writes, 0u);
}

TEST(ControllerCore, AFailoverPrefersAReplicaWithTheStoreButNeedsNone) {
  Cluster cluster;
  report_store(cluster, 2, StoreAccess::doubtful);
  report_store(cluster, 3, StoreAccess::usable);
  cluster.registered.erase(BrokerId(1));
  cluster.brokers();
  EXPECT_EQ(cluster.at(0).leader, BrokerId(3));
  report_store(cluster, 2, StoreAccess::unusable);
  cluster.registered.erase(BrokerId(3));
  cluster.brokers();
  EXPECT_EQ(cluster.at(0).leader, BrokerId(2));
}

TEST(ControllerCore, OnlyTheCurrentLeaderGetsAHigherEpochAndOnlyAfterAllReplicasHaveReported) {
  Cluster cluster;
  const auto raise = [&](int32_t broker, int32_t current, int32_t above) {
    AlterIsr asked{"t", {}, PartitionIndex(0), LeaderEpoch(current), {}, {}, {}};
    asked.leader_epoch_above = LeaderEpoch(above);
    return cluster.alter(broker, asked, 0);
  };
  for (const int32_t broker : {1, 2}) report_store(cluster, broker, StoreAccess::unknown);
  EXPECT_EQ(raise(1, 0, 40), ErrorCode::REPLICA_NOT_AVAILABLE);
  report_store(cluster, 3, StoreAccess::unknown, {});
  EXPECT_EQ(raise(1, 0, 40), ErrorCode::REPLICA_NOT_AVAILABLE) << "Apache Kafka does not describe its log";
  report_store(cluster, 3, StoreAccess::unknown);
  EXPECT_EQ(raise(2, 0, 40), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  EXPECT_EQ(raise(1, 0, INT32_MAX), ErrorCode::INVALID_REQUEST);
  EXPECT_EQ(cluster.state_writes, 0u);

  EXPECT_EQ(raise(1, 0, 40), ErrorCode::NONE);
  EXPECT_EQ(str(cluster.at(0)), "leader 1 epoch 41 isr 1,2,3");
  EXPECT_EQ(std::ranges::count_if(cluster.sent, [](const Send& send) { return std::holds_alternative<LeaderAndIsrSend>(send); }), 3);
  EXPECT_EQ(raise(1, 0, 90), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  EXPECT_EQ(raise(1, 41, 40), ErrorCode::NONE);
  EXPECT_EQ(cluster.state_writes, 1u);

  cluster.registered[BrokerId(3)] = BrokerEpoch(200);
  cluster.answers_where_logs_end = false;
  cluster.brokers();
  EXPECT_EQ(raise(1, 42, 90), ErrorCode::REPLICA_NOT_AVAILABLE) << "its disk may be another one now";
}

TEST(ControllerCore, M1ALeaderGetsTheNextEraWhileAReplicaIsOffline) {
  Cluster cluster;
  cluster.registered.erase(BrokerId(3));
  cluster.brokers();
  AlterIsr asked{"t", {}, PartitionIndex(0), cluster.at(0).leader_epoch, {}, {}, {}};
  asked.leader_epoch_above = one_era_later(asked.leader_epoch).value();
  EXPECT_EQ(cluster.alter(1, asked, 0), ErrorCode::NONE);
  EXPECT_EQ(cluster.alter(1, asked, 0), ErrorCode::NOT_LEADER_OR_FOLLOWER) << "a repeated request";
  EXPECT_EQ(era_of(cluster.at(0).leader_epoch), 1);
}

TEST(ControllerCore, AReassignmentThatExpectsAnotherAssignmentIsRejected) {
  Cluster cluster;
  const TopicPartition first{"t", PartitionIndex(0)};
  cluster.handle(ReassignmentsRequested{{{first, ids({1, 2}), Assignment{ids({3, 2, 1}), {}, {}}}}});
  EXPECT_EQ(cluster.answered->at(first).error, ErrorCode::REASSIGNMENT_IN_PROGRESS);
  EXPECT_EQ(cluster.state_writes, 0u);
}

TEST(ControllerCore, AlterPartitionRetryIsSuccessWithAStalePartitionEpoch_H12) {
  Cluster cluster;
  const AlterIsr asked = cluster.ask(0, ids({1, 2}));
  ASSERT_EQ(cluster.alter(1, asked), ErrorCode::NONE);
  cluster.clear();
  EXPECT_EQ(cluster.alter(1, asked), ErrorCode::NONE);
  EXPECT_EQ(cluster.state_writes, 0u);
  EXPECT_EQ(cluster.alter_answer->partitions[0].state.partition_epoch, PartitionEpoch(1));
  EXPECT_EQ(cluster.alter(1, AlterIsr{"t", {}, PartitionIndex(0), LeaderEpoch(0), PartitionEpoch(0), ids({1}), {}, false}),
            ErrorCode::INVALID_UPDATE_VERSION);
}

TEST(ControllerCore, AWithdrawalInvalidatesALateProposalOrRevealsIt_H11) {
  for (const bool comes_first : {true, false}) {
    Cluster cluster;
    ASSERT_EQ(cluster.alter(1, cluster.ask(0, ids({1}))), ErrorCode::NONE);
    const AlterIsr late = cluster.ask(0, ids({1, 2}));
    AlterIsr withdrawal = cluster.ask(0, ids({1}));
    withdrawal.is_withdrawal = true;
    EXPECT_EQ(cluster.alter(2, withdrawal), ErrorCode::INVALID_REQUEST);
    if (!comes_first) {
      ASSERT_EQ(cluster.alter(1, late), ErrorCode::NONE);
    }
    for (int copy = 0; copy < 2; ++copy) {
      ASSERT_EQ(cluster.alter(1, withdrawal), ErrorCode::NONE);
      const LeaderAndIsr told = cluster.alter_answer->partitions[0].state;
      EXPECT_EQ(told.partition_epoch, late.partition_epoch.next());
      EXPECT_EQ(told.isr, comes_first ? ids({1}) : late.isr);
    }
    EXPECT_EQ(cluster.alter(1, late), comes_first ? ErrorCode::INVALID_UPDATE_VERSION : ErrorCode::NONE);
  }
}

TEST(ControllerCore, AWithdrawalStoresTheOrderButNoOtherMembers) {
  Cluster cluster;
  for (const Replicas& isr : {ids({3, 2, 1}), ids({1})}) {
    AlterIsr withdrawal = cluster.ask(0, isr);
    withdrawal.is_withdrawal = true;
    ASSERT_EQ(cluster.alter(1, withdrawal), ErrorCode::NONE);
    EXPECT_EQ(cluster.at(0).isr, ids({3, 2, 1}));
  }
}

TEST(ControllerCore, AProposalWhoseWriteHasSucceededUnnoticedIsRetried) {
  Cluster cluster;
  const AlterIsr asked = cluster.ask(0, ids({1, 2}));
  LeaderAndIsr& stored = cluster.states.at({"t", PartitionIndex(0)});
  stored.isr = asked.isr;
  stored.partition_epoch = stored.partition_epoch.next();
  EXPECT_EQ(cluster.alter(1, asked), ErrorCode::REQUEST_TIMED_OUT);
  EXPECT_EQ(cluster.alter(1, asked), ErrorCode::NONE);
}

TEST(ControllerCore, AlterPartitionAheadOfUsMeansAnotherController_H13) {
  Cluster cluster;
  AlterIsr ahead = cluster.ask(0, ids({1, 2}));
  ahead.partition_epoch = PartitionEpoch(5);
  EXPECT_EQ(cluster.alter(1, ahead), ErrorCode::NOT_CONTROLLER);
  ahead = cluster.ask(0, ids({1, 2}));
  ahead.leader_epoch = LeaderEpoch(1);
  EXPECT_EQ(cluster.alter(1, ahead), ErrorCode::NOT_CONTROLLER);
  EXPECT_EQ(cluster.state_writes, 0u);
}

TEST(ControllerCore, AlterPartitionVersion0GetsNotControllerForTheWholeRequest) {
  Cluster cluster;
  AlterIsr ahead = cluster.ask(0, ids({1, 2}));
  ahead.leader_epoch = LeaderEpoch(1);
  cluster.alter(1, ahead, 1);
  EXPECT_EQ(cluster.alter_answer->error, ErrorCode::NONE);
  cluster.alter(1, ahead, 0);
  EXPECT_EQ(cluster.alter_answer->error, ErrorCode::NOT_CONTROLLER);
}

TEST(ControllerCore, AlterPartitionOfAnOldLeaderIsFenced) {
  Cluster cluster;
  const AlterIsr old = cluster.ask(0, ids({1, 2}));
  cluster.registered.erase(BrokerId(3));
  cluster.brokers();  // the controller removes 3 from the set: leader epoch 1
  EXPECT_EQ(cluster.alter(1, old), ErrorCode::FENCED_LEADER_EPOCH);
}

TEST(ControllerCore, AlterPartitionDuringRecovery_H15) {
  Cluster cluster;
  AlterIsr asked = cluster.ask(0, ids({1}));
  asked.recovering = true;
  EXPECT_EQ(cluster.alter(1, asked), ErrorCode::INVALID_REQUEST) << "recovered cannot become recovering";
  // Everybody but 1 leaves, 1 dies, 2 returns and is elected uncleanly.
  cluster.unclean_topics.insert("t");
  ASSERT_EQ(cluster.alter(1, cluster.ask(0, ids({1}))), ErrorCode::NONE);
  cluster.registered.erase(BrokerId(1));
  cluster.brokers();
  ASSERT_EQ(cluster.at(0).leader, BrokerId(2));
  ASSERT_TRUE(cluster.at(0).recovering);
  EXPECT_EQ(cluster.alter(2, cluster.ask(0, ids({2, 3}))), ErrorCode::INVALID_REQUEST) << "recovering leads alone";
  asked = cluster.ask(0, ids({2, 3}));
  asked.recovering = false;
  EXPECT_EQ(cluster.alter(2, asked), ErrorCode::NONE);
  EXPECT_FALSE(cluster.at(0).recovering);
}

TEST(ControllerCore, ALeaderOfKafka2GetsANewEpochWithARejectedProposal) {
  Cluster cluster;
  cluster.registered.erase(BrokerId(3));
  cluster.brokers();
  const LeaderAndIsr before = cluster.at(0);
  EXPECT_EQ(cluster.alter(1, cluster.ask(0, ids({1, 2, 3})), 0), ErrorCode::FENCED_LEADER_EPOCH);
  EXPECT_EQ(cluster.at(0).leader_epoch, before.leader_epoch.next());
  EXPECT_EQ(cluster.at(0).isr, before.isr);
  EXPECT_EQ(cluster.at(0).leader, before.leader);
}

TEST(ControllerCore, ALeaderOfKafka2IsNotGivenANewEpochForAnotherBrokersProposal) {
  Cluster cluster;
  const LeaderAndIsr before = cluster.at(0);
  EXPECT_EQ(cluster.alter(2, cluster.ask(0, ids({1, 2})), 0), ErrorCode::INVALID_REQUEST);
  EXPECT_EQ(cluster.at(0).leader_epoch, before.leader_epoch);
}

TEST(ControllerCore, AlterPartitionWithAMemberThatIsNotEligible_H16_H17) {
  Cluster cluster;
  cluster.with_eligibility.emplace(1);
  cluster.elect(ControllerEpoch(2));
  cluster.registered.erase(BrokerId(3));
  cluster.brokers();
  EXPECT_EQ(cluster.alter(1, cluster.ask(0, ids({1, 2, 3}))), ErrorCode::INELIGIBLE_REPLICA) << "not live";
  EXPECT_EQ(cluster.alter(1, cluster.ask(0, ids({1, 2, 3})), 1), ErrorCode::OPERATION_NOT_ATTEMPTED) << "as version 1 says it";
  cluster.registered[BrokerId(3)] = BrokerEpoch(200);
  cluster.brokers();
  AlterIsr asked = cluster.ask(0, ids({1, 2, 3}));
  asked.isr_epochs = {BrokerEpoch(101), BrokerEpoch(102), BrokerEpoch(103)};
  EXPECT_EQ(cluster.alter(1, asked), ErrorCode::INELIGIBLE_REPLICA) << "the leader saw another life of broker 3";
  asked.isr_epochs = {BrokerEpoch(101), BrokerEpoch(-1), BrokerEpoch(200)};
  EXPECT_EQ(cluster.alter(1, asked), ErrorCode::NONE);
  cluster.handle(ControlledShutdownRequested{BrokerId(3), BrokerEpoch(200)});
  EXPECT_EQ(cluster.alter(1, cluster.ask(0, ids({1, 2, 3}))), ErrorCode::INELIGIBLE_REPLICA) << "shutting down";
}

TEST(ControllerCore, AlterPartitionRefusesStrangersAndUnknowns) {
  Cluster cluster;
  EXPECT_EQ(cluster.alter(2, cluster.ask(0, ids({2, 3}))), ErrorCode::INVALID_REQUEST) << "2 does not lead it";
  EXPECT_EQ(cluster.alter(1, cluster.ask(0, ids({2, 3}))), ErrorCode::INVALID_REQUEST) << "without the leader";
  EXPECT_EQ(cluster.alter(1, cluster.ask(0, ids({1, 1}))), ErrorCode::INVALID_REQUEST);
  EXPECT_EQ(cluster.alter(1, cluster.ask(0, ids({1, 9}))), ErrorCode::INVALID_REQUEST);
  EXPECT_EQ(cluster.alter(1, cluster.ask(0, {})), ErrorCode::INVALID_REQUEST);
  AlterIsr unknown = cluster.ask(0, ids({1}));
  unknown.partition = PartitionIndex(7);
  EXPECT_EQ(cluster.alter(1, unknown), ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
  unknown.topic_id = TopicId{5, 5};
  EXPECT_EQ(cluster.alter(1, unknown), ErrorCode::UNKNOWN_TOPIC_ID);
  AlterIsr by_id = cluster.ask(0, ids({1, 2}));
  by_id.topic.clear();
  by_id.topic_id = TopicId{1, 1};
  EXPECT_EQ(cluster.alter(1, by_id), ErrorCode::NONE);
  cluster.registered[BrokerId(1)] = BrokerEpoch(90);
  EXPECT_EQ(cluster.alter(1, cluster.ask(0, ids({1}))), ErrorCode::STALE_BROKER_EPOCH);
  cluster.registered[BrokerId(8)] = BrokerEpoch(90);
  EXPECT_EQ(cluster.alter(8, cluster.ask(0, ids({1}))), ErrorCode::STALE_BROKER_EPOCH);
}

TEST(ControllerCore, AlterPartitionAtAStaleVersionIsTheLeadersToRepeat) {
  Cluster cluster;
  const AlterIsr asked = cluster.ask(0, ids({1, 2}));
  cluster.states[{"t", PartitionIndex(0)}].partition_epoch = PartitionEpoch(4);
  EXPECT_EQ(cluster.alter(1, asked), ErrorCode::INVALID_UPDATE_VERSION);
  EXPECT_EQ(cluster.core->picture().partition({"t", PartitionIndex(0)})->state->partition_epoch, PartitionEpoch(4)) << "read again";
}

TEST(ControllerCore, BounceSeenOnlyByEpochIsFailureAndStart_H32) {
  Cluster cluster;
  cluster.registered[BrokerId(1)] = BrokerEpoch(500);
  cluster.brokers();
  EXPECT_EQ(cluster.at(0).leader, BrokerId(2)) << "its leaderships move";
  EXPECT_EQ(cluster.at(0).isr, ids({2, 3}));
  EXPECT_EQ(cluster.at(1).isr, ids({2, 3}));
  bool everything = false;
  for (const Send& send : cluster.sent) {
    if (const auto* metadata = std::get_if<MetadataSend>(&send))
      for (const auto& [id, epoch] : metadata->to)
        if (id == BrokerId(1)) {
          EXPECT_EQ(epoch, BrokerEpoch(500));
          everything |= metadata->to.size() == 1 && metadata->has_all_topics;
        }
    if (const auto* leader = std::get_if<LeaderAndIsrSend>(&send); leader != nullptr && leader->to == BrokerId(1)) {
      EXPECT_EQ(leader->to_epoch, BrokerEpoch(500));
      EXPECT_EQ(leader->topics.at(0).partitions.size(), 2u);
    }
  }
  EXPECT_TRUE(everything) << "it knows nothing yet";
}

TEST(ControllerCore, ABounceThatNoControllerSawIsFailureAndStart_H32) {
  Cluster cluster;
  const LeaderAndIsr led_by_one = cluster.at(0);
  ASSERT_EQ(led_by_one.leader, BrokerId(1));
  cluster.registered[BrokerId(1)] = BrokerEpoch(500);
  cluster.in_sync_since = {{BrokerId(1), BrokerEpoch(500)}, {BrokerId(2), BrokerEpoch(500)}, {BrokerId(3), BrokerEpoch(500)}};
  cluster.elect(ControllerEpoch(2));
  EXPECT_EQ(cluster.at(0), led_by_one) << "it has been made leader in this life";
  cluster.in_sync_since[BrokerId(1)] = BrokerEpoch(499);
  cluster.elect(ControllerEpoch(3));
  EXPECT_EQ(cluster.at(0).leader, BrokerId(2)) << "its leaderships move";
  EXPECT_EQ(cluster.at(0).isr, ids({2, 3}));
  EXPECT_EQ(cluster.at(1).isr, ids({2, 3}));
  EXPECT_NE(cluster.core->picture().broker(BrokerId(1)), nullptr);
}

TEST(ControllerCore, AfterABounceOfAllThatNoControllerSawEverybodyLeadsInANewEpoch_H32) {
  Cluster cluster;
  const LeaderEpoch before = cluster.at(0).leader_epoch;
  for (auto& [id, epoch] : cluster.registered) {
    epoch = BrokerEpoch(500 + id.value);
    cluster.in_sync_since[id] = BrokerEpoch(400);
  }
  cluster.elect(ControllerEpoch(2));
  EXPECT_EQ(cluster.at(0).leader, BrokerId(1)) << "in sync, as all are";
  EXPECT_GT(cluster.at(0).leader_epoch, before);
  EXPECT_EQ(cluster.at(0).isr, ids({1, 2, 3}));
}

TEST(ControllerCore, TheOnlyReplicaLeadsInANewEpochAfterItsBrokerRestarted_H32) {
  Cluster cluster;
  cluster.add_topic("alone", 2, {ids({1})});
  cluster.read_topics();
  const LeaderAndIsr& state = cluster.states.at({"alone", PartitionIndex(0)});
  const LeaderEpoch before = state.leader_epoch;
  ASSERT_EQ(state.leader, BrokerId(1));
  cluster.clear();
  cluster.registered[BrokerId(1)] = BrokerEpoch(500);
  cluster.on_write = [](const TopicPartition& tp, const std::optional<LeaderAndIsr>&, const LeaderAndIsr& written) {
    EXPECT_TRUE(tp.topic != "alone" || written.leader == BrokerId(1)) << "nobody is told that it has no leader";
  };
  cluster.brokers();
  EXPECT_EQ(state.leader, BrokerId(1));
  EXPECT_EQ(state.leader_epoch, before.next());
  EXPECT_LT(cluster.line_of("leader-and-isr to 1@500"), cluster.lines.size());
}

TEST(ControllerCore, AllUncleanElectionsOfOneChangeAreAllowed) {
  Cluster cluster;
  cluster.answers_where_logs_end = false;
  cluster.add_topic("a", 2, {ids({1, 2}), ids({1, 3})});
  cluster.add_topic("b", 3, {ids({1, 3})});
  cluster.unclean_topics = {"a", "b"};
  cluster.read_topics();
  for (const char* topic : {"a", "b"})
    for (auto& [tp, state] : cluster.states)
      if (tp.topic == topic) state.isr = ids({1});
  cluster.elect(ControllerEpoch(2));
  cluster.registered.erase(BrokerId(1));
  cluster.registered[BrokerId(3)] = BrokerEpoch(500);  // it comes back only after the first decisions
  cluster.brokers();
  EXPECT_EQ(cluster.states.at({"a", PartitionIndex(0)}).leader, BrokerId(2));
  EXPECT_EQ(cluster.states.at({"a", PartitionIndex(1)}).leader, BrokerId(3));
  EXPECT_EQ(cluster.states.at({"b", PartitionIndex(0)}).leader, BrokerId(3));
}

TEST(ControllerCore, LiveBrokersAreToldBeforeLeaders_H37) {
  Cluster cluster;
  cluster.registered.erase(BrokerId(1));
  cluster.clear();
  cluster.elect(ControllerEpoch(2));
  EXPECT_TRUE(cluster.lines.front().starts_with("metadata to"));
  EXPECT_LT(cluster.line_of("metadata to"), cluster.line_of("leader-and-isr to"));
  cluster.clear();
  cluster.registered[BrokerId(1)] = BrokerEpoch(300);
  cluster.brokers();
  EXPECT_LT(cluster.line_of("metadata to 1@300"), cluster.line_of("leader-and-isr to 1@300"));
  EXPECT_LT(cluster.line_of("metadata to 2@102"), cluster.line_of("leader-and-isr to 2@102"));
}

TEST(ControllerCore, ClientsHearOfARestartedLeaderOnlyAfterItHasItsRole) {
  Cluster cluster;
  cluster.add_topic("u", 2, {ids({3})});
  cluster.read_topics();
  cluster.registered.erase(BrokerId(3));
  cluster.brokers();
  const auto announced_leader = [&] {
    BrokerId leader = kNoLeader;
    for (const Send& send : cluster.sent)
      if (const auto* metadata = std::get_if<MetadataSend>(&send))
        for (const TopicView& topic : metadata->update->topics)
          if (topic.name == "u") leader = std::max(leader, topic.partitions[0].leader);
    return leader;
  };
  cluster.clear();
  cluster.answers_where_logs_end = false;
  cluster.registered[BrokerId(3)] = BrokerEpoch(300);
  cluster.brokers();
  ASSERT_EQ(cluster.states.at({"u", PartitionIndex(0)}).leader, BrokerId(3));
  cluster.registered[BrokerId(4)] = BrokerEpoch(400);
  cluster.brokers();
  cluster.handle(LeaderAndIsrAnswered{BrokerId(2), BrokerEpoch(102), {}});
  cluster.handle(LeaderAndIsrAnswered{BrokerId(3), BrokerEpoch(103), {}});
  EXPECT_EQ(announced_leader(), kNoLeader);
  cluster.handle(LeaderAndIsrAnswered{BrokerId(3), BrokerEpoch(300), {}});
  EXPECT_EQ(announced_leader(), BrokerId(3));
}

TEST(ControllerCore, WritesAreProposedAtTheVersionRead) {
  Cluster cluster;
  cluster.states[{"t", PartitionIndex(0)}].partition_epoch = PartitionEpoch(7);
  cluster.states[{"t", PartitionIndex(0)}].isr = ids({1, 3});
  cluster.registered.erase(BrokerId(1));
  cluster.brokers();
  EXPECT_EQ(cluster.refused_writes, 1u);
  EXPECT_EQ(cluster.at(0).leader, BrokerId(3)) << "decided again on what is there";
  EXPECT_EQ(cluster.at(0).partition_epoch, PartitionEpoch(8));
}

TEST(ControllerCore, DeletionWaitsForAbsentBrokersAndSaysSo) {
  Cluster cluster;
  cluster.registered.erase(BrokerId(3));
  cluster.brokers();
  cluster.deletions.insert("t");
  cluster.handle(deletion_of(cluster.deletions));
  EXPECT_EQ(cluster.core->deletion_waits_for("t"), std::set<BrokerId>{BrokerId(3)});
  EXPECT_EQ(cluster.core->counts().topics_ineligible_to_delete, 1u);
  const ReplicaAnswers done = {{{"t", PartitionIndex(0)}, ErrorCode::NONE}, {{"t", PartitionIndex(1)}, ErrorCode::NONE}};
  cluster.handle(StopReplicaAnswered{BrokerId(1), BrokerEpoch(101), done});
  cluster.handle(StopReplicaAnswered{BrokerId(2), BrokerEpoch(99), done});
  EXPECT_TRUE(cluster.topics.contains("t"));
  cluster.handle(StopReplicaAnswered{BrokerId(2), BrokerEpoch(102), done});
  EXPECT_TRUE(cluster.topics.contains("t")) << "3 still has its replicas";
  cluster.clear();
  cluster.registered[BrokerId(3)] = BrokerEpoch(200);
  cluster.brokers();
  EXPECT_NE(cluster.line_of("stop-replica to 3@200: t-0 epoch -2 remove; t-1 epoch -2 remove"), cluster.lines.size());
  EXPECT_EQ(cluster.line_of("leader-and-isr"), cluster.lines.size()) << "nobody hosts a topic that is being deleted";
  cluster.handle(StopReplicaAnswered{BrokerId(3), BrokerEpoch(200), done});
  EXPECT_FALSE(cluster.topics.contains("t"));
  EXPECT_FALSE(cluster.deletions.contains("t"));
  EXPECT_EQ(cluster.core->picture().topic("t"), nullptr);
}

TEST(ControllerCore, AnAnswerToAnEarlierStopReplicaDeletesNothing) {
  Cluster cluster;
  cluster.handle(StopReplicaAnswered{BrokerId(1), BrokerEpoch(101), {{{"t", PartitionIndex(0)}, ErrorCode::NONE}}});
  EXPECT_TRUE(cluster.topics.contains("t"));
  cluster.registered.erase(BrokerId(3));
  cluster.brokers();
  cluster.handle(deletion_of({"t"}));
  cluster.handle(StopReplicaAnswered{BrokerId(1), BrokerEpoch(101), {{{"t", PartitionIndex(0)}, ErrorCode::KAFKA_STORAGE_ERROR}}});
  EXPECT_TRUE(cluster.core->deletion_waits_for("t").contains(BrokerId(1)));
  cluster.handle(StopReplicaAnswered{BrokerId(1), BrokerEpoch(101), {{{"t", PartitionIndex(0)}, ErrorCode::NONE}}});
  EXPECT_TRUE(cluster.core->deletion_waits_for("t").contains(BrokerId(1))) << "it was not asked again";
}

TEST(ControllerCore, TopicIsRemovedByHandAndCreatedAgain_H28) {
  Cluster cluster;
  cluster.add_topic("t", 9, {ids({3, 2})});
  cluster.states.clear();
  cluster.handle(TopicChanged{"t", cluster.topics["t"]});
  EXPECT_LT(cluster.line_of("stop-replica to 3@103: t-0 epoch -2; t-1 epoch -2"), cluster.line_of("leader-and-isr to 3@103: t-0"));
  EXPECT_NE(cluster.line_of("leader-and-isr to 3@103: t-0"), cluster.lines.size());
  EXPECT_EQ(cluster.at(0).leader, BrokerId(3));
  EXPECT_EQ(cluster.at(0).leader_epoch, LeaderEpoch(0));
  EXPECT_EQ(*cluster.core->picture().topic_name(TopicId{9, 9}), "t");
  EXPECT_EQ(cluster.core->picture().topic_name(TopicId{1, 1}), nullptr);
}

TEST(ControllerCore, TopicsThatVanishAreForgottenByBrokers) {
  Cluster cluster;
  cluster.topics.clear();
  cluster.read_topics();
  const std::vector<std::string> expected = {"metadata to 1@101 2@102 3@103: brokers 1 2 3; t-0 leader -2 epoch 0 isr ; t-1 leader -2 epoch 0 isr ",
                                             "stop-replica to 1@101: t-0 epoch -2; t-1 epoch -2", "stop-replica to 2@102: t-0 epoch -2; t-1 epoch -2",
                                             "stop-replica to 3@103: t-0 epoch -2; t-1 epoch -2"};
  EXPECT_EQ(cluster.lines, expected) << "the logs stay: the znodes may have been removed by mistake";
}

TEST(ControllerCore, TopicsThatVanishedWhileThereWasNoControllerAreForgotten) {
  Cluster cluster;
  ControllerElected elected;
  elected.controller_epoch = ControllerEpoch(2);
  elected.brokers = cluster.live_brokers();
  elected.vanished.push_back(cluster.topics["t"]);
  cluster.clear();
  cluster.core.emplace(ControllerConfig{BrokerId(1)});
  cluster.handle(elected);
  EXPECT_NE(cluster.line_of("stop-replica to 3@103: t-0 epoch -2; t-1 epoch -2"), cluster.lines.size());
  EXPECT_EQ(cluster.core->picture().topic("t"), nullptr);
}

TEST(ControllerCore, WhatAToolDropsFromATopicsZnodeIsWrittenBack_H28) {
  Cluster cluster;
  cluster.registered.erase(BrokerId(3));
  cluster.brokers();
  cluster.registered[BrokerId(4)] = BrokerEpoch(104);
  cluster.brokers();
  cluster.handle(ReassignmentsRequested{{{{"t", PartitionIndex(0)}, ids({1, 4})}}});
  TopicAssignment& znode = cluster.topics["t"];
  const Assignment moving = znode.partitions[PartitionIndex(0)];
  ASSERT_TRUE(is_reassigned(moving));
  znode.id = {};
  znode.partitions[PartitionIndex(0)] = {moving.replicas, {}, {}};
  znode.partitions[PartitionIndex(2)].replicas = ids({2, 1});
  cluster.clear();
  cluster.handle(TopicChanged{"t", znode});
  EXPECT_EQ(cluster.lines.at(0), "repair t id 1 0 replicas 1,4,2,3 adding 4 removing 2,3") << "before anything else";
  EXPECT_EQ(znode.id, (TopicId{1, 1}));
  EXPECT_EQ(cluster.at(2).leader, BrokerId(2)) << "the partition that the tool added";
  cluster.clear();
  cluster.handle(TopicChanged{"t", znode});
  EXPECT_TRUE(cluster.lines.empty());
  // A controller that does not know the topic has made up an id.
  znode.id = TopicId{7, 7};
  cluster.handle(TopicChanged{"t", znode});
  EXPECT_EQ(znode.id, (TopicId{1, 1}));
}

TEST(ControllerCore, ATopicWithoutIdGetsTheOneThatItsReplicasKnow_H28) {
  Cluster cluster;
  const auto id_of = [&](const std::string& name, bool was_led, TopicId known) {
    cluster.add_topic(name, 50, {ids({1, 2})});
    TopicAssignment& topic = cluster.topics[name];
    topic.id = {};
    topic.was_led = was_led;
    topic.known_id = known;
    topic.new_id = TopicId{cluster.topics.size() + 100, 0};
    cluster.clear();
    cluster.read_topics();
    EXPECT_TRUE(cluster.lines.at(0).starts_with("repair " + name)) << "nobody is told of an id that is not written";
    EXPECT_EQ(cluster.core->picture().topic(name)->id, topic.id);
    return topic.id;
  };
  EXPECT_EQ(id_of("lost", true, TopicId{5, 5}), (TopicId{5, 5}));
  EXPECT_EQ(id_of("anew", false, TopicId{6, 6}), (TopicId{103, 0})) << "an older topic of the name had that id";
  EXPECT_EQ(id_of("unknown", true, TopicId{}), (TopicId{104, 0}));
}

TEST(ControllerCore, ACopyOfATopicsZnodeDoesNotKeepTheId) {
  Cluster cluster;
  cluster.add_topic("copy", 1, {ids({1, 2})});
  cluster.topics["copy"].new_id = TopicId{9, 9};
  cluster.read_topics();
  EXPECT_EQ(cluster.topics["copy"].id, (TopicId{9, 9}));
  EXPECT_EQ(*cluster.core->picture().topic_name(TopicId{1, 1}), "t");
}

TEST(ControllerCore, AStateThatSomebodyRemovedIsWrittenAgainAsItWas_A20) {
  Cluster cluster;
  ASSERT_EQ(cluster.alter(1, cluster.ask(0, ids({1, 2}))), ErrorCode::NONE);
  cluster.states.clear();
  cluster.registered.erase(BrokerId(1));
  cluster.registered.erase(BrokerId(2));
  cluster.brokers();
  EXPECT_EQ(cluster.at(0).leader, BrokerId(-1)) << "3 lacks records, which a first election would not know";
  EXPECT_EQ(cluster.at(0).isr, ids({1, 2}));
  EXPECT_GT(cluster.at(0).leader_epoch, LeaderEpoch(0)) << "brokers refuse a lower one";
  // The proposal of a leader finds it, too.
  cluster.registered[BrokerId(2)] = BrokerEpoch(400);
  cluster.brokers();
  for (int i = 0; i < 2; ++i) cluster.handle(LogInquiryHalfOver{});
  ASSERT_EQ(cluster.at(0).leader, BrokerId(2));
  const AlterIsr asked = cluster.ask(0, ids({2, 3}));
  const LeaderEpoch before = cluster.at(0).leader_epoch;
  cluster.states.clear();
  EXPECT_EQ(cluster.alter(2, asked), ErrorCode::INVALID_UPDATE_VERSION);
  EXPECT_EQ(cluster.at(0).leader, BrokerId(2));
  EXPECT_GT(cluster.at(0).leader_epoch, before);
}

TEST(ControllerCore, AStateThatIsMendedCountsFromThenOn_A20) {
  Cluster cluster;
  const TopicPartition first{"t", PartitionIndex(0)};
  ControllerElected elected;
  elected.controller_epoch = ControllerEpoch(2);
  elected.brokers = cluster.live_brokers();
  elected.topics = {cluster.topics["t"]};
  elected.states = cluster.states;
  elected.states.erase(first);
  elected.unreadable = {first};
  cluster.core.emplace(ControllerConfig{BrokerId(1)});
  cluster.handle(elected);
  EXPECT_TRUE(cluster.core->picture().unreadable().contains(first));
  cluster.registered[BrokerId(1)] = BrokerEpoch(400);
  cluster.brokers();
  ASSERT_EQ(cluster.at(0).leader, BrokerId(1)) << "nobody could write that it had failed";
  cluster.handle(PartitionStatesRepaired{{{first, cluster.states[first]}}});
  EXPECT_TRUE(cluster.core->picture().unreadable().empty());
  EXPECT_EQ(cluster.at(0).leader, BrokerId(2)) << "who failed may lack records";
  EXPECT_EQ(cluster.at(0).isr, ids({2, 3}));
  EXPECT_NE(cluster.line_of("leader-and-isr to 1@400: t-0 leader 2"), cluster.lines.size());
}

// ---- The most complete log leads

TEST(ControllerCore, H32AfterAFailureOfAllTheReplicaThatLostNothingLeads) {
  Cluster cluster;
  const TopicPartition tp{"t", PartitionIndex(0)};
  cluster.logs = {{{BrokerId(1), tp}, {{}, LeaderEpoch(0), Offset(7)}},
                  {{BrokerId(2), tp}, {{}, LeaderEpoch(0), Offset(9)}},
                  {{BrokerId(3), tp}, {{}, LeaderEpoch(0), Offset(9)}}};
  cluster.registered.clear();
  cluster.brokers();
  EXPECT_EQ(cluster.at(0).isr, ids({1, 2, 3}));
  cluster.registered = {{BrokerId(1), BrokerEpoch(201)}, {BrokerId(3), BrokerEpoch(203)}};
  cluster.brokers();
  EXPECT_EQ(cluster.at(0).leader, BrokerId(-1)) << "broker 2 may have more";
  EXPECT_TRUE(cluster.core->has_inquiries_to_end());
  cluster.registered[BrokerId(2)] = BrokerEpoch(202);
  cluster.brokers();
  EXPECT_EQ(cluster.at(0).leader, BrokerId(2));
  EXPECT_EQ(cluster.at(0).isr, ids({2, 3}));
  EXPECT_GT(cluster.at(0).leader_epoch, LeaderEpoch(100));
  EXPECT_FALSE(cluster.core->has_inquiries_to_end());
}

TEST(ControllerCore, H32AReplicaThatDoesNotComeBackIsNotWaitedForLong) {
  Cluster cluster;
  cluster.registered.clear();
  cluster.brokers();
  cluster.registered[BrokerId(3)] = BrokerEpoch(203);
  cluster.brokers();
  cluster.handle(LogInquiryHalfOver{});
  EXPECT_EQ(cluster.at(0).leader, BrokerId(-1)) << "it may have been asked just now";
  cluster.handle(LogInquiryHalfOver{});
  EXPECT_EQ(cluster.at(0).leader, BrokerId(3));
  EXPECT_EQ(cluster.at(0).isr, ids({3}));
}

// ZooKeeper was restored from a backup.

struct RestoredCluster : Cluster {
  RestoredCluster() { answers_where_logs_end = false; }
  void tell_end(int32_t broker, int32_t newest_epoch, int32_t last_epoch, int64_t end) {
    const ReplicaLog log{LeaderEpoch(newest_epoch), LeaderEpoch(last_epoch), Offset(end)};
    handle(LeaderAndIsrAnswered{
        BrokerId(broker), registered.at(BrokerId(broker)), {{{"t", PartitionIndex(0)}, {ErrorCode::STALE_CONTROLLER_EPOCH, log}}}});
  }
};

TEST(ControllerCore, H21TheMostCompleteLogLeadsWhenLogsAreNewerThanTheState) {
  RestoredCluster cluster;
  const LeaderEpoch stored = cluster.at(0).leader_epoch;
  cluster.tell_end(3, 9, 9, 900);
  EXPECT_EQ(cluster.at(0).leader, BrokerId(-1)) << "any of the others may have more";
  EXPECT_GT(cluster.at(0).leader_epoch, LeaderEpoch(9)) << "Kafka would elect in the next one";
  EXPECT_LT(cluster.line_of("leader-and-isr to 1@101"), cluster.lines.size()) << "they are asked";
  cluster.tell_end(1, stored.value, stored.value, 950);
  EXPECT_EQ(cluster.at(0).leader, BrokerId(-1));
  cluster.tell_end(2, 9, 9, 901);
  EXPECT_EQ(cluster.at(0).leader, BrokerId(2));
  EXPECT_GT(cluster.at(0).leader_epoch, LeaderEpoch(1'000'000)) << "above all that replicas know";
  EXPECT_EQ(cluster.at(0).isr, ids({2}));
  EXPECT_TRUE(cluster.core->inquiries().empty());
  cluster.tell_end(3, 10, 9, 900);
  EXPECT_EQ(cluster.at(0).leader, BrokerId(2)) << "an answer like any other";
  EXPECT_EQ(cluster.at(1).leader, BrokerId(2)) << "the other partition is as it was";
}

TEST(ControllerCore, H21AnAbsentReplicaIsWaitedForUnlessSomebodyAsksForAnUncleanElection) {
  for (const bool asked : {false, true}) {
    RestoredCluster cluster;
    cluster.registered.erase(BrokerId(1));
    cluster.brokers();
    cluster.tell_end(3, 9, 9, 900);
    cluster.tell_end(2, 9, 8, 950);
    EXPECT_EQ(cluster.at(0).leader, BrokerId(-1));
    const TopicPartition tp{"t", PartitionIndex(0)};
    cluster.handle(ElectionsRequested{ElectionType::preferred, {tp}});
    EXPECT_EQ(cluster.answered->at(tp).error, ErrorCode::ELIGIBLE_LEADERS_NOT_AVAILABLE);
    if (asked) {
      cluster.handle(ElectionsRequested{ElectionType::unclean, {tp}});
      EXPECT_EQ(cluster.answered->at(tp).error, ErrorCode::NONE);
    } else {
      cluster.registered[BrokerId(1)] = BrokerEpoch(400);
      cluster.brokers();
      EXPECT_EQ(cluster.at(0).leader, BrokerId(-1)) << "it has not answered";
      cluster.tell_end(1, 3, 3, 100);
    }
    EXPECT_EQ(cluster.at(0).leader, BrokerId(3));
    EXPECT_GT(cluster.at(0).leader_epoch, LeaderEpoch(1'000'000));
  }
}

TEST(ControllerCore, H21TheConfigOfABackupAllowsNoUncleanElection) {
  RestoredCluster cluster;
  cluster.unclean_topics.insert("t");
  cluster.registered.erase(BrokerId(1));
  cluster.brokers();
  cluster.tell_end(3, 9, 9, 900);
  EXPECT_EQ(cluster.at(0).leader, BrokerId(-1)) << "broker 2 will answer";
  cluster.tell_end(2, 9, 9, 900);
  EXPECT_EQ(cluster.at(0).leader, BrokerId(-1));
  cluster.handle(ElectionsRequested{ElectionType::unclean, {{"t", PartitionIndex(0)}}});
  EXPECT_EQ(cluster.at(0).leader, BrokerId(2));
  EXPECT_EQ(cluster.at(0).isr, ids({2, 3})) << "both logs end alike";
}

TEST(ControllerCore, RebalanceOnlyAboveThePercentage) {
  ControllerConfig config{BrokerId(1)};
  config.leader_imbalance_percent = 50;
  Cluster cluster(config);
  EXPECT_EQ(*cluster.wake_at, MonoTime{} + Duration::seconds(5));
  cluster.add_topic("u", 2, {ids({1, 2})});
  cluster.read_topics();
  // 1 prefers t-0 and u-0; one of the two led by 2 is half, not more.
  LeaderAndIsr& state = cluster.states[{"t", PartitionIndex(0)}];
  state.leader = BrokerId(2);
  cluster.elect(ControllerEpoch(2));
  const size_t writes = cluster.state_writes;
  cluster.handle(LeaderImbalanceCheckDue{MonoTime{} + Duration::seconds(5)});
  EXPECT_EQ(cluster.state_writes, writes);
  EXPECT_EQ(*cluster.wake_at, MonoTime{} + Duration::seconds(305));
  cluster.states[{"u", PartitionIndex(0)}].leader = BrokerId(2);
  cluster.elect(ControllerEpoch(3));
  cluster.handle(LeaderImbalanceCheckDue{MonoTime{} + Duration::seconds(4)});
  EXPECT_EQ(cluster.at(0).leader, BrokerId(2)) << "too early";
  cluster.handle(LeaderImbalanceCheckDue{MonoTime{} + Duration::seconds(5)});
  EXPECT_EQ(cluster.at(0).leader, BrokerId(1));
}

TEST(ControllerCore, AShuttingDownLeaderIsNotReplacedUncleanly) {
  Cluster cluster;
  cluster.unclean_topics.insert("t");
  ASSERT_EQ(cluster.alter(1, cluster.ask(0, ids({1}))), ErrorCode::NONE);
  cluster.handle(ControlledShutdownRequested{BrokerId(1), BrokerEpoch(101)});
  ASSERT_TRUE(cluster.shutdown_answer);
  EXPECT_EQ(cluster.shutdown_answer->remaining, (std::vector<TopicPartition>{{"t", PartitionIndex(0)}}));
  const TopicPartition first{"t", PartitionIndex(0)};
  cluster.handle(ElectionsRequested{ElectionType::unclean, {first}});
  EXPECT_EQ(cluster.answered->at(first).error, ErrorCode::ELIGIBLE_LEADERS_NOT_AVAILABLE);
  cluster.registered.erase(BrokerId(3));
  cluster.brokers();
  EXPECT_EQ(cluster.at(0).leader, BrokerId(1)) << "it still has every record and still serves";
  cluster.registered.erase(BrokerId(1));
  cluster.brokers();
  EXPECT_EQ(cluster.at(0).leader, BrokerId(2));
  EXPECT_TRUE(cluster.at(0).recovering);
  EXPECT_EQ(cluster.core->counts().unclean_leader_elections, 1u);
}

TEST(ControllerCore, CountsAsKafkaDoes) {
  Cluster cluster;
  const auto counts = [&] { return cluster.core->counts(); };
  EXPECT_EQ(counts().active_brokers, 3u);
  EXPECT_EQ(counts().topics, 1u);
  EXPECT_EQ(counts().partitions, 2u);
  EXPECT_EQ(counts().offline_partitions, 0u);
  EXPECT_EQ(counts().preferred_replica_imbalance, 0u);
  cluster.add_topic("alone", 2, {ids({3})});
  cluster.read_topics();
  cluster.handle(ControlledShutdownRequested{BrokerId(3), BrokerEpoch(103)});
  EXPECT_EQ(counts().offline_partitions, 0u) << "a leader that shuts down and has no other replica still serves";
  cluster.registered.erase(BrokerId(3));
  cluster.brokers();
  EXPECT_EQ(counts().offline_partitions, 1u);
  EXPECT_EQ(counts().preferred_replica_imbalance, 1u) << "no leader is not the preferred one";
  cluster.add_topic("unborn", 3, {ids({3})});
  cluster.read_topics();
  EXPECT_EQ(counts().topics, 3u);
  EXPECT_EQ(counts().partitions, 3u) << "one that never had a leader is new, not offline";
  EXPECT_EQ(counts().offline_partitions, 1u);
  cluster.registered.erase(BrokerId(1));
  cluster.brokers();
  EXPECT_EQ(counts().active_brokers, 1u);
  EXPECT_EQ(counts().preferred_replica_imbalance, 2u) << "t-0 is led by 2";
  cluster.deletions.insert("alone");
  cluster.handle(deletion_of(cluster.deletions));
  EXPECT_EQ(counts().topics_to_delete, 1u);
  EXPECT_EQ(counts().topics_ineligible_to_delete, 1u);
  EXPECT_EQ(counts().offline_partitions, 0u) << "nobody misses what is being deleted";
  EXPECT_EQ(counts().preferred_replica_imbalance, 1u);
}

TEST(ControllerCore, APartitionThatMovesIsImbalancedOnlyOnceItsNewPreferredLeaderIsInSync) {
  Cluster cluster;
  cluster.registered[BrokerId(4)] = BrokerEpoch(104);
  cluster.brokers();
  cluster.handle(ReassignmentsRequested{{{{"t", PartitionIndex(0)}, ids({4, 2})}}});
  EXPECT_EQ(cluster.core->picture().partition({"t", PartitionIndex(0)})->assignment.replicas.front(), BrokerId(4));
  EXPECT_EQ(cluster.core->counts().preferred_replica_imbalance, 0u);
  const LeaderAndIsr led_by_one{BrokerId(1), {}, ids({1, 2, 4}), false, {}, {}};
  EXPECT_FALSE(has_preferred_leader({ids({4, 2, 1}), ids({4}), ids({1})}, led_by_one)) << "it could lead";
  EXPECT_TRUE(has_preferred_leader({ids({1, 4, 2}), ids({4}), ids({2})}, led_by_one));
}

TEST(ControllerCore, ControlledShutdownErrors) {
  Cluster cluster;
  auto error = [&](int32_t broker, int64_t epoch) {
    cluster.handle(ControlledShutdownRequested{BrokerId(broker), BrokerEpoch(epoch)});
    return cluster.shutdown_answer->error;
  };
  EXPECT_EQ(error(9, -1), ErrorCode::BROKER_NOT_AVAILABLE);
  EXPECT_EQ(error(9, 5), ErrorCode::UNKNOWN_SERVER_ERROR);
  EXPECT_EQ(error(1, 5), ErrorCode::STALE_BROKER_EPOCH);
  EXPECT_EQ(cluster.state_writes, 0u);
  EXPECT_EQ(error(1, -1), ErrorCode::NONE);
}

TEST(ControllerCore, LostDirectoryMovesLeadershipAndComesBackWithTheBroker) {
  Cluster cluster;
  cluster.handle(LogDirsFailed{{BrokerId(1)}});
  EXPECT_EQ(cluster.line_of("leader-and-isr to 1@101"), 0u);
  cluster.handle(LeaderAndIsrAnswered{
      BrokerId(1), BrokerEpoch(101), {{{"t", PartitionIndex(0)}, ErrorCode::KAFKA_STORAGE_ERROR}, {{"t", PartitionIndex(1)}, ErrorCode::NONE}}});
  EXPECT_EQ(cluster.at(0).leader, BrokerId(2));
  EXPECT_EQ(cluster.at(0).isr, ids({2, 3}));
  EXPECT_EQ(cluster.at(1).isr, ids({2, 3, 1}));
  cluster.handle(LeaderAndIsrAnswered{BrokerId(1), BrokerEpoch(7), {{{"t", PartitionIndex(1)}, ErrorCode::KAFKA_STORAGE_ERROR}}});
  EXPECT_EQ(cluster.at(1).isr, ids({2, 3, 1})) << "an answer of another life";
  cluster.registered[BrokerId(1)] = BrokerEpoch(400);
  cluster.brokers();
  EXPECT_EQ(cluster.core->picture().offline_dirs(BrokerId(1)), nullptr);
}

TEST(ControllerCore, AnOfflineReplicaIsForgottenOnceItsBrokerHasRemovedIt) {
  const TopicPartition tp{"t", PartitionIndex(0)};
  for (const ErrorCode error : {ErrorCode::NONE, ErrorCode::KAFKA_STORAGE_ERROR}) {
    Cluster cluster;
    cluster.handle(LeaderAndIsrAnswered{BrokerId(1), BrokerEpoch(101), {{tp, ErrorCode::KAFKA_STORAGE_ERROR}}});
    cluster.handle(StopReplicaAnswered{BrokerId(1), BrokerEpoch(101), {{tp, ErrorCode::NONE}}});
    EXPECT_FALSE(cluster.core->picture().is_online(BrokerId(1), tp)) << "it is still assigned";
    cluster.handle(ReassignmentsRequested{{{tp, ids({2, 3})}}});
    cluster.handle(StopReplicaAnswered{BrokerId(1), BrokerEpoch(101), {{tp, error}}});
    EXPECT_EQ(cluster.core->picture().is_online(BrokerId(1), tp), error == ErrorCode::NONE);
  }
}

TEST(ControllerCore, ADeletionThatFailsAfterTheDiskHasRecoveredIsRepeatedOnce) {
  Cluster cluster;
  cluster.handle(deletion_of({"t"}));
  cluster.handle(LogDirsFailed{{BrokerId(1)}});
  const auto is_repeated_after_error = [&] {
    cluster.clear();
    cluster.handle(StopReplicaAnswered{BrokerId(1), BrokerEpoch(101), {{{"t", PartitionIndex(0)}, ErrorCode::KAFKA_STORAGE_ERROR}}});
    return cluster.line_of("stop-replica to 1@101: t-0 epoch -2 remove") < cluster.lines.size();
  };
  EXPECT_TRUE(is_repeated_after_error());
  EXPECT_FALSE(is_repeated_after_error());
}

TEST(ControllerCore, AReplicaThatLeavesWithABrokerThatShutsDownIsRemovedAtItsReturn) {
  Cluster cluster;
  cluster.handle(ControlledShutdownRequested{BrokerId(1), BrokerEpoch(101)});
  cluster.handle(ReassignmentsRequested{{{{"t", PartitionIndex(0)}, ids({2, 3})}}});
  EXPECT_NE(cluster.line_of("stop-replica to 1@101: t-0 epoch 2 remove"), cluster.lines.size());
  // The answer to the StopReplica of the shutdown; the broker is gone before it comes to the second.
  cluster.handle(StopReplicaAnswered{BrokerId(1), BrokerEpoch(101), {{{"t", PartitionIndex(0)}, ErrorCode::NONE}}});
  cluster.clear();
  cluster.registered[BrokerId(1)] = BrokerEpoch(400);
  cluster.brokers();
  EXPECT_NE(cluster.line_of("stop-replica to 1@400: t-0 epoch 2 remove"), cluster.lines.size());
  cluster.handle(StopReplicaAnswered{BrokerId(1), BrokerEpoch(400), {{{"t", PartitionIndex(0)}, ErrorCode::NONE}}});
  cluster.clear();
  cluster.registered[BrokerId(1)] = BrokerEpoch(500);
  cluster.brokers();
  EXPECT_EQ(cluster.line_of("stop-replica"), cluster.lines.size()) << "it has confirmed";
}

TEST(ControllerCore, PartitionsAddedToATopicThatIsBeingDeletedAreNobodys) {
  Cluster cluster;
  cluster.registered.erase(BrokerId(3));
  cluster.brokers();
  cluster.handle(deletion_of({"t"}));
  cluster.topics["t"].partitions[PartitionIndex(2)].replicas = ids({1, 2});
  const size_t writes = cluster.state_writes;
  cluster.handle(TopicChanged{"t", cluster.topics["t"]});
  EXPECT_EQ(cluster.state_writes, writes);
  EXPECT_EQ(cluster.core->picture().partition({"t", PartitionIndex(2)}), nullptr);
  // Nor does a reassignment keep it: it is refused, and one that was under way ends with the topic.
  cluster.handle(ReassignmentsRequested{{{{"t", PartitionIndex(0)}, ids({2})}}});
  const TopicPartition first{"t", PartitionIndex(0)};
  EXPECT_EQ(cluster.answered->at(first).error, ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
}

// Brokers come, go and bounce, topics are made and deleted, sets shrink and grow, znodes change behind the controller's back, controllers change.
class RandomSchedule : public Cluster {
 public:
  explicit RandomSchedule(uint64_t seed) : seed_(seed) {}

  void run(int rounds) {
    for (int i = 0; i < rounds; ++i) {
      before_ = states;
      step();
      check();
      if (::testing::Test::HasFailure()) {
        for (const std::string& line : lines) std::cerr << line << "\n";
        return;
      }
    }
  }

 private:
  uint64_t draw(uint64_t bound) {
    seed_ = seed_ * 6364136223846793005u + 1442695040888963407u;
    return (seed_ >> 33) % bound;
  }
  BrokerId any_broker() { return BrokerId(static_cast<int32_t>(1 + draw(5))); }

  void step() {
    clear();
    switch (draw(12)) {
      case 0: case 1: registered.erase(any_broker()); brokers(); break;
      case 2: case 3: registered[any_broker()] = BrokerEpoch(next_epoch_++); brokers(); break;
      case 4: {
        std::vector<Replicas> partitions(1 + draw(3));
        for (Replicas& replicas : partitions)
          while (replicas.size() < 3)
            if (BrokerId id = any_broker(); !contains(replicas, id)) replicas.push_back(id);
        const std::string name = "r" + std::to_string(draw(6));
        if (topics.contains(name)) break;
        add_topic(name, next_id_++, partitions);
        read_topics();
        break;
      }
      case 5:
        if (topics.size() > 1) {
          deletions.insert(std::next(topics.begin(), static_cast<long>(draw(topics.size())))->first);
          handle(deletion_of(deletions));
        }
        break;
      case 6: case 7: answer_removals(); break;
      case 8: alter_one(); break;
      case 9:
        for (auto& [tp, state] : states)
          if (draw(4) == 0) state.partition_epoch = state.partition_epoch.next();
        break;
      case 10:
        handle(ControlledShutdownRequested{any_broker(), BrokerEpoch(-1)});
        break;
      case 11:
        if (draw(2) == 0)
          elect(ControllerEpoch(++controller_epoch_));
        else
          handle(PreferredElectionRequested{{{"t", PartitionIndex(0)}, {"r1", PartitionIndex(0)}}});
        break;
    }
  }

  void answer_removals() {
    for (const std::string& topic : std::set<std::string>(deletions))
      if (core->picture().is_deleting(topic))
        for (const auto& [id, epoch] : registered) {
          if (draw(3) == 0) continue;
          ReplicaAnswers answers;
          for (const auto& [index, assignment] : topics.at(topic).partitions) answers[{topic, index}] = ErrorCode::NONE;
          handle(StopReplicaAnswered{id, epoch, answers});
          if (!topics.contains(topic)) break;
        }
  }

  void alter_one() {
    if (states.empty()) return;
    const auto& [tp, state] = *std::next(states.begin(), static_cast<long>(draw(states.size())));
    auto leader = registered.find(state.leader);
    if (leader == registered.end()) return;
    AlterIsr asked{tp.topic, {}, tp.partition, state.leader_epoch, state.partition_epoch, {state.leader}, {}, false};
    for (BrokerId id : topics.at(tp.topic).partitions.at(tp.partition).replicas)
      if (id != state.leader && draw(2) == 0) asked.isr.push_back(id);
    handle(AlterPartitionRequested{{leader->first, leader->second, 3, {asked}}});
  }

  void check() {
    for (const auto& [tp, state] : states) {
      SCOPED_TRACE(tp.str());
      EXPECT_FALSE(state.isr.empty());
      EXPECT_TRUE(state.leader.value == -1 || contains(state.isr, state.leader));
      const PartitionPicture* known = core->picture().partition(tp);
      if (known == nullptr) continue;
      const auto was = before_.find(tp);
      if (was != before_.end() && topics.at(tp.topic).id == ids_[tp.topic]) {
        EXPECT_GE(state.leader_epoch, was->second.leader_epoch);
        EXPECT_GE(state.partition_epoch, was->second.partition_epoch);
        if (!state.recovering || was->second.recovering) {
          EXPECT_EQ(difference(state.isr, topics.at(tp.topic).partitions.at(tp.partition).replicas), Replicas());
        }
      }
      if (core->picture().is_deleting(tp.topic)) continue;
      if (known->state && known->state->partition_epoch == state.partition_epoch) {
        // Nothing happened behind the controller's back: what it knows is what is, and every leader is there.
        EXPECT_EQ(*known->state, state);
        EXPECT_TRUE(state.leader.value == -1 || registered.contains(state.leader)) << state.leader;
        const Replicas online = core->picture().online(tp, *known);
        if (state.leader.value == -1) {
          EXPECT_EQ(intersection(state.isr, online), Replicas()) << "an election was possible";
        }
      }
    }
    for (const auto& [name, topic] : topics) ids_[name] = topic.id;
    for (const Send& send : sent) {
      if (const auto* leader = std::get_if<LeaderAndIsrSend>(&send)) {
        EXPECT_EQ(registered.at(leader->to), leader->to_epoch);
      }
      if (const auto* stop = std::get_if<StopReplicaSend>(&send)) {
        EXPECT_EQ(registered.at(stop->to), stop->to_epoch);
      }
    }
  }

  uint64_t seed_;
  int64_t next_epoch_ = 1000;
  uint64_t next_id_ = 100;
  int32_t controller_epoch_ = 1;
  std::map<TopicPartition, LeaderAndIsr> before_;
  std::map<std::string, TopicId> ids_;
};

TEST(ControllerCore, RandomSchedulesKeepTheInvariants) {
  for (uint64_t seed = 1; seed <= testing::schedules(60); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    RandomSchedule schedule(seed);
    schedule.run(250);
    if (HasFailure()) return;
  }
}

}  // namespace
}  // namespace quokka
