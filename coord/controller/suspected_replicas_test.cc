#include "coord/controller/suspected_replicas.h"

#include <gtest/gtest.h>

#include "coord/controller/leader_changes.h"
#include "coord/controller/testing/core_harness.h"

namespace quokka::suspected_replicas_test {
namespace {

// Broker 1 is the controller and has no replica. Partition t-0 has the replicas 2, 3 and 4.
class SuspectedReplicasTest : public ::testing::Test, public CoreHarness {
 protected:
  SuspectedReplicasTest() {
    for (const int32_t id : {1, 2, 3, 4}) {
      registered[BrokerId(id)] = BrokerEpoch(id);
      with_eligibility.emplace(id);
    }
    topics["t"] = {"t", TopicId{1, 1}, {}, 1};
    topics["t"].partitions[tp_.partition].replicas = {BrokerId(2), BrokerId(3), BrokerId(4)};
    unclean_topics.insert("t");
    elect(ControllerEpoch(1));
  }

  // The replica responds to LeaderAndIsr.
  void report_minimum(int32_t minimum, int32_t id = 4) {
    ReplicaLog log;
    log.min_insync_replicas = min_isr_ = minimum;
    handle(LeaderAndIsrAnswered{BrokerId(id), BrokerEpoch(id), {{tp_, {ErrorCode::NONE, log}}}});
  }
  void suspect(std::initializer_list<int32_t> ids, std::set<BrokerId> on_probation = {}) {
    Suspicions suspicions{{}, std::move(on_probation)};
    for (const int32_t id : ids) suspicions.suspects[BrokerId(id)] = {BrokerEpoch(id), "is silent"};
    handle(SuspicionsChanged{suspicions});
  }
  void cut(int32_t from, int32_t to) {
    cuts_.insert({BrokerId(from), BrokerId(to)});
    handle(SuspicionsChanged{{.cuts = cuts_}});
  }
  void fail(int32_t id) {
    registered.erase(BrokerId(id));
    handle(BrokersChanged{live_brokers()});
  }
  ErrorCode propose_isr(std::initializer_list<int32_t> ids) {
    const LeaderAndIsr state = states.at(tp_);
    AlterIsr asked{"t", {}, tp_.partition, state.leader_epoch, state.partition_epoch, {}, {}};
    for (const int32_t id : ids) asked.isr.emplace_back(id);
    asked.min_insync_replicas = min_isr_;
    handle(AlterPartitionRequested{
        {state.leader, registered.at(state.leader), 3, {with_epochs(asked)}}});
    return alter_answer->partitions.at(0).error;
  }
  std::string now() const { return quokka::str(states.at(tp_)); }

  const TopicPartition tp_{"t", PartitionIndex(0)};
  int32_t min_isr_ = 0;
  Cuts cuts_;
};

TEST_F(SuspectedReplicasTest, ALeaderIsReplacedAndLeavesTheIsrInOneWrite) {
  report_minimum(2);
  suspect({2});
  EXPECT_EQ(now(), "leader 3 epoch 1 isr 3,4");
  EXPECT_EQ(state_changes.back().cause, "broker 2 is silent");
  EXPECT_TRUE(std::get<MetadataSend>(sent.back()).update->brokers.at(1).is_suspected);
  MovedWorkCounter counter;
  Effects effects;
  effects.state_changes = state_changes;
  counter.count(core->picture(), effects);
  const MovedWorkBySuspect moved = counter.take();
  EXPECT_EQ(moved.at(BrokerId(2)).leaderships, 1u);
  EXPECT_EQ(moved.at(BrokerId(2)).isrs, 1u);
}

TEST_F(SuspectedReplicasTest, AFollowerThatCannotReachItsLeaderLeavesTheIsr) {
  report_minimum(2);
  cut(2, 3);
  EXPECT_EQ(now(), "leader 2 epoch 0 isr 2,3,4");
  cut(3, 2);
  EXPECT_EQ(now(), "leader 2 epoch 1 isr 2,4");
  EXPECT_EQ(state_changes.back().cause, "broker 3 cannot reach broker 2");
  EXPECT_EQ(propose_isr({2, 4, 3}), ErrorCode::INELIGIBLE_REPLICA);
}

TEST_F(SuspectedReplicasTest, ALaterCutMovesTheLeaderToWhereARemovedFollowerCanRejoin) {
  report_minimum(2);
  cut(3, 2);
  cut(2, 4);
  cut(4, 2);
  EXPECT_EQ(now(), "leader 4 epoch 2 isr 2,4");
  EXPECT_EQ(propose_isr({2, 4, 3}), ErrorCode::NONE);
  EXPECT_EQ(now(), "leader 4 epoch 3 isr 4,3");
}

TEST_F(SuspectedReplicasTest, TheLeaderMovesIfTheIsrCannotShrink) {
  report_minimum(3);
  cut(2, 3);
  cut(3, 2);
  EXPECT_EQ(now(), "leader 4 epoch 1 isr 2,3,4");
}

TEST_F(SuspectedReplicasTest, BelowTheMinimumIsrNoFollowerBehindACutReplacesALiveLeader) {
  report_minimum(3);
  ASSERT_EQ(propose_isr({2, 3}), ErrorCode::NONE);
  cut(3, 2);
  const BrokerId leader(2);
  handle(SuspicionsChanged{
      {{{leader, {.epoch = registered.at(leader), .is_alive = true}}}, {}, cuts_}});
  EXPECT_EQ(states.at(tp_).leader, leader);
  suspect({2});
  EXPECT_EQ(states.at(tp_).leader, BrokerId(3));
}

TEST_F(SuspectedReplicasTest, TheLastFollowerStaysWhileItMayFetch) {
  report_minimum(1);
  Suspicions suspicions;
  for (const BrokerId id : {BrokerId(3), BrokerId(4)})
    suspicions.suspects[id] = {registered.at(id)};
  const auto state_if = [&](bool awaits_ping, bool is_alive) {
    suspicions.suspects[BrokerId(3)].awaits_ping = awaits_ping;
    suspicions.suspects[BrokerId(3)].is_alive = is_alive;
    handle(SuspicionsChanged{suspicions});
    return now();
  };
  EXPECT_EQ(state_if(true, false), "leader 2 epoch 1 isr 2,3");
  EXPECT_EQ(state_if(false, true), "leader 2 epoch 1 isr 2,3");
  EXPECT_EQ(state_if(false, false), "leader 2 epoch 2 isr 2");
}

TEST_F(SuspectedReplicasTest, ALiveSuspectStaysUntilItsLeaderReportsIt) {
  std::vector<LiveBroker> brokers = live_brokers();
  for (LiveBroker& each : brokers) each.view.has_heartbeats = true;
  handle(BrokersChanged{brokers});
  report_minimum(1);
  const BrokerId leader(2), follower(4);
  Suspicions suspicions{{{follower, {.epoch = registered.at(follower), .is_alive = true}}}};
  handle(SuspicionsChanged{suspicions});
  EXPECT_EQ(now(), "leader 2 epoch 0 isr 2,3,4");
  suspicions.cuts.insert({leader, follower});
  handle(SuspicionsChanged{suspicions});
  EXPECT_EQ(now(), "leader 2 epoch 1 isr 2,3");
}

TEST_F(SuspectedReplicasTest, W3TheIsrKeepsMinInsyncReplicas) {
  report_minimum(2);
  suspect({2, 3});
  EXPECT_EQ(now(), "leader 4 epoch 1 isr 3,4");
  EXPECT_TRUE(states.at(tp_).eligibility.empty());
}

TEST_F(SuspectedReplicasTest, W3TheIsrStaysUntilAReplicaHasReportedTheMinimum) {
  suspect({2});
  EXPECT_EQ(now(), "leader 3 epoch 1 isr 2,3,4");
  report_minimum(3);
  EXPECT_EQ(now(), "leader 3 epoch 1 isr 2,3,4");
  report_minimum(2);
  EXPECT_EQ(now(), "leader 3 epoch 2 isr 3,4");
}

TEST_F(SuspectedReplicasTest, TheReplicasAreAskedForAMinimumThatMayHaveBeenLowered) {
  report_minimum(3);
  lines.clear();
  suspect({4});
  EXPECT_EQ(lines.front(), "leader-and-isr to 2@2: t-0 leader 2 epoch 0 isr 2,3,4");
  report_minimum(2, 2);
  EXPECT_EQ(now(), "leader 2 epoch 1 isr 2,3");
}

TEST_F(SuspectedReplicasTest, ASuspectKeepsLeadingIfNoOtherReplicaIsInSync) {
  report_minimum(1);
  ASSERT_EQ(propose_isr({2}), ErrorCode::NONE);
  suspect({2});
  handle(ElectionsRequested{ElectionType::unclean, {tp_}});
  EXPECT_EQ(now(), "leader 2 epoch 0 isr 2");
  ASSERT_EQ(propose_isr({2, 3}), ErrorCode::NONE);
  EXPECT_EQ(states.at(tp_).leader, BrokerId(3)) << "a follower has caught up after all";
}

TEST_F(SuspectedReplicasTest, ASuspectIsElectedIfItIsTheLastInSyncReplica) {
  report_minimum(3);
  suspect({3});
  fail(2);
  EXPECT_EQ(states.at(tp_).leader, BrokerId(4));
  fail(4);
  EXPECT_EQ(states.at(tp_).leader, BrokerId(3));
}

TEST_F(SuspectedReplicasTest, ASuspectJoinsOnlyAnIsrThatNeedsIt) {
  report_minimum(2);
  suspect({4});
  EXPECT_EQ(propose_isr({2, 3, 4}), ErrorCode::INELIGIBLE_REPLICA);
  fail(3);
  EXPECT_EQ(propose_isr({2, 4}), ErrorCode::NONE);
}

TEST_F(SuspectedReplicasTest, ASuspectLeavesAsSoonAsAnotherReplicaHasJoined) {
  report_minimum(2);
  ASSERT_EQ(propose_isr({2, 3}), ErrorCode::NONE);
  suspect({3});
  ASSERT_EQ(propose_isr({2, 3, 4}), ErrorCode::NONE);
  EXPECT_EQ(now(), "leader 2 epoch 1 isr 2,4");
}

TEST_F(SuspectedReplicasTest, ASuspectThatAKafkaLeaderAddsIsNotRemovedAtOnce) {
  report_minimum(2);
  suspect({4});
  min_isr_ = 0;
  EXPECT_EQ(propose_isr({2, 3, 4}), ErrorCode::NONE);
  EXPECT_EQ(now(), "leader 2 epoch 1 isr 2,3,4");
}

TEST_F(SuspectedReplicasTest, ASuspectThatAKafkaLeaderAddsDoesNotDisplaceAnother) {
  report_minimum(2);
  ASSERT_EQ(propose_isr({2, 3}), ErrorCode::NONE);
  suspect({3, 4});
  min_isr_ = 0;
  EXPECT_EQ(propose_isr({2, 3, 4}), ErrorCode::NONE);
  EXPECT_EQ(now(), "leader 2 epoch 0 isr 2,3,4");
}

TEST_F(SuspectedReplicasTest, ABrokerOnProbationIsTheLastChoiceAfterAFailure) {
  suspect({}, {BrokerId(3)});
  fail(2);
  EXPECT_EQ(states.at(tp_).leader, BrokerId(4));
  fail(4);
  EXPECT_EQ(states.at(tp_).leader, BrokerId(3));
}

TEST_F(SuspectedReplicasTest, ASuspicionOfAnEarlierRegistrationOrAnotherDiskChangesNothing) {
  report_minimum(1);
  const std::set<TopicPartition> others{{"t", PartitionIndex(1)}};
  handle(SuspicionsChanged{{{{BrokerId(2), {BrokerEpoch(1), "is silent"}},
                             {BrokerId(3), {BrokerEpoch(3), "has a hung disk", false, others}}}}});
  EXPECT_EQ(now(), "leader 2 epoch 0 isr 2,3,4");
}

TEST_F(SuspectedReplicasTest, ABrokerOnProbationLeadsAgainOnlyOnRequest) {
  report_minimum(3);
  suspect({2}, {BrokerId(3)});
  EXPECT_EQ(states.at(tp_).leader, BrokerId(4));
  handle(ElectionsRequested{ElectionType::preferred, {tp_}});
  EXPECT_EQ(answered->at(tp_).message, "The preferred leader of t-0 is silent.");
  suspect({}, {BrokerId(2)});
  handle(LeaderImbalanceCheckDue{*wake_at});
  EXPECT_EQ(states.at(tp_).leader, BrokerId(4));
  handle(ElectionsRequested{ElectionType::preferred, {tp_}});
  EXPECT_EQ(states.at(tp_).leader, BrokerId(2));
}

TEST_F(SuspectedReplicasTest, OnlyAHealthyLeaderWithHeartbeatsPreparesForAChange) {
  LeaderAndIsr next = states.at(tp_);
  next.leader = BrokerId(3);
  const auto planned = [&] { return planned_leader_changes(core->picture(), {{tp_, next}}); };
  EXPECT_TRUE(planned().empty());
  std::vector<LiveBroker> brokers = live_brokers();
  for (LiveBroker& broker : brokers) broker.view.has_heartbeats = true;
  handle(BrokersChanged{brokers});
  EXPECT_EQ(planned(), (PartitionsByLeader{{BrokerId(2), {tp_}}}));
  suspect({2, 3, 4});
  EXPECT_TRUE(planned().empty());
}

}  // namespace
}  // namespace quokka::suspected_replicas_test
