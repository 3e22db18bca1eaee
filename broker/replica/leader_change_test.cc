// Tests what a leader does with acks=1 before a leader change, and when it may have missed one.
#include "broker/replica/leader_change.h"

#include <gtest/gtest.h>

#include "broker/replica/testing/partition_for_test.h"

namespace quokka::leader_change_test {
namespace {

using testing::kOne;
using testing::kThree;
using testing::kTwo;

class LeaderChangeTest : public ::testing::Test, public testing::ReplicasOnMemory {
 protected:
  LeaderChangeTest() {
    topic_created = 5;
    EXPECT_EQ(become(kOne, 0, {kOne, kTwo}), ErrorCode::NONE);
    table->ack_hold().set_times(Duration::millis(1500), Duration::seconds(18), loop.now());
  }

  // Appends one record with acks=1. Returns true if its response waits for the followers.
  bool waits() {
    if (!append()) return false;
    const size_t responses = acks.size();
    run();
    if (acks.size() == responses) return true;
    EXPECT_EQ(acks.back(), ErrorCode::NONE);
    acks.pop_back();
    return false;
  }
  // Does not let the pool run. Returns true if the response waits for anything.
  bool append() {
    const Result<Partition::Appended> appended =
        append_one(*partition(), {testing::to_append(testing::batch_of({})),
                                  partition()->leader_epoch(),
                                  AppendOrigin::CLIENT,
                                  [this](ErrorCode error) { acks.push_back(error); },
                                  {Partition::kNever, Partition::AckWhen::synced}});
    EXPECT_TRUE(appended.ok());
    loop.run_ready();
    return appended && appended->waits;
  }
  void prepare() {
    prepare_leader_change({partition()}, loop, [this](bool is_ready) { ready_ = is_ready; });
    loop.run_ready();
  }
  void replicate(int64_t end) {
    ASSERT_TRUE(fetch_as(kTwo, end).ok());
    loop.run_ready();
  }
  void follow_leader_with(int64_t records) {
    ASSERT_EQ(become(kTwo, 1, {kTwo}), ErrorCode::NONE);
    const EpochEnd end{LeaderEpoch(0), Offset(records)};
    ASSERT_TRUE(partition()->follower().truncate_diverging(LeaderEpoch(1), end).ok());
    ASSERT_EQ(log_end(), Offset(records));
  }

  std::optional<bool> ready_;
};

TEST_F(LeaderChangeTest, W4EveryAcknowledgedRecordIsReplicatedBeforeTheChange) {
  ASSERT_FALSE(waits());
  prepare();
  EXPECT_TRUE(waits());
  EXPECT_TRUE(waits());
  EXPECT_FALSE(ready_);
  replicate(2);
  EXPECT_EQ(ready_, true);
  EXPECT_EQ(acks, std::vector{ErrorCode::NONE});
  ASSERT_EQ(become(kTwo, 1, {kOne, kTwo}), ErrorCode::NONE);
  EXPECT_EQ(acks, (std::vector{ErrorCode::NONE, ErrorCode::NOT_LEADER_OR_FOLLOWER}));
  ASSERT_EQ(become(kOne, 2, {kOne, kTwo}), ErrorCode::NONE);
  EXPECT_FALSE(waits());
}

TEST_F(LeaderChangeTest, W4ThePreparationMayOvertakeTheRequestThatMakesTheBrokerLead) {
  ASSERT_EQ(become(kTwo, 1, {kOne, kTwo}), ErrorCode::NONE);
  prepare();
  EXPECT_EQ(ready_, true);
  ASSERT_EQ(become(kTwo, 2, {kOne, kTwo}), ErrorCode::NONE);
  ASSERT_EQ(become(kOne, 3, {kOne, kTwo}), ErrorCode::NONE);
  EXPECT_TRUE(waits());
}

TEST_F(LeaderChangeTest, TheWaitsEndIfTheFollowerStaysBehindAndNoChangeComes) {
  ASSERT_FALSE(waits());
  prepare();
  ASSERT_TRUE(waits());
  loop.advance(kCatchUpTimeMax);
  EXPECT_EQ(ready_, false);
  EXPECT_TRUE(acks.empty());
  loop.advance(Duration::seconds(8));
  EXPECT_EQ(acks, std::vector{ErrorCode::NONE});
  EXPECT_FALSE(waits());
}

TEST_F(LeaderChangeTest, AHeldRecordOfADurableTopicStillWaitsForItsFsync) {
  ASSERT_FALSE(waits());
  LogConfig durable;
  durable.flush_messages = 1;
  set_config(durable);
  prepare();
  ASSERT_TRUE(append());
  loop.advance(Duration::seconds(10));
  EXPECT_TRUE(acks.empty());
  run();
  EXPECT_EQ(acks, std::vector{ErrorCode::NONE});
}

TEST_F(LeaderChangeTest, W4ALeaderThatWasPausedWaitsForItsFollowersForAWhile) {
  table->ack_hold().on_heartbeat(loop.now());
  loop.advance(Duration::millis(750));
  EXPECT_FALSE(waits());
  loop.advance(Duration::seconds(10));
  table->ack_hold().on_heartbeat(loop.now());  // It has waited in the socket.
  EXPECT_TRUE(waits());
  replicate(2);
  EXPECT_EQ(acks, std::vector{ErrorCode::NONE});
}

TEST_F(LeaderChangeTest, W4ALeaderThatIsCutOffHoldsForASessionTimeout) {
  table->ack_hold().on_heartbeat(loop.now());
  loop.advance(Duration::seconds(1));
  EXPECT_TRUE(waits());
  loop.advance(Duration::seconds(17));
  EXPECT_TRUE(acks.empty());
  EXPECT_TRUE(table->ack_hold().is_cut_off(loop.now()));
  loop.advance(Duration::seconds(1));
  EXPECT_EQ(acks, std::vector{ErrorCode::NOT_LEADER_OR_FOLLOWER});
  EXPECT_FALSE(waits());
}

TEST_F(LeaderChangeTest, W5AnIsolatedLeaderSendsItsClientsOn) {
  ASSERT_TRUE(produce().ok());
  replicate(1);
  ASSERT_TRUE(produce().ok());
  const auto consume = [this](int64_t offset) {
    Partition::Read read;
    read.offset = Offset(offset);
    return partition()->read(read).code();
  };
  partition()->control().on_isolation({{kTwo}, true});
  EXPECT_EQ(acks, (std::vector{ErrorCode::NONE, ErrorCode::NOT_LEADER_OR_FOLLOWER}));
  EXPECT_EQ(produce(false).code(), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  EXPECT_EQ(partition()->begin_verification({}).code(), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  EXPECT_EQ(consume(0), ErrorCode::NONE);
  EXPECT_EQ(consume(1), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  partition()->control().on_isolation({{kTwo}, false});
  EXPECT_EQ(produce(false).code(), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  EXPECT_EQ(consume(1), ErrorCode::NONE);
  partition()->control().on_isolation({{kThree}, true});
  EXPECT_TRUE(produce(false).ok());
}

TEST_F(LeaderChangeTest, AReplacedLeaderKeepsTheAcknowledgedRecordsThatItTruncates) {
  ASSERT_FALSE(waits());
  ASSERT_FALSE(waits());
  follow_leader_with(1);
  EXPECT_EQ(strays(), 1u);
}

TEST_F(LeaderChangeTest, ARecordThatWasAcknowledgedAfterAHoldIsKeptToo) {
  table->ack_hold().begin(loop.now());
  ASSERT_TRUE(waits());
  loop.advance(Duration::seconds(3));
  follow_leader_with(0);
  EXPECT_EQ(strays(), 1u);
}

TEST_F(LeaderChangeTest, RecordsWithoutAnAcknowledgementNeedNoCopy) {
  ASSERT_FALSE(waits());
  ASSERT_TRUE(produce()->waits);
  prepare();
  ASSERT_TRUE(waits());
  follow_leader_with(1);
  EXPECT_EQ(strays(), 0u);
}

TEST_F(LeaderChangeTest, TheFirstResponsesOfAnEpochWaitForItsRecordOrForReplication) {
  ASSERT_TRUE(append());
  ASSERT_TRUE(append());
  replicate(1);
  EXPECT_EQ(acks, std::vector{ErrorCode::NONE});
  run();
  EXPECT_EQ(acks, std::vector(2, ErrorCode::NONE));
  EXPECT_FALSE(append());
}

TEST_F(LeaderChangeTest, TheFirstResponseOfAnEpochFailsIfItsRecordHangs) {
  ASSERT_TRUE(append());
  loop.advance(Duration::seconds(1));
  EXPECT_TRUE(acks.empty());
  partition()->log()->health()->activity().condition = DiskCondition::hanging;
  loop.advance(Duration::seconds(1));
  EXPECT_EQ(acks, std::vector{ErrorCode::NOT_LEADER_OR_FOLLOWER});
}

TEST_F(LeaderChangeTest, AcknowledgedRecordsAreKeptAfterRestarts) {
  ASSERT_FALSE(waits());
  ASSERT_FALSE(waits());
  restart(false);
  directories->close();
  restart(true);
  ASSERT_EQ(strays(), 0u);
  follow_leader_with(1);
  EXPECT_EQ(strays(), 1u);
}

TEST_F(LeaderChangeTest, AcknowledgedRecordsAreKeptIfTheReplicaWasRemovedDuringACrash) {
  ASSERT_FALSE(waits());
  restart(false);
  ASSERT_EQ(table->stop(testing::kPartition, LeaderEpoch(2), true), ErrorCode::NONE);
  EXPECT_EQ(strays(), 1u);
}

TEST_F(LeaderChangeTest, ACrashWithoutUnreplicatedAcknowledgementsNeedsNoCopy) {
  ASSERT_TRUE(produce()->waits);
  run();
  restart(false);
  follow_leader_with(0);
  EXPECT_EQ(strays(), 0u);
}

TEST_F(LeaderChangeTest, ALeaderThatIsReassignedKeepsItsUnreplicatedAcknowledgedRecords) {
  ASSERT_FALSE(waits());
  ASSERT_EQ(table->stop(testing::kPartition, LeaderEpoch(1), true), ErrorCode::NONE);
  EXPECT_EQ(strays(), 1u);
}

TEST_F(LeaderChangeTest, ARemovedLogIsKeptIfItsAcknowledgedRecordsCannotBeCopied) {
  ASSERT_FALSE(waits());
  auto& condition = partition()->log()->health()->activity().condition;
  condition = DiskCondition::hanging;
  ASSERT_EQ(table->stop(testing::kPartition, LeaderEpoch(1), true), ErrorCode::KAFKA_STORAGE_ERROR);
  condition = DiskCondition::responsive;
  ASSERT_EQ(table->stop(testing::kPartition, LeaderEpoch(1), true), ErrorCode::NONE);
  EXPECT_EQ(strays(), 1u);
}

TEST_F(LeaderChangeTest, AnExpiredPreparationAcknowledgesNothing) {
  ASSERT_TRUE(produce()->waits);
  prepare();
  loop.advance(Duration::seconds(10));
  follow_leader_with(0);
  EXPECT_EQ(strays(), 0u);
}

TEST_F(LeaderChangeTest, AnUnknownIsrIsNoReasonToKeepARemovedReplica) {
  ASSERT_TRUE(produce(false).ok());
  PartitionView reported_by_peer;
  reported_by_peer.leader = kTwo;
  reported_by_peer.leader_epoch = LeaderEpoch(2);
  reported_by_peer.replicas = {kOne, kTwo, kThree};
  EXPECT_EQ(table->stop(testing::kPartition, LeaderEpoch(2), true, std::nullopt, reported_by_peer),
            ErrorCode::NONE);
  EXPECT_EQ(strays(), 0u);
}

TEST_F(LeaderChangeTest, ALowerSilenceShortensAHold) {
  table->ack_hold().set_times(Duration::seconds(3600), Duration::seconds(18), loop.now());
  table->ack_hold().begin(loop.now());
  ASSERT_TRUE(waits());
  loop.advance(Duration::seconds(100));
  EXPECT_TRUE(acks.empty());
  table->ack_hold().set_times(Duration::millis(1500), Duration::seconds(18), loop.now());
  EXPECT_EQ(table->ack_hold().until(loop.now()), loop.now() + Duration::seconds(3));
  loop.advance(Duration::seconds(30));
  EXPECT_EQ(acks, std::vector{ErrorCode::NONE});
}

TEST_F(LeaderChangeTest, AHeldRecordFailsIfTheDiskStillHangs) {
  partition()->log()->health()->activity().condition = DiskCondition::hanging;
  ASSERT_TRUE(waits());
  loop.advance(Duration::seconds(2));
  ASSERT_TRUE(waits());
  loop.advance(Duration::seconds(1));
  EXPECT_EQ(acks, std::vector{ErrorCode::NOT_LEADER_OR_FOLLOWER});
  replicate(2);
  EXPECT_EQ(acks, (std::vector{ErrorCode::NOT_LEADER_OR_FOLLOWER, ErrorCode::NONE}));
}

TEST_F(LeaderChangeTest, W4ADiskThatRespondsAgainHoldsUntilItsReportEnds) {
  std::atomic<bool>& is_reported = partition()->log()->health()->activity().is_reported;
  is_reported = true;
  EXPECT_TRUE(waits());
  replicate(1);
  EXPECT_EQ(acks, std::vector{ErrorCode::NONE});
  EXPECT_TRUE(waits());
  loop.advance(Duration::seconds(3));
  EXPECT_EQ(acks, std::vector(2, ErrorCode::NONE)) << "a dead follower delays it only briefly";
  is_reported = false;
  EXPECT_FALSE(waits());
}

TEST_F(LeaderChangeTest, AHeldRecordFailsIfTheRegistrationIsLostMeanwhile) {
  table->ack_hold().begin(loop.now());
  ASSERT_TRUE(waits());
  table->on_registration_lost(registration);
  loop.advance(Duration::seconds(3));
  EXPECT_EQ(acks, std::vector{ErrorCode::NOT_LEADER_OR_FOLLOWER});
}

TEST_F(LeaderChangeTest, ALeaderWithoutWitnessesHoldsOnlyOnceIfZookeeperResponds) {
  table->ack_hold().on_heartbeat(loop.now());
  loop.advance(Duration::seconds(1));
  EXPECT_TRUE(waits());
  table->ack_hold().on_contact(loop.now());
  loop.advance(Duration::seconds(3));
  EXPECT_EQ(acks, std::vector{ErrorCode::NONE});
  EXPECT_FALSE(waits());
}

TEST_F(LeaderChangeTest, ALeaderThatStepsDownNamesItsSuccessorAndLaterFollowsIt) {
  ASSERT_TRUE(produce()->waits);
  EXPECT_FALSE(partition()->control().step_down(kThree, LeaderEpoch(0)));
  EXPECT_TRUE(partition()->control().step_down(kTwo, LeaderEpoch(1)));
  EXPECT_EQ(acks, std::vector{ErrorCode::NOT_LEADER_OR_FOLLOWER});
  EXPECT_EQ(produce(false).code(), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  EXPECT_EQ(partition()->state().leader, kTwo);
  EXPECT_EQ(partition()->state().leader_epoch, LeaderEpoch(1));
  EXPECT_EQ(become(kTwo, 1, {kTwo}), ErrorCode::NONE);
  EXPECT_EQ(fetchers.following.at(testing::kPartition), kTwo);
}

TEST_F(LeaderChangeTest, ADelayedRoleDoesNotMakeAReplacedLeaderLeadAgain) {
  ASSERT_TRUE(partition()->control().step_down(kTwo, LeaderEpoch(2)));
  EXPECT_EQ(become(kOne, 1, {kOne, kTwo}), ErrorCode::STALE_CONTROLLER_EPOCH);
  EXPECT_EQ(produce(false).code(), ErrorCode::NOT_LEADER_OR_FOLLOWER);
}

}  // namespace
}  // namespace quokka::leader_change_test
