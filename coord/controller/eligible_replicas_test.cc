#include "coord/controller/eligible_replicas.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "coord/controller/testing/core_harness.h"

namespace quokka {
namespace {

// Broker 1 leads one partition with the replicas 1, 2 and 3. Broker 4 has no replica.
class EligibleReplicasTest : public ::testing::Test, public CoreHarness {
 protected:
  EligibleReplicasTest() {
    for (const int32_t id : {1, 2, 3, 4}) {
      registered[BrokerId(id)] = BrokerEpoch(++zxid_);
      with_eligibility.emplace(id);
    }
    topics["t"] = {"t", TopicId{1, 1}, {}, 1};
    topics["t"].partitions[tp_.partition].replicas = {BrokerId(1), BrokerId(2), BrokerId(3)};
    elect(ControllerEpoch(1));
  }

  void fail(std::initializer_list<int32_t> brokers) {
    for (const int32_t id : brokers) {
      registered.erase(BrokerId(id));
      handle(BrokersChanged{live_brokers()});
    }
  }
  ReplicaLog& set_log(int32_t id, int64_t end, LogIntegrity integrity = LogIntegrity::intact) {
    return logs[{BrokerId(id), tp_}] = {
               {},       LeaderEpoch(end > 0 ? 0 : -1), Offset(end), Offset(0), integrity, min_isr_,
               Offset(0)};
  }
  void start(int32_t id) {
    registered[BrokerId(id)] = BrokerEpoch(++zxid_);
    handle(BrokersChanged{live_brokers()});
  }
  void start(int32_t id, int64_t end, LogIntegrity integrity = LogIntegrity::intact) {
    set_log(id, end, integrity);
    start(id);
  }
  void time_out() {
    handle(LogInquiryHalfOver{});
    handle(LogInquiryHalfOver{});
  }
  void propose(Replicas isr, Offset shared_end = {}) {
    propose_in(states.at(tp_), std::move(isr), shared_end);
  }
  void propose_in(const LeaderAndIsr& state, Replicas isr, Offset shared_end,
                  Replicas receivers = {}) {
    const AlterIsr asked{"t",
                         {},
                         tp_.partition,
                         state.leader_epoch,
                         state.partition_epoch,
                         std::move(isr),
                         {},
                         false,
                         min_isr_,
                         {},
                         shared_end,
                         std::move(receivers)};
    handle(AlterPartitionRequested{
        {state.leader, registered.at(state.leader), 3, {with_epochs(asked)}}});
  }
  void report_min_isr() {
    const BrokerId id(1);
    handle(
        LeaderAndIsrAnswered{id, registered.at(id), {{tp_, {ErrorCode::NONE, set_log(1, 100)}}}});
  }
  // Broker 1 commits the records from offset 40 on alone.
  void lower_min_isr() {
    fail({3, 2});
    min_isr_ = 1;
    propose({BrokerId(1)});
    propose({BrokerId(1)}, Offset(40));
  }
  void lower_min_isr_and_fail_all() {
    lower_min_isr();
    fail({1});
  }
  int32_t leader() const { return states.at(tp_).leader.value; }
  std::string elr() const { return quokka::str(states.at(tp_).eligibility.eligible); }
  size_t unclean_elections() const { return core->counts().unclean_leader_elections; }

  const TopicPartition tp_{"t", PartitionIndex(0)};
  int32_t min_isr_ = 2;
  int64_t zxid_ = 100;
};

TEST_F(EligibleReplicasTest, E1AReplicaThatLeftAfterTheLastCommitLeads) {
  fail({3});
  EXPECT_EQ(elr(), "") << "two replicas still commit";
  fail({2, 1});
  EXPECT_EQ(elr(), "2");
  start(3, 90);
  time_out();
  EXPECT_EQ(leader(), -1);
  start(2, 100);
  EXPECT_EQ(leader(), -1) << "broker 1 gets a few seconds, because it may have acks=1 records";
  time_out();
  EXPECT_EQ(leader(), 2);
  EXPECT_EQ(elr(), "1");
  EXPECT_EQ(unclean_elections(), 0u);
  propose({BrokerId(2), BrokerId(3)});
  EXPECT_EQ(elr(), "");
}

// Broker 3 has led from offset 50 on, after an unclean election, and has failed again.
class ExpiredLogTest : public EligibleReplicasTest {
 protected:
  ExpiredLogTest() {
    fail({3, 2, 1});
    start(3, 50);
    handle(ElectionsRequested{ElectionType::unclean, {tp_}});
    unclean_ = states.at(tp_).leader_epoch;
    fail({3});
    set_log(1, 100);
    set_log(2, 10);
  }
  void expire(int32_t id, int64_t end, LeaderEpoch epoch) {
    ReplicaLog& log = set_log(id, end, LogIntegrity::unverified);
    log.last_epoch = LeaderEpoch(-1);
    log.high_watermark = log.end;
    if (epoch.value >= 0) log.epochs[log.end] = epoch;
  }
  int32_t leader_after_start() {
    for (const int32_t id : {1, 2, 3}) start(id);
    time_out();
    return leader();
  }

  LeaderEpoch unclean_;
};

TEST_F(ExpiredLogTest, AnOldOneDoesNotWinByItsOffsets) {
  expire(1, 100, LeaderEpoch(0));
  set_log(3, 80, LogIntegrity::unverified).last_epoch = unclean_;
  EXPECT_EQ(leader_after_start(), 3);
}

TEST_F(ExpiredLogTest, ANewOneBeatsOldRecordsWhenTheLeaderHasLostItsDisk) {
  expire(2, 500, unclean_);
  set_log(3, 0, LogIntegrity::recreated);
  EXPECT_EQ(leader_after_start(), 2);
}

TEST_F(ExpiredLogTest, RecordsThatTheUncleanElectionGaveUpDoNotReturn) {
  expire(3, 80, unclean_);
  EXPECT_EQ(leader_after_start(), 3);
}

TEST_F(ExpiredLogTest, TheOperatorDecidesIfItsEpochIsUnknown) {
  expire(2, 500, LeaderEpoch(-1));
  set_log(3, 0, LogIntegrity::recreated);
  EXPECT_EQ(leader_after_start(), -1);
  handle(ElectionsRequested{ElectionType::unclean, {tp_}});
  EXPECT_EQ(leader(), 1);
}

TEST_F(EligibleReplicasTest, ACrashedSoleLeaderWaitsForAFollowerThatWasCatchingUp) {
  lower_min_isr();
  propose_in(states.at(tp_), {BrokerId(1)}, Offset(45), {BrokerId(3)});
  fail({1});
  start(1, 50, LogIntegrity::unverified);
  time_out();
  EXPECT_EQ(leader(), -1);
  ReplicaLog& log = set_log(3, 80, LogIntegrity::unverified);
  log.last_epoch = log.epochs[Offset(60)] = LeaderEpoch(2);
  start(3);
  time_out();
  EXPECT_EQ(leader(), 3) << "broker 2 has not fetched, so it need not return";
  EXPECT_EQ(unclean_elections(), 0u);
}

TEST_F(EligibleReplicasTest, AFormerMemberWhoseLogBranchesOffDoesNotBeatASoleLeader) {
  lower_min_isr();
  propose_in(states.at(tp_), {BrokerId(1)}, Offset(45), {BrokerId(2)});
  fail({1});
  ReplicaLog& log = set_log(2, 101);
  log.last_epoch = log.epochs[Offset(90)] = LeaderEpoch(1);
  start(2);
  start(1, 100);
  EXPECT_EQ(leader(), 1);
}

TEST_F(EligibleReplicasTest, ACrashedSoleLeaderDoesNotWaitForAReplicaThatHasNotFetched) {
  lower_min_isr_and_fail_all();
  start(1, 30, LogIntegrity::unverified);
  start(2, 35);
  time_out();
  EXPECT_EQ(leader(), 2);
}

TEST_F(EligibleReplicasTest, AnExpiredLeaderBeatsTheUncommittedTailOfItsPredecessor) {
  lower_min_isr_and_fail_all();
  ReplicaLog& log = set_log(1, 120, LogIntegrity::unverified);
  log.last_epoch = LeaderEpoch(-1);
  log.epochs[log.end] = LeaderEpoch(2);
  start(2, 150);
  start(1);
  time_out();
  EXPECT_EQ(leader(), 1);
}

TEST_F(EligibleReplicasTest, ASoleLeaderGetsASharedEndAfterAForeignController) {
  lower_min_isr();
  states.at(tp_).eligibility = {};
  const LeaderEpoch before = states.at(tp_).leader_epoch;
  own_controllers_since = ControllerEpoch(3);
  elect(ControllerEpoch(3));
  EXPECT_EQ(states.at(tp_).eligibility.shared_end, kSharedEndUnknown);
  EXPECT_EQ(quokka::str(states.at(tp_).eligibility.last_known), "2,3");
  EXPECT_EQ(states.at(tp_).leader_epoch, before.next());
}

TEST_F(EligibleReplicasTest, TheOperatorDecidesBetweenAnExpiredFollowerAndALongerOldTail) {
  lower_min_isr_and_fail_all();
  ReplicaLog& log = set_log(3, 120);
  log.last_epoch = LeaderEpoch(-1);
  log.epochs[log.end] = LeaderEpoch(2);
  start(1, 0, LogIntegrity::recreated);
  start(2, 150);
  start(3);
  EXPECT_EQ(leader(), -1);
  handle(ElectionsRequested{ElectionType::unclean, {tp_}});
  EXPECT_EQ(leader(), 3);
}

TEST_F(EligibleReplicasTest, ASoleLeaderOfAForeignControllerWaitsUnlessKafkaStoppedCleanly) {
  lower_min_isr_and_fail_all();
  states.at(tp_).eligibility = {};
  own_controllers_since = ControllerEpoch(3);
  elect(ControllerEpoch(3));
  start(1, 100, LogIntegrity::unverified);
  time_out();
  EXPECT_EQ(leader(), -1);
  fail({1});
  set_log(1, 100, LogIntegrity::unverified).was_closed_by_kafka = true;
  start(1);
  time_out();
  EXPECT_EQ(leader(), 1);
}

TEST_F(EligibleReplicasTest, ALateProposalDoesNotRemoveAReceiver) {
  lower_min_isr();
  const LeaderAndIsr earlier = states.at(tp_);
  propose_in(states.at(tp_), {BrokerId(1)}, Offset(45), {BrokerId(2)});
  propose_in(earlier, {BrokerId(1)}, Offset(40));
  EXPECT_EQ(states.at(tp_).eligibility.receivers, Replicas{BrokerId(2)});
  propose({BrokerId(1)}, Offset(70));
  EXPECT_EQ(states.at(tp_).eligibility, (Eligibility{{}, {BrokerId(2)}, Offset(70)}));
}

TEST_F(EligibleReplicasTest, E4TheLastInSyncReplicaIsNotTrustedAfterACrash) {
  fail({3, 2, 1});
  start(1, 50, LogIntegrity::unverified);
  time_out();
  EXPECT_EQ(leader(), -1);
  start(2, 100, LogIntegrity::unverified);
  time_out();
  EXPECT_EQ(leader(), 2);
  EXPECT_EQ(unclean_elections(), 0u);
}

TEST_F(EligibleReplicasTest, TheLastInSyncReplicaLeadsAtOnceAfterACleanShutdown) {
  fail({3, 2, 1});
  start(1, 100);
  EXPECT_EQ(leader(), 1);
  EXPECT_EQ(elr(), "2");
}

TEST_F(EligibleReplicasTest, ALowerMinIsrEndsTheEligibility) {
  lower_min_isr_and_fail_all();
  start(2, 100);
  time_out();
  EXPECT_EQ(leader(), -1);
}

TEST_F(EligibleReplicasTest, ALowerMinIsrDuringTheOutageMakesNoCrashedReplicaTrusted) {
  fail({3, 2, 1});
  min_isr_ = 1;
  start(1, 50, LogIntegrity::unverified);
  time_out();
  EXPECT_EQ(leader(), -1);
  start(2, 100);
  time_out();
  EXPECT_EQ(leader(), 2);
}

TEST_F(EligibleReplicasTest, OneCrashedReplicaOfAnIsrThatFailedTogetherWaitsForAnother) {
  min_isr_ = 1;
  for (const int32_t id : {1, 2, 3}) registered.erase(BrokerId(id));
  handle(BrokersChanged{live_brokers()});
  start(1, 50, LogIntegrity::unverified);
  time_out();
  EXPECT_EQ(leader(), -1);
  start(2, 100, LogIntegrity::unverified);
  time_out();
  EXPECT_EQ(leader(), 2);
}

TEST_F(EligibleReplicasTest, TheElectionOfALoneCrashedReplicaNamesThePossibleLoss) {
  lower_min_isr_and_fail_all();
  start(1, 50, LogIntegrity::unverified);
  time_out();
  EXPECT_EQ(leader(), 1);
  EXPECT_THAT(state_changes.back().details, ::testing::HasSubstr("from offset 50 on may be lost"));
}

TEST_F(EligibleReplicasTest, LogsAreComparedWithAMinIsrOfOne) {
  lower_min_isr_and_fail_all();
  start(1, 50, LogIntegrity::unverified);
  start(3, 80);
  time_out();
  EXPECT_EQ(leader(), 3);
  EXPECT_THAT(state_changes.back().details, ::testing::HasSubstr("from offset 80 on may be lost"));
}

TEST_F(EligibleReplicasTest, AnEmptyDiskWaitsForEveryOtherReplica) {
  lower_min_isr_and_fail_all();
  start(1, 0, LogIntegrity::recreated);
  start(3, 80);
  time_out();
  EXPECT_EQ(leader(), -1);
  start(2, 100);
  EXPECT_EQ(leader(), 2);
}

TEST_F(EligibleReplicasTest, UncommittedRecordsOfALaterEpochDoNotBeatAnInSyncLog) {
  lower_min_isr_and_fail_all();
  set_log(2, 101).last_epoch = LeaderEpoch(1);
  start(2);
  start(1, 100, LogIntegrity::unverified);
  time_out();
  EXPECT_EQ(leader(), 1);
}

TEST_F(EligibleReplicasTest, E3EligibilityOutlivesOurControllersButNoOthers) {
  fail({3, 2, 1});
  for (const int32_t epoch : {2, 4}) elect(ControllerEpoch(epoch));
  EXPECT_EQ(elr(), "2") << "the controller of epoch 3 has failed before it wrote anything";
  own_controllers_since = ControllerEpoch(6);
  elect(ControllerEpoch(6));
  EXPECT_EQ(core->picture().partition(tp_)->state->eligibility.last_known, Replicas{BrokerId(2)});
  start(2, 100);
  time_out();
  EXPECT_EQ(leader(), -1);
}

TEST_F(EligibleReplicasTest, AKafkaLeaderHasNoEligibleReplicasAndIsNotOutvoted) {
  with_eligibility.erase(BrokerId(1));
  elect(ControllerEpoch(2));
  fail({3, 2, 1});
  EXPECT_EQ(elr(), "");
  start(2, 100);
  start(1);
  EXPECT_EQ(leader(), 1);
}

// Broker 2 runs Kafka.
class KafkaReplicaTest : public EligibleReplicasTest {
 protected:
  KafkaReplicaTest() {
    with_eligibility.erase(BrokerId(2));
    elect(ControllerEpoch(2));
  }
  void fail_together() {
    std::erase_if(registered, [](const auto& each) { return each.first.value < 4; });
    handle(BrokersChanged{live_brokers()});
  }
  void shut_down_as_last_in_sync() {
    fail({3, 1});
    handle(ControlledShutdownRequested{BrokerId(2), registered.at(BrokerId(2))});
    fail({2});
  }
  // With the end -1, the probe fails.
  ReplicaLog& set_kafka_log(int64_t end) {
    ReplicaLog& log = set_log(2, end, LogIntegrity::unknown);
    log.is_probed = true;
    return log;
  }
  // Broker 1 has crashed.
  int32_t leader_after_both_start(int64_t quokka_end) {
    start(1, quokka_end, LogIntegrity::unverified);
    start(2);
    time_out();
    return leader();
  }
  void finish_probe(int64_t end) {
    ReplicaLog& log = set_kafka_log(end);
    log.newest_epoch = states.at(tp_).leader_epoch;
    handle(LogsProbed{BrokerId(2), registered.at(BrokerId(2)), {{tp_, log}}});
  }
  void restore() {
    fail_together();
    states.at(tp_).eligibility.is_restored = true;
    generation.ahead = {BrokerId(1)};
    elect(ControllerEpoch(3));
    start(3, 10);
  }
};

TEST_F(KafkaReplicaTest, ItWinsWithTheTailThatASoleLeaderHasLost) {
  lower_min_isr_and_fail_all();
  set_kafka_log(40);
  EXPECT_EQ(leader_after_both_start(30), 2);
  EXPECT_EQ(unclean_elections(), 0u);
}

TEST_F(KafkaReplicaTest, AFailedProbeCountsAsAnAbsentReplica) {
  fail({3, 2, 1});
  start(3, 10);
  set_kafka_log(-1);
  EXPECT_EQ(leader_after_both_start(30), -1);
  finish_probe(40);
  EXPECT_EQ(leader(), 2);
}

TEST_F(KafkaReplicaTest, AFailedProbeDoesNotWinAgainstKnownLogsInTheIsr) {
  fail_together();
  set_kafka_log(-1);
  EXPECT_EQ(leader_after_both_start(30), -1);
  start(3, 40, LogIntegrity::unverified);
  EXPECT_EQ(leader(), 3);
}

TEST_F(KafkaReplicaTest, AfterACrashOfTheWholeIsrItWaitsForASecondLog) {
  fail_together();
  set_kafka_log(30);
  start(2);
  time_out();
  EXPECT_EQ(leader(), -1);
  start(1, 40, LogIntegrity::unverified);
  time_out();
  EXPECT_EQ(leader(), 1);
}

TEST_F(KafkaReplicaTest, AWipedDiskIsNoSecondLog) {
  fail_together();
  set_kafka_log(0);
  EXPECT_EQ(leader_after_both_start(30), -1);
}

TEST_F(KafkaReplicaTest, AfterAControlledShutdownItNeedsNoAbsentReplica) {
  shut_down_as_last_in_sync();
  set_kafka_log(40);
  EXPECT_EQ(leader_after_both_start(30), 2);
}

TEST_F(KafkaReplicaTest, AfterAControlledShutdownItLosesToALogThatContainsItsOwn) {
  shut_down_as_last_in_sync();
  set_kafka_log(30);
  EXPECT_EQ(leader_after_both_start(40), 1);
}

TEST_F(KafkaReplicaTest, WithoutLeaderEpochsItDoesNotLoseToALongerLog) {
  shut_down_as_last_in_sync();
  set_kafka_log(30).last_epoch = LeaderEpoch();
  EXPECT_EQ(leader_after_both_start(40), 2);
}

TEST_F(KafkaReplicaTest, AfterACrashAsTheLastInSyncReplicaItWaitsForTheOthers) {
  fail({3, 1, 2});
  elect(own_controllers_since = ControllerEpoch(4));  // after the term of a Kafka controller
  set_kafka_log(30);
  start(2);
  time_out();
  EXPECT_EQ(leader(), -1);
  start(3, 20);
  start(1, 40);
  EXPECT_EQ(leader(), 1);
}

TEST_F(KafkaReplicaTest, AfterADiskFailureAsTheLastInSyncReplicaItWaitsForTheOthers) {
  fail({3, 1});
  const BrokerId id(2);
  answers_where_logs_end = false;
  handle(LeaderAndIsrAnswered{id, registered.at(id), {{tp_, ErrorCode::KAFKA_STORAGE_ERROR}}});
  handle(ControlledShutdownRequested{id, registered.at(id)});
  fail({2});
  answers_where_logs_end = true;
  set_kafka_log(0);
  start(2);
  time_out();
  EXPECT_EQ(leader(), -1);
}

TEST_F(KafkaReplicaTest, AfterARestoreItIsAwaitedUntilTheToolHasScannedItsLogs) {
  generation = {1, {BrokerId(2)}, {}, true, false};
  restore();
  set_kafka_log(40);
  EXPECT_EQ(leader_after_both_start(30), -1);
  generation.scanned = {BrokerId(2)};
  elect(ControllerEpoch(4));
  EXPECT_EQ(leader(), 2);
  fail({2});
  EXPECT_TRUE(core->awaited_brokers().empty());
}

TEST_F(KafkaReplicaTest, ARestoreMarkThatItsControllerHasErasedIsWrittenAgain) {
  fail({1, 2});
  set_log(3, 10);
  const LeaderAndIsr before = states.at(tp_);
  const auto is_marked = [&](int32_t its_leader, LeaderEpoch outage_epoch = {}) {
    LeaderAndIsr& state = states.at(tp_) = before;
    state.leader = BrokerId(its_leader);
    state.eligibility = {};
    state.eligibility.outage_epoch = outage_epoch;
    elect(own_controllers_since = ControllerEpoch(5));
    return state.eligibility.is_restored;
  };
  generation = {1, {BrokerId(2)}, {}, true, false};
  EXPECT_TRUE(is_marked(3)) << "a broker is awaited";
  EXPECT_FALSE(is_marked(3, LeaderEpoch(1))) << "a Quokka controller has elected this leader";
  generation.reported = generation.members;
  EXPECT_TRUE(is_marked(-1));
  EXPECT_TRUE(is_marked(2)) << "the leader is gone";
  EXPECT_FALSE(is_marked(3));
}

TEST_F(KafkaReplicaTest, InTheIsrItWinsIfItHasKeptRunning) {
  fail_together();
  set_kafka_log(30).may_grow = true;
  EXPECT_EQ(leader_after_both_start(40), 2);
  EXPECT_EQ(states.at(tp_).isr, Replicas{BrokerId(2)});
}

TEST_F(KafkaReplicaTest, AnUncleanElectionByConfigWaitsForTheProbe) {
  fail({2, 3, 1});
  unclean_topics = {"t"};
  finishes_probes = false;
  set_kafka_log(40);
  EXPECT_EQ(leader_after_both_start(30), -1);
  finish_probe(40);
  EXPECT_EQ(leader(), 2);
}

TEST_F(KafkaReplicaTest, AfterARestoreItIsComparedOnceItHasRestarted) {
  restore();
  set_kafka_log(40).may_grow = true;
  EXPECT_EQ(leader_after_both_start(30), -1);
  fail({2});
  set_kafka_log(40);
  start(2);
  EXPECT_EQ(leader(), 2);
}

TEST_F(KafkaReplicaTest, AnUncleanElectionAfterARestoreKeepsItsTailDespiteRetention) {
  restore();
  set_kafka_log(40).start = Offset(5);
  logs.at({BrokerId(3), tp_}).high_watermark = Offset(10);
  elect(ControllerEpoch(4));
  EXPECT_EQ(leader_after_both_start(30), -1);
  handle(ElectionsRequested{ElectionType::unclean, {tp_}});
  EXPECT_EQ(leader(), 2);
}

TEST_F(KafkaReplicaTest, AfterARestoreItDoesNotLeadIfRetentionHasTakenMostOfItsLog) {
  restore();
  set_kafka_log(31).start = Offset(25);
  EXPECT_EQ(leader_after_both_start(30), -1);
  handle(ElectionsRequested{ElectionType::unclean, {tp_}});
  EXPECT_EQ(leader(), 1);
}

TEST_F(KafkaReplicaTest, AWipedLastInSyncReplicaLosesToOtherKafkaReplicas) {
  with_eligibility = {BrokerId(4)};
  fail({3, 1, 2});
  for (const int32_t id : {1, 3, 2}) {
    set_log(id, id == 2 ? 0 : 10 * id, LogIntegrity::unknown).is_probed = true;
    start(id);
  }
  EXPECT_EQ(leader(), 3);
}

TEST_F(EligibleReplicasTest, ARestoredZookeeperEndsTheEligibility) {
  fail({3, 2, 1});
  set_log(2, 100).newest_epoch = LeaderEpoch(40);
  start(2);
  time_out();
  EXPECT_EQ(leader(), -1);
}

// Broker 2 has records of a leader epoch that ZooKeeper and its own epoch checkpoint both lack.
TEST_F(EligibleReplicasTest, TheEpochAfterAnOutageIsAboveThatOfEveryPlausibleRecord) {
  fail({3, 2, 1});
  set_log(2, 100).last_epoch = LeaderEpoch(500);
  set_log(3, 100).last_epoch = LeaderEpoch(INT32_MAX);
  start(2);
  start(3);
  start(1, 90);
  ASSERT_GT(leader(), 0);
  EXPECT_THAT(states.at(tp_).leader_epoch.value, ::testing::AnyOf(700, 800, 900));
}

TEST_F(EligibleReplicasTest, AnOutageStaysRecordedInLaterStates) {
  fail({3, 2, 1});
  EXPECT_EQ(states.at(tp_).eligibility.outage_epoch, LeaderEpoch(-1));
  for (const int32_t id : {1, 2}) start(id, 100);
  const LeaderEpoch elected = states.at(tp_).leader_epoch;
  propose({BrokerId(1), BrokerId(2)});
  fail({1});
  EXPECT_EQ(states.at(tp_).eligibility.outage_epoch, elected);
}

TEST_F(EligibleReplicasTest, ALeaderThatLosesRecordsFromBeforeALowerMinIsrWaitsForTheirCopy) {
  lower_min_isr_and_fail_all();
  start(1, 39, LogIntegrity::unverified);
  time_out();
  EXPECT_EQ(leader(), -1);
  start(2, 40);
  time_out();
  EXPECT_EQ(leader(), 2);
  EXPECT_EQ(unclean_elections(), 0u);
}

TEST_F(EligibleReplicasTest, AMinIsrOfThreeStillCountsAfterItWasLoweredDuringTheOutage) {
  min_isr_ = 3;
  report_min_isr();
  fail({3, 2, 1});
  min_isr_ = 1;
  for (const int32_t id : {1, 2}) start(id, 50, LogIntegrity::unverified);
  time_out();
  EXPECT_EQ(leader(), -1);
  start(3, 100, LogIntegrity::unverified);
  EXPECT_EQ(leader(), 3);
}

// A broker has noticed a restore. The logs share 100 records of leader epoch 0.
class RestoredStateTest : public EligibleReplicasTest {
 protected:
  RestoredStateTest() {
    for (const int32_t id : {1, 2, 3}) set_log(id, 100).epochs = {{Offset(0), LeaderEpoch(0)}};
    generation = {1, {}, {}, false, false};
  }
  void append(int32_t id, int32_t epoch, int64_t end) {
    ReplicaLog& log = logs.at({BrokerId(id), tp_});
    log.newest_epoch = log.last_epoch = log.epochs[log.end] = LeaderEpoch(epoch);
    log.high_watermark = log.end = Offset(end);
  }
};

TEST_F(RestoredStateTest, TheElectionWaitsForABrokerThatZookeeperDoesNotListAsAReplica) {
  append(3, 5, 150);
  generation.members = {BrokerId(5)};
  elect(ControllerEpoch(2));
  time_out();
  EXPECT_EQ(leader(), -1);
  generation = {1, {BrokerId(5)}, {BrokerId(5)}, true, false};
  elect(ControllerEpoch(3));
  EXPECT_EQ(leader(), 3);
  EXPECT_FALSE(states.at(tp_).eligibility.is_restored);
}

TEST_F(RestoredStateTest, LogsThatHaveDivergedWaitForTheOperator) {
  append(2, 5, 150);
  append(3, 200, 110);
  elect(ControllerEpoch(2));
  time_out();
  EXPECT_EQ(leader(), -1);
  handle(ElectionsRequested{ElectionType::unclean, {tp_}});
  EXPECT_EQ(leader(), 2);
  EXPECT_EQ(unclean_elections(), 1u);
}

TEST_F(RestoredStateTest, ALongerLogThatTheRetentionOfTheBackupHasCutDoesNotWin) {
  states.at(tp_).eligibility.outage_epoch = LeaderEpoch(200);
  generation.ahead = {BrokerId(1), BrokerId(2)};
  append(3, 200, 110);
  logs.at({BrokerId(3), tp_}).start = Offset(60);
  elect(ControllerEpoch(2));
  EXPECT_EQ(leader(), -1);
  handle(ElectionsRequested{ElectionType::unclean, {tp_}});
  EXPECT_EQ(leader(), 1);
}

TEST_F(RestoredStateTest, ALogThatBeginsAfterAnothersEndInALaterEpochProvesNothing) {
  append(3, 600, 5000);
  ReplicaLog& log = logs.at({BrokerId(3), tp_});
  log.start = Offset(1000);
  log.epochs = {{log.start, log.last_epoch}};
  elect(ControllerEpoch(2));
  EXPECT_EQ(leader(), -1);
}

TEST_F(RestoredStateTest, AnUncleanElectionPrefersManyNewRecordsToAFewOldOnes) {
  states.at(tp_).eligibility.outage_epoch = LeaderEpoch(200);
  generation.ahead = {BrokerId(1), BrokerId(2)};
  append(3, 200, 5000);
  logs.at({BrokerId(3), tp_}).start = Offset(1000);
  elect(ControllerEpoch(2));
  EXPECT_EQ(leader(), -1);
  handle(ElectionsRequested{ElectionType::unclean, {tp_}});
  EXPECT_EQ(leader(), 3);
}

TEST_F(RestoredStateTest, APartitionWhoseReplicasAreAllLostCanMoveToALiveBroker) {
  fail({3, 2, 1});
  elect(ControllerEpoch(2));
  set_log(4, 0, LogIntegrity::recreated);
  handle(ReassignmentsRequested{{{tp_, Replicas{BrokerId(4)}}}});
  EXPECT_EQ(leader(), -1);
  handle(ElectionsRequested{ElectionType::unclean, {tp_}});
  EXPECT_EQ(leader(), 4);
}

TEST_F(RestoredStateTest, OfEqualLogsTheOneWithTheOldestRecordsLeads) {
  logs.at({BrokerId(1), tp_}).start = Offset(60);
  elect(ControllerEpoch(2));
  EXPECT_EQ(leader(), 2);
}

TEST_F(EligibleReplicasTest, AReassignmentEndsTheEligibilityOfRemovedReplicas) {
  fail({3, 2});
  handle(ReassignmentsRequested{{{tp_, Replicas{BrokerId(1)}}}});
  EXPECT_TRUE(states.at(tp_).eligibility.empty());
}

// Broker 4 is being added, and has the only copy of the last records besides the leader's.
class RetainedReplicaTest : public EligibleReplicasTest {
 protected:
  RetainedReplicaTest() {
    reassign(Replicas{BrokerId(1), BrokerId(2), BrokerId(4)});
    fail({2, 3});
    propose({BrokerId(1), BrokerId(4)});
    report_min_isr();
  }
  void reassign(std::optional<Replicas> target) {
    handle(ReassignmentsRequested{{{tp_, std::move(target)}}});
  }
  std::string assignment() const {
    const Assignment& stored = topics.at("t").partitions.at(tp_.partition);
    return quokka::str(stored.replicas) + " +" + quokka::str(stored.adding) + " -" +
           quokka::str(stored.removing);
  }
};

TEST_F(RetainedReplicaTest, E7ACancellationKeepsTheReplicaUntilAnotherIsInSync) {
  reassign(std::nullopt);
  EXPECT_EQ(assignment(), "1,2,3,4 +4 -4");
  EXPECT_EQ(quokka::str(states.at(tp_).isr), "1,4");
  elect(ControllerEpoch(2));
  EXPECT_EQ(assignment(), "1,2,3,4 +4 -4");
  start(2, 100);
  propose({BrokerId(1), BrokerId(4), BrokerId(2)});
  EXPECT_EQ(assignment(), "1,2,3,4 +4 -4")
      << "the new controller does not know min.insync.replicas";
  report_min_isr();
  EXPECT_EQ(assignment(), "1,2,3 + -") << "broker 3 need not return";
  EXPECT_EQ(quokka::str(states.at(tp_).isr), "1,2");
}

TEST_F(RetainedReplicaTest, E7AnOfflineReplicaStaysEligibleAndLeadsWhenTheLeaderLosesItsDisk) {
  fail({4});
  reassign(std::nullopt);
  EXPECT_EQ(elr(), "4");
  fail({1});
  start(2, 50);
  start(1, 0, LogIntegrity::recreated);
  start(4, 100);
  time_out();
  EXPECT_EQ(leader(), 4);
  EXPECT_EQ(unclean_elections(), 0u);
}

TEST_F(RetainedReplicaTest, ANewTargetKeepsTheReplicaUntilItIsInSync) {
  fail({4});
  start(5, 0);
  reassign(Replicas{BrokerId(1), BrokerId(2), BrokerId(5)});
  EXPECT_EQ(assignment(), "1,2,5,3,4 +5,4 -3,4");
  propose({BrokerId(1), BrokerId(5)});
  EXPECT_EQ(assignment(), "1,2,5,3 +5 -3");
}

TEST_F(RetainedReplicaTest, TheReplicaStaysWhenItsEligibilityIsNoLongerProven) {
  fail({4});
  reassign(std::nullopt);
  own_controllers_since = ControllerEpoch(3);
  elect(ControllerEpoch(3));
  EXPECT_EQ(elr(), "");
  EXPECT_EQ(assignment(), "1,2,3,4 +4 -4");
}

TEST_F(RetainedReplicaTest, APartitionCanMoveOffARetainedLeader) {
  reassign(std::nullopt);
  fail({1});
  start(5, 0);
  reassign(Replicas{BrokerId(5)});
  propose({BrokerId(4), BrokerId(5)});
  EXPECT_EQ(assignment(), "5 + -");
}

TEST_F(RetainedReplicaTest, ATargetThatIsInSyncRemovesTheReplica) {
  reassign(std::nullopt);
  reassign(Replicas{BrokerId(1)});
  EXPECT_EQ(assignment(), "1 + -");
}

TEST_F(EligibleReplicasTest, AnAutomaticUncleanElectionTakesTheMostCompleteLog) {
  unclean_topics.insert("t");
  min_isr_ = 1;
  propose({BrokerId(1)});
  set_log(2, 40);
  set_log(3, 70);
  fail({1});
  EXPECT_EQ(leader(), 3);
  EXPECT_TRUE(states.at(tp_).recovering);
  EXPECT_EQ(unclean_elections(), 1u);
  EXPECT_THAT(state_changes.back().details, ::testing::HasSubstr("from offset 70 on may be lost"));
}

TEST_F(EligibleReplicasTest, ARequestedUncleanElectionWaitsForTheLogsOfLiveReplicas) {
  lower_min_isr_and_fail_all();
  start(2, 40);
  answers_where_logs_end = false;
  start(3, 70);
  handle(ElectionsRequested{ElectionType::unclean, {tp_}});
  EXPECT_EQ(answered->at(tp_).error, ErrorCode::NONE);
  EXPECT_EQ(leader(), -1);
  ReplicaLog log = set_log(3, 70);
  log.newest_epoch = states.at(tp_).leader_epoch;
  handle(LeaderAndIsrAnswered{
      BrokerId(3), registered.at(BrokerId(3)), {{tp_, {ErrorCode::NONE, log}}}});
  EXPECT_EQ(leader(), 3);
}

}  // namespace
}  // namespace quokka
