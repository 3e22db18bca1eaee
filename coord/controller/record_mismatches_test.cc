// Elections after a restore, when equal leader epochs do not prove equal records.
#include <gtest/gtest.h>

#include "coord/causes/partition_causes.h"
#include "coord/controller/testing/core_harness.h"

namespace quokka::record_mismatches_test {
namespace {

constexpr BrokerId kOne(1), kTwo(2), kKafka(3);

// All three replicas report the same leader epoch and offsets.
class RecordMismatchesTest : public ::testing::Test, public CoreHarness {
 protected:
  RecordMismatchesTest() {
    with_eligibility = {kOne, kTwo};
    topics["t"] = {"t", TopicId{1, 1}, {}, 1};
    topics["t"].partitions[tp_.partition].replicas = {kOne, kTwo, kKafka};
    for (const BrokerId id : {kOne, kTwo, kKafka}) {
      registered[id] = BrokerEpoch(++zxid_);
      logs[{id, tp_}] = {.last_epoch = LeaderEpoch(0),
                         .end = Offset(100),
                         .high_watermark = Offset(100),
                         .start = Offset(0),
                         .is_probed = id == kKafka};
    }
    fail_over();
  }

  void fail_over() {
    elect(ControllerEpoch(++term_));
    let_leader_respond();
  }
  void let_leader_respond() {
    if (states.contains(tp_) && registered.contains(state().leader))
      handle(LeaderAndIsrAnswered{
          state().leader, registered.at(state().leader), {{tp_, ErrorCode::NONE}}});
  }
  void let_kafka_admit_itself() {
    stop(kKafka);
    restore();
    elect_uncleanly();
    registered[kKafka] = BrokerEpoch(++zxid_);
    states[tp_].leader = kKafka;
    states[tp_].isr = {kKafka, kOne};
  }
  void restore() {
    generation = {1, {}, {}, false, false};
    fail_over();
    generation.is_applied = true;
  }
  void restore_with_mismatch(Offset at = Offset(50)) {
    for (const BrokerId id : {kOne, kTwo}) mismatches->add(id, kKafka, at);
    restore();
  }
  void stop(BrokerId id) {
    registered.erase(id);
    handle(BrokersChanged{live_brokers()});
  }
  void start(BrokerId id) {
    register_broker(id);
    let_leader_respond();
  }
  void register_broker(BrokerId id) {
    sent.clear();
    registered[id] = BrokerEpoch(++zxid_);
    handle(BrokersChanged{live_brokers()});
  }
  void elect_uncleanly() {
    sent.clear();
    handle(ElectionsRequested{ElectionType::unclean, {tp_}});
    let_leader_respond();
  }
  // Lists the requests about the partition since the last start or unclean election.
  std::string requests_to(BrokerId id) const {
    std::string text;
    for (const Send& send : sent) {
      const auto* role = std::get_if<LeaderAndIsrSend>(&send);
      const auto* stop = std::get_if<StopReplicaSend>(&send);
      if (role != nullptr && role->to == id) text += "role;";
      if (stop != nullptr && stop->to == id && stop->partitions[0].remove) text += "remove;";
    }
    return text;
  }
  // Returns the advice of `quokka explain` for the latest metadata of the partition.
  std::string advice() const {
    std::string text;
    for (const Send& send : sent)
      if (const auto* metadata = std::get_if<MetadataSend>(&send))
        for (const TopicView& topic : metadata->update->topics)
          text = explain_offline(tp_, topic.partitions[0], ClusterView(), std::nullopt).advice;
    return text;
  }
  const LeaderAndIsr& state() const { return states.at(tp_); }

  const TopicPartition tp_{"t", PartitionIndex(0)};
  int64_t zxid_ = 100;
  int32_t term_ = 0;
};

TEST_F(RecordMismatchesTest, EvenAnUncleanElectionWaitsForTheCurrentComparison) {
  mismatches.reset();
  restore();
  const auto result = [this] {
    return RecordsCompared{{{tp_, {core->inquiries().at(tp_).query->serial, {}}}}};
  };
  const RecordsCompared outdated = result();
  stop(kKafka);
  start(kKafka);
  elect_uncleanly();
  handle(outdated);
  EXPECT_EQ(state().leader, kNoLeader);
  handle(result());
  EXPECT_EQ(state().isr.size(), 3u);
  EXPECT_EQ(state().leader, kOne);
  EXPECT_TRUE(removals.empty());
}

TEST_F(RecordMismatchesTest, AMismatchNeedsTheOperatorAndTheLoserCopiesTheWholeLog) {
  for (const Offset at : {Offset(50), Offset()}) {
    restore_with_mismatch(at);
    EXPECT_EQ(state().leader, kNoLeader);
    elect_uncleanly();
    EXPECT_EQ(state().isr, (Replicas{kOne, kTwo}));
    EXPECT_EQ(requests_to(kTwo), "role;");
    EXPECT_EQ(requests_to(kKafka), "remove;");

    const AlterIsr all{"t",
                       {},
                       tp_.partition,
                       state().leader_epoch,
                       state().partition_epoch,
                       {kOne, kTwo, kKafka}};
    handle(AlterPartitionRequested{{kOne, registered.at(kOne), 3, {all}}});
    EXPECT_EQ(alter_answer->partitions[0].error, ErrorCode::INELIGIBLE_REPLICA);
    handle(StopReplicaAnswered{kKafka, registered.at(kKafka), {{tp_, ErrorCode::NONE}}});
    EXPECT_EQ(requests_to(kKafka), "remove;role;");
    handle(LeaderAndIsrAnswered{kKafka, registered.at(kKafka), {{tp_, ErrorCode::NONE}}});
    EXPECT_TRUE(removals.empty());
  }
}

TEST_F(RecordMismatchesTest, ALogThatAFailedDiskHasHiddenIsRemovedWhenTheDiskIsBack) {
  restore_with_mismatch();
  elect_uncleanly();
  const BrokerEpoch epoch = registered.at(kKafka);
  handle(StopReplicaAnswered{kKafka, epoch, {{tp_, ErrorCode::NONE}}});
  handle(LeaderAndIsrAnswered{kKafka, epoch, {{tp_, ErrorCode::KAFKA_STORAGE_ERROR}}});
  handle(LogDirsFailed{{kKafka}});
  EXPECT_EQ(requests_to(kKafka), "remove;role;remove;");
}

TEST_F(RecordMismatchesTest, AnAbsentLogStaysDistrustedThroughReassignmentsAndAnUpgrade) {
  stop(kKafka);
  restore();
  generation.is_mixed = true;
  fail_over();
  elect_uncleanly();
  for (const Replicas& replicas : {Replicas{kOne, kTwo}, Replicas{kOne, kTwo, kKafka}}) {
    handle(ReassignmentZnodeChanged{{{tp_, replicas}}});
    ASSERT_EQ(topics["t"].partitions[tp_.partition].replicas, replicas);
  }
  with_eligibility.insert(kKafka);
  start(kKafka);
  EXPECT_EQ(requests_to(kKafka), "remove;");
}

TEST_F(RecordMismatchesTest, MovingTheOtherLogAwayAllowsACleanElection) {
  restore_with_mismatch();
  stop(kKafka);
  mismatches.emplace();
  logs[{kKafka, tp_}] = {.end = Offset(0), .start = Offset(0), .is_probed = true};
  start(kKafka);
  EXPECT_EQ(state().leader, kOne);
  EXPECT_TRUE(removals.empty());
}

TEST_F(RecordMismatchesTest, AnAbsentReplicaKeepsItsLogOnlyIfNoBrokerIsForeign) {
  for (const bool is_quokka : {true, false}) {
    stop(kKafka);
    restore();
    elect_uncleanly();
    fail_over();
    with_eligibility = {kOne, kTwo, is_quokka ? kKafka : kTwo};
    start(kKafka);
    EXPECT_EQ(requests_to(kKafka), is_quokka ? "role;" : "remove;");
  }
}

TEST_F(RecordMismatchesTest, AnAbsentKafkaReplicaThatReturnsAsQuokkaIsReplaced) {
  stop(kKafka);
  restore();
  elect_uncleanly();
  generation.is_mixed = true;
  fail_over();
  with_eligibility.insert(kKafka);
  start(kKafka);
  EXPECT_EQ(requests_to(kKafka), "remove;");
}

TEST_F(RecordMismatchesTest, AKnownDifferenceOutlastsAnElectionByKafka) {
  restore_with_mismatch();
  states[tp_] = {kKafka, state().leader_epoch.next(), {kKafka},
                 false,  ControllerEpoch(++term_),    state().partition_epoch.next()};
  sent.clear();
  fail_over();
  EXPECT_EQ(requests_to(kOne), "remove;");
  EXPECT_EQ(requests_to(kKafka), "role;");
}

TEST_F(RecordMismatchesTest, AReplicaThatKafkaHasAdmittedLeavesTheIsrAgain) {
  let_kafka_admit_itself();
  elect(ControllerEpoch(++term_));
  EXPECT_EQ(requests_to(kKafka), "") << "the new leader may have failed";
  let_leader_respond();
  EXPECT_EQ(state().isr, Replicas{kOne});
  EXPECT_TRUE(state().eligibility.eligible.empty());
  EXPECT_EQ(requests_to(kKafka), "remove;");
}

TEST_F(RecordMismatchesTest, AnAdmittedReplicaIsComparedIfNoOtherCanTakeOver) {
  let_kafka_admit_itself();
  registered.erase(kOne);
  fail_over();
  EXPECT_TRUE(state().eligibility.is_restored);
  start(kOne);
  EXPECT_EQ(state().isr.size(), 3u);
  EXPECT_TRUE(removals.empty());
}

TEST_F(RecordMismatchesTest, AReturningReplicaWaitsForAFreshResponseOfItsLeader) {
  stop(kKafka);
  restore();
  elect_uncleanly();
  register_broker(kKafka);
  EXPECT_EQ(requests_to(kKafka), "");
  EXPECT_EQ(requests_to(kOne), "role;");
}

TEST_F(RecordMismatchesTest, APartitionThatNeverHadRecordsIsElectedCleanlyAfterAnOutage) {
  for (const BrokerId id : {kOne, kTwo})
    logs[{id, tp_}] = {.end = Offset(0), .integrity = LogIntegrity::intact, .start = Offset(0)};
  stop(kKafka);
  restore();
  elect_uncleanly();
  for (const BrokerId id : {kTwo, kOne}) stop(id);
  for (const BrokerId id : {kKafka, kOne, kTwo}) start(id);
  EXPECT_EQ(state().leader, kOne);
}

TEST_F(RecordMismatchesTest, AWipedSoleKafkaLeaderDoesNotDisplaceADistrustedLog) {
  for (const BrokerId id : {kOne, kTwo}) stop(id);
  restore();
  elect_uncleanly();
  handle(ControlledShutdownRequested{kKafka, registered.at(kKafka)});
  stop(kKafka);
  logs[{kKafka, tp_}] = {.end = Offset(0), .start = Offset(0), .is_probed = true};
  for (const BrokerId id : {kOne, kKafka}) start(id);
  for (int half = 0; half < 2; ++half) handle(LogInquiryHalfOver{});
  EXPECT_EQ(state().leader, kNoLeader);
  elect_uncleanly();
  EXPECT_EQ(state().leader, kOne);
}

TEST_F(RecordMismatchesTest, ALogThatWasReassignedAwayIsRemovedAfterItsTopic) {
  stop(kKafka);
  restore();
  elect_uncleanly();
  handle(ReassignmentZnodeChanged{{{tp_, {kOne, kTwo}}}});
  handle(deletion_of({"t"}));
  for (const BrokerId id : {kOne, kTwo})
    handle(StopReplicaAnswered{id, registered.at(id), {{tp_, ErrorCode::NONE}}});
  ASSERT_TRUE(topics.empty());
  start(kKafka);
  EXPECT_EQ(requests_to(kKafka), "remove;");
}

TEST_F(RecordMismatchesTest, AnElectionByKafkaBeforeTheConfirmationIsUndone) {
  restore_with_mismatch();
  generation.members = generation.reported = {kOne, kTwo, kKafka};
  states[tp_] = {kKafka, state().leader_epoch.next(), {kKafka},
                 false,  ControllerEpoch(++term_),    state().partition_epoch.next()};
  own_controllers_since = ControllerEpoch(term_ + 1);
  fail_over();
  EXPECT_EQ(state().leader, kNoLeader);
  EXPECT_EQ(requests_to(kOne).find("remove"), std::string::npos);
}

TEST_F(RecordMismatchesTest, AKnownDifferenceNeedsProofEvenWithoutAForeignBroker) {
  with_eligibility.insert(kKafka);
  restore_with_mismatch();
  fail_over();
  EXPECT_TRUE(core->inquiries().at(tp_).query->needs_proof);
}

TEST_F(RecordMismatchesTest, AMissingTopicZnodeRemovesNoLog) {
  restore_with_mismatch();
  topics.clear();
  sent.clear();
  fail_over();
  EXPECT_EQ(requests_to(kKafka), "");
}

TEST_F(RecordMismatchesTest, ADistrustedLogBeatsAnEmptyOneButOnlyOnRequest) {
  unclean_topics = {"t"};
  stop(kKafka);
  restore();
  elect_uncleanly();
  for (const BrokerId id : {kTwo, kOne}) stop(id);
  logs[{kOne, tp_}] = {.end = Offset(0), .integrity = LogIntegrity::recreated, .start = Offset(0)};
  for (const BrokerId id : {kKafka, kOne}) start(id);
  for (int half = 0; half < 2; ++half) handle(LogInquiryHalfOver{});
  EXPECT_EQ(state().leader, kNoLeader);
  EXPECT_NE(advice().find("also considers broker 3"), std::string::npos) << advice();
  elect_uncleanly();
  EXPECT_EQ(state().leader, kKafka);
}

TEST_F(RecordMismatchesTest, TheLastLogIsNotRemovedAndCanStillBeElected) {
  restore_with_mismatch();
  stop(kKafka);
  elect_uncleanly();
  for (const BrokerId id : {kTwo, kOne}) stop(id);
  start(kKafka);
  EXPECT_EQ(requests_to(kKafka), "");
  EXPECT_NE(advice().find("also considers broker 3"), std::string::npos) << advice();
  elect_uncleanly();
  EXPECT_EQ(state().leader, kKafka);
  start(kOne);
  EXPECT_EQ(requests_to(kOne), "remove;");
}

TEST_F(RecordMismatchesTest, ADistrustedLogDoesNotBlockTheDeletionOfItsTopic) {
  stop(kKafka);
  restore();
  elect_uncleanly();
  handle(deletion_of({"t"}));
  start(kKafka);
  EXPECT_EQ(requests_to(kKafka), "remove;");
  EXPECT_TRUE(core->deletion_waits_for("t").empty());
}

}  // namespace
}  // namespace quokka::record_mismatches_test
