// The names B1 to B18 are those of the failure modes in integration-tests/hazards.md.
#include "coord/balance/balancer_core.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "coord/balance/testing/balancer_harness.h"

namespace quokka {
namespace balancer_core_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using Harness = BalancerHarness;

BalanceCommand command_for(BalanceAction action, int32_t broker, bool undo = false) {
  return {action, true, {BrokerId(broker)}, undo};
}
BalanceCommand decommission(int32_t broker, bool undo = false) {
  return command_for(BalanceAction::decommission, broker, undo);
}
BalanceCommand factor(const std::string& pattern, int32_t replicas) {
  return {BalanceAction::replication_factor, true, {}, false, {pattern}, replicas};
}
BalancerSettings automatic() { return {true, Duration::seconds(100), Duration::seconds(10)}; }

// Three brokers with 24 partitions of three replicas, and an empty fourth broker.
struct Growing : Harness {
  explicit Growing(BalancerSettings its_settings = {}) : Harness(3, std::move(its_settings)) {
    create_topic("t", 24, 3, 3);
    wait(11);
    start_broker(4);
  }
};

// Four brokers with 12 replicas each.
struct Even : Harness {
  explicit Even(BalancerSettings its_settings = {}) : Harness(4, std::move(its_settings)) {
    create_topic("t", 16, 3, 4);
    wait(11);
  }
};

TEST(BalancerCore, InManualModeNothingIsPlannedUnlessSomebodyAsks) {
  Growing h;
  h.kill_broker(3);
  h.wait(2000);
  EXPECT_EQ(h.plans, 0u);
  EXPECT_EQ(h.balancer->intentions(), BalanceIntentions()) << "so no znode is written";
  EXPECT_EQ(h.report().state, BalanceState::idle);
}

TEST(BalancerCore, B1B4TheThrottleIsSetOnceAndGoesAwayByItself) {
  Growing h;
  BalanceCommand command;
  command.throttle = 5000;
  ASSERT_TRUE(h.command(command).ok());
  EXPECT_EQ(h.report().state, BalanceState::working);
  h.run(10);
  EXPECT_EQ(h.report().state, BalanceState::idle);
  EXPECT_GE(h.replicas_on(4), 17u);
  EXPECT_THAT(h.throttles, ElementsAre(0, 5000, 0));
  EXPECT_EQ(h.balancer->intentions(), BalanceIntentions());
  EXPECT_EQ(h.cluster.core->counts().preferred_replica_imbalance, 0u);
}

TEST(BalancerCore, ACommandDoesNotReportTheMovesOfAnEarlierOne) {
  Growing h;
  ASSERT_TRUE(h.command({}).ok());
  h.run(10);
  EXPECT_GT(h.report().progress.moves_done, 0);
  ASSERT_TRUE(h.command({}).ok());
  EXPECT_EQ(h.report().progress.moves_done, 0);
}

TEST(BalancerCore, ADecommissionDoesNotWaitForADeletion) {
  Even h;
  h.kill_broker(3);
  h.cluster.handle(deletion_of({"t"}));
  ASSERT_TRUE(h.command(decommission(4)).ok());
  EXPECT_EQ(h.report().progress.partitions_blocked, 0);
  EXPECT_TRUE(h.broker_report(4).may_stop);
}

TEST(BalancerCore, B5TheNextMoveStartsWhenOneEnds) {
  Growing h;
  ASSERT_TRUE(h.command({}).ok());
  ASSERT_EQ(h.reassignments().size(), 5u);
  const TopicPartition first = h.reassignments().begin()->first;
  h.catch_up(first);
  h.settle();
  EXPECT_EQ(h.reassignments().size(), 5u);
  EXPECT_FALSE(h.reassignments().contains(first));
  EXPECT_EQ(h.plans, 1u);
}

TEST(BalancerCore, ANewControllerContinuesAndCopiesNothingTwice) {
  Growing h;
  ASSERT_TRUE(h.command({}).ok());
  for (int i = 0; i < 5; ++i) {
    h.fail_over();
    h.settle();
    h.run(1);
  }
  h.run(5);
  EXPECT_EQ(h.report().state, BalanceState::idle);
  EXPECT_GE(h.replicas_on(4), 17u);
  EXPECT_EQ(h.copies, h.replicas_on(4));
}

TEST(BalancerCore, BalancingWaitsForABrokerThatRestartsOrDoesNotRespond) {
  Growing h;
  ASSERT_TRUE(h.command({}).ok());
  h.run(1);
  h.kill_broker(1);
  h.fail_over();
  h.run(30);
  EXPECT_TRUE(h.has_note("waits up to 5 min for broker 1"));
  h.start_broker(1);
  h.silent = {BrokerId(4)};
  h.run(30);
  EXPECT_EQ(h.report().state, BalanceState::waiting);
  h.silent.clear();
  h.run(60);
  EXPECT_EQ(h.report().state, BalanceState::idle);
  EXPECT_GE(h.replicas_on(4), 17u);
}

TEST(BalancerCore, MovesToABrokerThatStaysOfflineAreCancelled) {
  Growing h;
  ASSERT_TRUE(h.command({}).ok());
  h.kill_broker(4);
  h.run(290);
  EXPECT_THAT(h.report().moves.at(0).stall, HasSubstr("broker 4 is offline"));
  h.run(60);
  EXPECT_EQ(h.replicas_on(4), 0u);
  EXPECT_EQ(h.report().state, BalanceState::idle);
}

TEST(BalancerCore, ACancelledMoveKeepsTheSecondCopyAndDoesNotBlockTheRepair) {
  Harness h(6);
  h.cluster.with_eligibility.emplace(1);
  h.fail_over();
  h.create_topic("t", 1, 3, 3);
  h.wait(11);
  ASSERT_TRUE(h.command(decommission(3)).ok());
  const TopicPartition tp{"t", PartitionIndex(0)};
  const BrokerId added = h.reassignments().at(tp).adding.at(0);
  h.kill_broker(2);
  h.kill_broker(3);
  h.catch_up(tp);
  h.kill_broker(added.value);
  h.wait(400);
  EXPECT_THAT(retained_of(h.reassignments().at(tp)), ElementsAre(added));
  ASSERT_TRUE(h.command(decommission(2)).ok());
  h.run(5);
  EXPECT_EQ(h.replicas_on(added.value), 0u);
  EXPECT_EQ(h.cluster.states.at(tp).isr.size(), 3u);
}

TEST(BalancerCore, WorkThatWaitsForARetainedReplicaIsReportedAsBlocked) {
  for (const BalanceCommand& command : {decommission(4), factor("t", 2)}) {
    Harness h(5);
    h.create_topic("t", 1, 3, 3);
    const TopicPartition tp{"t", PartitionIndex(0)};
    h.cluster.handle(ReassignmentsRequested{{{tp, Harness::ids({1, 2, 4})}}});
    h.kill_broker(2);
    h.kill_broker(3);
    h.catch_up(tp);
    h.cluster.handle(ReassignmentsRequested{{{tp, std::nullopt}}});
    h.wait(400);
    ASSERT_TRUE(h.command(command).ok());
    h.wait(5);
    EXPECT_EQ(h.report().state, BalanceState::blocked);
    h.start_broker(2);
    h.start_broker(3);
    h.wait(20);
    EXPECT_NE(h.report().state, BalanceState::idle) << "they have not caught up yet";
    h.run(400);
    EXPECT_EQ(h.replicas_on(4), 0u);
    EXPECT_EQ(h.report().state, BalanceState::idle);
  }
}

TEST(BalancerCore, B14AMoveThatCopiesButDoesNotGainIsStalled) {
  Growing h;
  ASSERT_TRUE(h.command({}).ok());
  const auto copy = [&](int seconds, int64_t written, int64_t copied) {
    for (int i = 0; i < seconds; ++i) {
      h.partition_bytes += written;
      h.copied_bytes += copied;
      h.wait(1);
      h.poll();
    }
  };
  copy(70, 1000, 2000);
  EXPECT_EQ(h.report().progress.moves_stalled, 0);
  EXPECT_NEAR(static_cast<double>(h.report().progress.bytes_per_second), 5 * 2000, 1100);
  copy(70, 3000, 2000);
  EXPECT_EQ(h.report().progress.moves_stalled, 5);
  EXPECT_THAT(h.report().moves.at(0).stall, HasSubstr("written faster"));
  copy(70, 0, 0);
  EXPECT_THAT(h.report().moves.at(0).stall, HasSubstr("Nothing is being copied"));
  copy(1, 0, 1000);
  EXPECT_EQ(h.report().progress.moves_stalled, 0) << "it gains again";
}

TEST(BalancerCore, B16AManualReassignmentIsLeftAloneWhileItRuns) {
  Even h;
  ASSERT_TRUE(h.command(decommission(4)).ok());
  const TopicPartition tp{"t", PartitionIndex(0)};
  h.cluster.handle(ReassignmentsRequested{{{tp, Harness::ids({4, 2, 3})}}});
  const Assignment manual = h.picture().partition(tp)->assignment;
  h.wait(40);
  ASSERT_TRUE(h.command({BalanceAction::cancel}).ok());
  EXPECT_THAT(h.reassignments(), ElementsAre(std::pair(tp, manual)));
  EXPECT_EQ(h.report().state, BalanceState::paused) << "or the decommission would start again";
  ASSERT_TRUE(h.command({BalanceAction::resume}).ok());
  h.run(40);
  EXPECT_TRUE(h.broker_report(4).may_stop);
}

TEST(BalancerCore, B16AMoveThatAnOperatorCancelsIsNotPlannedAgainAtOnce) {
  Even h;
  ASSERT_TRUE(h.command(decommission(4)).ok());
  const TopicPartition tp = h.reassignments().begin()->first;
  h.cluster.handle(ReassignmentsRequested{{{tp, std::nullopt}}});
  h.run(280);
  EXPECT_EQ(h.replicas_on(4), 1u);
  EXPECT_EQ(h.report().blocked.at(0).obstacle, Obstacle::cancelled);
  EXPECT_FALSE(h.broker_report(4).may_stop);
  h.run(30);
  EXPECT_TRUE(h.broker_report(4).may_stop);
}

TEST(BalancerCore, APauseLetsRunningMovesEndAndSurvivesAFailover) {
  Growing h;
  ASSERT_TRUE(h.command({}).ok());
  ASSERT_TRUE(h.command({BalanceAction::pause}).ok());
  h.fail_over();
  h.run(10);
  EXPECT_EQ(h.replicas_on(4), 5u);
  EXPECT_EQ(h.throttles.back(), 0);
  EXPECT_GT(h.report().progress.moves_left, 0);
  ASSERT_TRUE(h.command({BalanceAction::resume}).ok());
  h.run(10);
  EXPECT_GE(h.replicas_on(4), 17u);
}

TEST(BalancerCore, B17AnExclusionStaysVisibleAndCanBeUndoneInAnyMode) {
  Even h(automatic());
  h.kill_broker(4);
  ASSERT_TRUE(h.command(decommission(4)).ok());
  h.run(10);
  h.settings.is_automatic = false;
  h.fail_over();
  h.settle();
  EXPECT_TRUE(h.broker_report(4).is_decommissioned);
  EXPECT_TRUE(h.broker_report(4).may_stop);
  EXPECT_TRUE(h.command(decommission(4, true)).ok());
  EXPECT_TRUE(h.balancer->intentions().decommissioned.empty());
  EXPECT_TRUE(h.command(decommission(4, true)).ok()) << "a tool may send its command again";
}

TEST(BalancerCore, UndoingADecommissionStopsItsQueuedMoves) {
  Even h({.moves_per_broker = 1});
  ASSERT_TRUE(h.command(decommission(4)).ok());
  const size_t started = h.copies;
  ASSERT_LT(started, 12u);
  ASSERT_TRUE(h.command(decommission(4, true)).ok());
  h.run(10);
  EXPECT_EQ(h.copies, started);
}

TEST(BalancerCore, B15B18AnOfflinePartitionIsReportedAndDoesNotBlockTheRest) {
  Even h;
  h.create_topic("single", 4, 1, 4);
  h.kill_broker(4);
  ASSERT_TRUE(h.command(decommission(4)).ok());
  h.run(15);
  EXPECT_EQ(h.replicas_on(4), 1u);
  EXPECT_EQ(h.report().state, BalanceState::blocked);
  EXPECT_EQ(h.report().blocked.at(0).obstacle, Obstacle::no_leader);
  EXPECT_LT(h.plans, 8u) << "the retries slow down";
  h.start_broker(4);
  h.run(5);
  EXPECT_TRUE(h.broker_report(4).may_stop);
}

TEST(BalancerCore, AReplicationFactorChangeOutlastsAMissingBroker) {
  Harness h(3);
  h.create_topic("a.b", 12, 1, 1);
  h.create_topic("a-b", 1, 1, 1);
  ASSERT_TRUE(h.command(factor("a.b", 3)).ok());
  h.kill_broker(3);
  h.fail_over();
  h.run(20);
  h.start_broker(3);
  h.run(20);
  EXPECT_EQ(h.replicas_on(3), 12u) << "the dot of a topic's name is no wildcard";
  EXPECT_EQ(h.balancer->intentions(), BalanceIntentions());
}

TEST(BalancerCore, TheLaterOfTwoReplicationFactorsAppliesAndLaterTopicsStay) {
  Harness h(3);
  for (const char* name : {"a", "b", "__consumer_offsets"}) h.create_topic(name, 1, 1, 1);
  ASSERT_TRUE(h.command({BalanceAction::pause}).ok());
  ASSERT_TRUE(h.command(factor(".*", 3)).ok());
  ASSERT_TRUE(h.command(factor("b", 1)).ok());
  ASSERT_TRUE(h.command({BalanceAction::resume}).ok());
  h.create_topic("later", 1, 1, 1);
  h.fail_over();
  h.run(5);
  EXPECT_THAT(h.picture().partitions_on({BrokerId(3)}),
              ElementsAre(TopicPartition{"a", PartitionIndex(0)}));
  EXPECT_EQ(h.balancer->intentions(), BalanceIntentions());
}

TEST(BalancerCore, ABrokerInMaintenanceNeverBecomesTheOnlyHolder) {
  Harness h(3);
  h.create_topic("single", 12, 1, 2);
  ASSERT_TRUE(h.command(command_for(BalanceAction::maintenance, 3)).ok());
  ASSERT_TRUE(h.command({}).ok());
  ASSERT_TRUE(h.command(decommission(2)).ok());
  h.run(10);
  EXPECT_EQ(h.replicas_on(1), 12u);
  ASSERT_TRUE(h.command(decommission(1)).ok());
  h.run(10);
  EXPECT_EQ(h.replicas_on(3), 0u);
  EXPECT_EQ(h.report().state, BalanceState::blocked);
}

TEST(BalancerCore, CancellingRestoresTheReplicaOrderAndKeepsAPause) {
  Harness h(3);
  h.create_topic("two", 5, 2, 2);
  for (const TopicPartition& tp : h.picture().partitions_on({BrokerId(1)}))
    h.cluster.handle(ReassignmentsRequested{{{tp, Harness::ids({1, 2})}}});
  const auto before = h.cluster.topics.at("two").partitions;
  ASSERT_TRUE(h.command(factor("two", 3)).ok());
  ASSERT_TRUE(std::ranges::any_of(h.reassignments(), [](const auto& each) {
    return origin_of(each.second) == Harness::ids({2, 1});
  }));
  ASSERT_TRUE(h.command({BalanceAction::pause}).ok());
  ASSERT_TRUE(h.command({BalanceAction::cancel}).ok());
  EXPECT_EQ(h.report().state, BalanceState::paused);
  EXPECT_TRUE(h.cluster.topics.at("two").partitions == before);
}

TEST(BalancerCore, InvalidCommandsChangeNothing) {
  Harness h(1);
  EXPECT_THAT(h.command(decommission(7)).error().message, HasSubstr("Check the broker id"));
  EXPECT_THAT(h.command(decommission(1)).error().message, HasSubstr("No live broker"));
  EXPECT_THAT(h.command(factor("t", 0)).error().message, HasSubstr("at least 1"));
  EXPECT_EQ(h.balancer->intentions(), BalanceIntentions());
}

TEST(BalancerCore, NewReplicasOnKafkaBrokersAreMarkedForKafkasThrottle) {
  Growing h;
  h.kafka_brokers = {BrokerId(4)};
  ASSERT_TRUE(h.command({}).ok());
  EXPECT_EQ(h.balancer->executor().stored().at(0).kafka_brokers, Harness::ids({4}));
}

TEST(BalancerCore, BalancingWaitsForASuspectAndStartsNoMoveToIt) {
  Growing h;
  ASSERT_TRUE(h.command({}).ok());
  const size_t started = h.copies;
  h.suspect({4});
  h.run(30);
  EXPECT_EQ(h.copies, started);
  EXPECT_THAT(h.report().moves.at(0).stall, HasSubstr("Broker 4 is suspected"));
  EXPECT_TRUE(h.has_note("waits up to 5 min for broker 4"));
  h.suspect({});
  h.run(20);
  EXPECT_EQ(h.report().state, BalanceState::idle);
  EXPECT_GE(h.replicas_on(4), 17u);
}

TEST(BalancerCore, ADecommissionWaitsCalmlyForASuspectThatItNeeds) {
  Even h;
  h.suspect({3});
  ASSERT_TRUE(h.command(decommission(4)).ok());
  h.run(120);
  EXPECT_EQ(h.copies, 0u) << "each partition of broker 4 has a replica on broker 3, or needs one";
  EXPECT_EQ(h.report().state, BalanceState::waiting);
  EXPECT_TRUE(h.has_note("Broker 3 is suspected to have failed: it does not respond."));
  EXPECT_LT(h.plans, 12u) << "the retries slow down";
  h.suspect({});
  h.run(20);
  EXPECT_TRUE(h.broker_report(4).may_stop);
}

TEST(BalancerCore, ASuspectCanBeDecommissioned) {
  Even h;
  h.suspect({4});
  ASSERT_TRUE(h.command(decommission(4)).ok());
  h.run(20);
  EXPECT_TRUE(h.broker_report(4).may_stop);
}

TEST(BalancerCore, ABrokerOnProbationGetsReplicasButNoLeaderships) {
  Growing h;
  h.suspect({}, {4});
  ASSERT_TRUE(h.command({}).ok());
  h.run(20);
  EXPECT_EQ(h.report().state, BalanceState::idle);
  EXPECT_GE(h.replicas_on(4), 17u);
  EXPECT_EQ(h.broker_report(4).now.leaders, 0);
  EXPECT_TRUE(h.has_note("Broker 4 is on probation"));
}

TEST(AutomaticBalancer, ASuspicionStartsNoRebuild) {
  Even h(automatic());
  h.suspect({4});
  h.run(150);
  ASSERT_TRUE(h.command({}).ok());
  h.run(10);
  EXPECT_EQ(h.replicas_on(4), 12u);
  EXPECT_TRUE(h.balancer->intentions().lost.empty());
}

TEST(AutomaticBalancer, FillsANewBrokerOnceAndLeavesAnOperatorsLayoutAlone) {
  Growing h(automatic());
  h.run(5);
  EXPECT_EQ(h.copies, 0u) << "more brokers may be starting";
  h.run(15);
  ASSERT_GE(h.replicas_on(4), 17u);
  const size_t copies = h.copies;
  for (const TopicPartition& tp : h.picture().partitions_on({BrokerId(4)}))
    h.cluster.handle(ReassignmentsRequested{{{tp, Harness::ids({1, 2, 3})}}});
  h.fail_over();
  h.run(150);
  EXPECT_EQ(h.copies, copies);
}

TEST(AutomaticBalancer, B10ANewControllerStartsTheFailureTimeoutAgain) {
  Even h(automatic());
  h.kill_broker(4);
  h.run(90);
  h.fail_over();
  h.run(90);
  EXPECT_EQ(h.copies, 0u);
  h.run(20);
  EXPECT_EQ(h.replicas_on(4), 0u);
  EXPECT_EQ(h.copies, 12u);
}

TEST(AutomaticBalancer, ABrokerThatKeepsFailingIsNotFilledAgain) {
  Even h(automatic());
  for (int i = 0; i < 2; ++i) {
    h.kill_broker(4);
    h.run(110);
    h.start_broker(4);
    h.fail_over();
    h.run(60);
  }
  EXPECT_EQ(h.copies, 12u);
  EXPECT_TRUE(h.has_note("returned after a failure"));
  h.run(60);
  EXPECT_GE(h.replicas_on(4), 11u);
}

TEST(AutomaticBalancer, StopsWhileMoreThanAThirdOfTheBrokersAreGone) {
  Harness h(5, automatic());
  h.create_topic("t", 10, 3, 5);
  h.kill_broker(4);
  h.kill_broker(5);
  h.run(150);
  EXPECT_EQ(h.copies, 0u);
  EXPECT_TRUE(h.has_note("Automatic repair has stopped"));
  h.start_broker(5);
  h.run(10);
  EXPECT_EQ(h.replicas_on(4), 0u);
}

TEST(AutomaticBalancer, B13MaintenanceDoesNotStopARepair) {
  Even h(automatic());
  ASSERT_TRUE(h.command(command_for(BalanceAction::maintenance, 1)).ok());
  EXPECT_EQ(h.broker_report(1).after.leaders, 0);
  h.cluster.handle(MaintenanceChanged{h.balancer->intentions().maintenance});
  h.kill_broker(4);
  h.run(120);
  EXPECT_EQ(h.replicas_on(1), 16u);
  EXPECT_TRUE(h.broker_report(1).may_stop);
  EXPECT_EQ(h.report().state, BalanceState::idle);
}

TEST(BalancerCore, BalancingIsBlockedUntilTheNewBrokerCanUseTheStore) {
  for (const bool is_automatic : {false, true}) {
    Growing h(is_automatic ? automatic() : BalancerSettings());
    h.is_tiered = true;
    h.without_store = {BrokerId(4)};
    ASSERT_TRUE(is_automatic || h.command({BalanceAction::balance, true}).ok());
    h.run(20);
    EXPECT_EQ(h.copies, 0u);
    EXPECT_EQ(h.report().state, BalanceState::blocked);
    EXPECT_TRUE(h.has_note("broker 4, whose access to the object store"));
    h.without_store.clear();
    h.run(50);
    EXPECT_GE(h.replicas_on(4), 17u);
    EXPECT_EQ(h.report().state, BalanceState::idle);
  }
}

TEST(BalancerCore, OnlyMovesThatWouldCostAccessToTheStoreAreCancelled) {
  for (const bool is_tiered : {false, true}) {
    Growing h;
    h.is_tiered = is_tiered;
    ASSERT_TRUE(h.command(is_tiered ? factor("t", 4) : decommission(3)).ok());
    const size_t started = h.copies;
    h.without_store = {BrokerId(4)};
    h.poll();
    h.settle();
    EXPECT_EQ(h.reassignments().size(), started);
    EXPECT_EQ(h.copies, started);
  }
}

TEST(BalancerCore, MovesAreCancelledWhenTheirDestinationLosesTheStore) {
  Growing h;
  h.is_tiered = true;
  ASSERT_TRUE(h.command({BalanceAction::balance, true}).ok());
  ASSERT_GT(h.replicas_on(4), 0u);
  h.without_store = {BrokerId(4)};
  h.poll();
  h.settle();
  h.run(20);
  EXPECT_EQ(h.replicas_on(4), 0u);
  EXPECT_TRUE(parse_balance_report(json_of(h.report()))->awaits_store);
  ASSERT_TRUE(h.command({BalanceAction::cancel, true}).ok());
  EXPECT_EQ(h.report().state, BalanceState::idle);
}

TEST(BalancerCore, ThePlannerKnowsAnEmptyOfflineBrokerUntilItIsDecommissioned) {
  Growing h;
  h.wait(1);
  h.kill_broker(4);
  const auto known_brokers = [&] {
    return BalancerCore(*h.balancer)
        .on_command(decommission(3), h.picture(), h.now)
        ->job->load.brokers.size();
  };
  EXPECT_EQ(known_brokers(), 4u);
  h.wait(301);
  EXPECT_EQ(known_brokers(), 4u);
  ASSERT_TRUE(h.command(decommission(4)).ok());
  EXPECT_EQ(known_brokers(), 3u);
}

TEST(AutomaticBalancer, StartsNothingUntilARestoreIsConfirmed) {
  BalancerSettings restored = automatic();
  restored.awaits_restore_confirmation = true;
  Even h(restored);
  h.kill_broker(4);
  h.run(120);
  EXPECT_EQ(h.balancer->intentions(), BalanceIntentions());
  ASSERT_TRUE(h.command(decommission(4)).ok());
  h.run(5);
  EXPECT_EQ(h.copies, 0u);
  EXPECT_EQ(h.report().state, BalanceState::blocked);
  EXPECT_TRUE(h.has_note("confirm-restore"));
  h.balancer->set_settings(automatic());
  h.run(20);
  EXPECT_EQ(h.replicas_on(4), 0u);
}

TEST(BalanceJson, RejectsWhatItCannotObey) {
  const BalanceCommand command = factor("a\"b", 3);
  EXPECT_EQ(*parse_balance_command(json_of(command)), command);
  EXPECT_THAT(parse_balance_command(R"({"force":true})").error().message, HasSubstr("force"));
  EXPECT_FALSE(parse_balance_command(R"({"brokers":[4294967297]})").ok());
  EXPECT_FALSE(parse_balance_command(std::string(5000, '[')).ok());
  EXPECT_TRUE(parse_balance_intentions(R"({"version":1,"later":1})").ok());
  EXPECT_THAT(parse_balance_intentions(R"({"version":2})").error().message, HasSubstr("later"));
  EXPECT_FALSE(parse_balance_intentions(R"({"maintenance":"1"})").ok());
}

// Later releases must read these texts.
TEST(BalanceJson, TheZnodesKeepTheirFormat) {
  const std::string intentions =
      R"({"version":1,"decommissioned":[4],"maintenance":[2],"is_paused":true,"evening_out":[1,2],)"
      R"("is_filling":true,"replication_factors":[{"topic_patterns":["t"],"replication_factor":3,)"
      R"("newest_topic":9}],)"
      R"("settled":[1],"lost":[5],"requested_throttle":2000,"throttle":2000})";
  const std::string moves =
      R"({"version":1,"moves":[{"topic":"t","partition":1,"reason":"repair","from":[5],"to":[1],)"
      R"("from_dir":"","to_dir":"","bytes":7,"kafka_brokers":[1]}],)"
      R"("kafka_throttles":[{"broker":1,"rate":0,"topic":"t","partition":1}]})";
  EXPECT_EQ(json_of(*parse_balance_intentions(intentions)), intentions);
  EXPECT_EQ(json_of(*parse_stored_moves(moves)), moves);
}

}  // namespace
}  // namespace balancer_core_test
}  // namespace quokka
