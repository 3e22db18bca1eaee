#include "broker/peers/isr_proposer.h"

#include <gtest/gtest.h>

#include "broker/peers/testing/scripted_leader.h"
#include "broker/replica/testing/fake_restore_guard.h"
#include "broker/replica/testing/partition_for_test.h"
#include "coord/session/testing/fake_zookeeper.h"
#include "coord/znodes/admin.h"
#include "coord/znodes/paths.h"
#include "coord/znodes/topic.h"
#include "protocol/messages/alter_partition.h"

namespace quokka {
namespace {

using testing::kOne;
using testing::kPartition;
using testing::kThree;
using testing::kTwo;

// Broker 1 leads and proposes to the controller, broker 3, which the test plays.
class IsrProposerTest : public ::testing::Test {
 protected:
  using Topic = AlterPartitionResponse::TopicData;

  // What Partition calls, handed on to the proposer under test.
  struct Forwarded final : IsrProposals {
    void propose(std::shared_ptr<Partition> partition, IsrProposal proposal) override { to->propose(std::move(partition), std::move(proposal)); }
    IsrProposer* to = nullptr;
  };

  IsrProposerTest() {
    ClusterUpdate update;
    update.controller = kThree;
    update.brokers = {{kOne, {}, {}}, {kTwo, {}, {}}, {kThree, {{"PLAINTEXT", "controller", 9092, 0}}, {}}};
    view_.apply(update);
    forwarded_.to = &proposer_;
    table_ = std::make_unique<ReplicaTable>(kOne, Duration::seconds(30),
                                            ReplicaTable::Ports{*broker_.directories, forwarded_, broker_.fetchers, broker_.loop, broker_.metrics},
                                            [this](const std::string&) { return broker_.config; });
    broker_.loop.run_ready();
  }
  // Leads with epoch `epoch`, alone in sync, and replica 2 fetches as it lives now; or as `life`.
  void let_two_join(int32_t epoch, bool recovering = false, std::optional<BrokerEpoch> life = {}) {
    PartitionRole role = testing::ReplicasOnMemory::role(kOne, epoch, {kOne});
    role.recovering = recovering;
    ASSERT_EQ(table_->become({{kPartition, broker_.topic_id, broker_.registration, role}}).front(), ErrorCode::NONE);
    fetch(life.value_or(registered()));
  }
  void fetch(BrokerEpoch life) {
    const PartitionPtr partition = table_->find(kPartition.topic, kPartition.partition);
    Partition::Read read;
    read.offset = Offset(0);
    read.isolation = Isolation::log_end;
    read.follower = ReplicaFetch{kTwo, life, Offset(0), Offset(0), true};
    ASSERT_TRUE(partition->read(read).ok());
    broker_.loop.run_ready();
  }
  // Proposes a smaller ISR for a second partition.
  void propose_other_shrink() {
    const TopicPartition other{kPartition.topic, PartitionIndex(1)};
    if (!table_->find(other.topic, other.partition)) table_->become({{other, broker_.topic_id, broker_.registration, testing::ReplicasOnMemory::role(kOne, 5, {kOne})}});
    proposer_.propose(table_->find(other.topic, other.partition), {LeaderEpoch(5), PartitionEpoch(5), {kOne}, {BrokerEpoch()}, std::nullopt});
    broker_.loop.run_ready();
  }
  // The controller goes without an answer to what was proposed under version 5 of the state, and so does the broker that was to join.
  void lose_answer_and_joiner(int32_t version) {
    for (int32_t i = 0; i <= version; ++i) zookeeper_.put(znodes::partition_state_path(kPartition.topic, kPartition.partition), "{}");
    let_two_join(5);
    controller_.expect<AlterPartitionRequest>();
    zookeeper_.erase(znodes::broker_path(kTwo));
    table_->find(kPartition.topic, kPartition.partition)->control().on_live_brokers({kOne});
    controller_.hang_up();
    for (int i = 0; i < 30; ++i) broker_.loop.advance(Duration::millis(100));
  }
  // The first copy of the proposal gets no response, and the controller rejects the second.
  void reject_retry() {
    controller_.expect<AlterPartitionRequest>();
    controller_.hang_up();
    broker_.loop.advance(Duration::seconds(2));
    EXPECT_FALSE(is_withdrawal());
    answer(ErrorCode::INELIGIBLE_REPLICA);
    broker_.loop.advance(Duration::millis(100));
  }
  // The state znode gets this ISR at version 5, which is the partition epoch of let_two_join().
  void store_state(const std::vector<BrokerId>& isr) {
    zookeeper_.put(std::string(znodes::kIsrChangeNotification), {});
    for (int version = 0; version <= 5; ++version) zookeeper_.put(state_path_, znodes::encode(znodes::PartitionState{kOne, LeaderEpoch(5), ControllerEpoch(1), isr}));
  }
  // A foreign controller responds in this way to a withdrawal whose ISR has one member.
  void accept_withdrawal_without_write() {
    ASSERT_TRUE(is_withdrawal());
    answer(ErrorCode::NONE, 5, 5, {}, {kOne});
    broker_.loop.advance(Duration::millis(100));
  }
  bool is_withdrawal() { return controller_.expect<AlterPartitionRequest>().topics[0].partitions[0].is_withdrawal; }
  bool waits_for_two() {
    const PartitionPtr partition = table_->find(kPartition.topic, kPartition.partition);
    BatchToAppend batch = testing::to_append(testing::batch_of({}));
    const auto appended = append_one(*partition, {std::move(batch), partition->leader_epoch(), AppendOrigin::CLIENT, [](ErrorCode) {}});
    EXPECT_TRUE(appended.ok());
    return appended.ok() && appended->waits;
  }
  BrokerEpoch registered() {
    if (!zookeeper_.has(znodes::broker_path(kTwo))) zookeeper_.put(znodes::broker_path(kTwo), "{}");
    return BrokerEpoch(zookeeper_.stat(znodes::broker_path(kTwo)).czxid);
  }
  void answer(ErrorCode error, int32_t leader_epoch = 5, int32_t partition_epoch = 6, TermStamp stamp = {}, const std::vector<BrokerId>& isr = {kOne, kTwo}) {
    std::vector<Topic::PartitionData> partitions(1);
    partitions[0].partition_index = kPartition.partition;
    partitions[0].error_code = error;
    partitions[0].leader_id = kOne;
    partitions[0].leader_epoch = LeaderEpoch(leader_epoch);
    partitions[0].partition_epoch = PartitionEpoch(partition_epoch);
    partitions[0].isr = isr;
    std::vector<Topic> topics(1);
    topics[0].topic_id = broker_.topic_id;
    topics[0].partitions = partitions;
    AlterPartitionResponse response;
    response.topics = topics;
    response.term = stamp.term;
    response.term_count = stamp.count;
    controller_.answer(response);
  }

  const std::string state_path_ = znodes::partition_state_path(kPartition.topic, kPartition.partition);
  testing::ReplicasOnMemory broker_;
  testing::ScriptedLeader controller_{broker_.loop};
  FakeZookeeper zookeeper_{broker_.loop};
  FakeSession session_{zookeeper_, broker_.loop};
  ViewHolder view_;
  std::atomic<int64_t> broker_epoch_{41};
  ControllerChannel channel_{broker_.loop, controller_, view_, {"PLAINTEXT", "test"}};
  FakeRestoreGuard guard_;
  IsrProposer proposer_{kOne, broker_epoch_, broker_.loop, channel_, session_, guard_};
  Forwarded forwarded_;
  std::unique_ptr<ReplicaTable> table_;
};

TEST_F(IsrProposerTest, AProposalNamesEpochsAndLivesOfAllMembers) {
  let_two_join(5);
  const auto request = controller_.expect<AlterPartitionRequest>();
  EXPECT_EQ(request.broker_id, kOne);
  EXPECT_EQ(request.broker_epoch, BrokerEpoch(41));
  const auto& asked = request.topics[0].partitions[0];
  EXPECT_EQ(asked.leader_epoch, LeaderEpoch(5));
  ASSERT_EQ(asked.new_isr_with_epochs.size(), 2u);
  EXPECT_EQ(asked.new_isr_with_epochs[0].broker_epoch, BrokerEpoch(41));
  EXPECT_EQ(asked.new_isr_with_epochs[1].broker_id, kTwo);
  EXPECT_EQ(asked.new_isr_with_epochs[1].broker_epoch, registered());
  answer(ErrorCode::NONE);
  EXPECT_EQ(table_->find(kPartition.topic, kPartition.partition)->state().in_sync, 2u);
}

TEST_F(IsrProposerTest, ANewIsrCountsWhenTheStampOfATrustedControllerIsStored) {
  const auto in_sync = [&] { return table_->find(kPartition.topic, kPartition.partition)->state().in_sync; };
  let_two_join(5);
  for (const bool is_trusted : {false, true}) {
    guard_.obeys = is_trusted;
    controller_.expect<AlterPartitionRequest>();
    answer(ErrorCode::NONE, 5, 6, {7, 1});
    broker_.loop.advance(Duration::millis(100));
    EXPECT_EQ(in_sync(), 1u);
    ASSERT_EQ(guard_.writes.size(), is_trusted ? 1u : 0u);
  }
  guard_.writes.front()();
  EXPECT_EQ(in_sync(), 2u);
}

TEST_F(IsrProposerTest, H12AndH13AProposalOfUnknownFateIsSentAgainUnchanged) {
  let_two_join(5);
  for (const ErrorCode error : {ErrorCode::NOT_CONTROLLER, ErrorCode::UNKNOWN_SERVER_ERROR}) {
    controller_.expect<AlterPartitionRequest>();
    AlterPartitionResponse response;
    response.error_code = error;
    controller_.answer(response);
    EXPECT_EQ(controller_.unanswered(), 0u);
    broker_.loop.advance(Duration::millis(100));
    const auto again = controller_.expect<AlterPartitionRequest>();
    EXPECT_EQ(again.topics[0].partitions[0].partition_epoch, PartitionEpoch(5));
    EXPECT_EQ(again.topics[0].partitions[0].new_isr_with_epochs.size(), 2u);
  }
  controller_.hang_up();
  broker_.loop.advance(Duration::seconds(2));
  EXPECT_EQ(controller_.unanswered(), 1u);
}

TEST_F(IsrProposerTest, WhatTheControllerRefusesIsAFailedUpdateAndAControllerThatIsNoneIsNot) {
  const Meter& failed = broker_.metrics.meter("kafka_server_ReplicaManager", "FailedIsrUpdatesPerSec");
  let_two_join(5);
  controller_.expect<AlterPartitionRequest>();
  AlterPartitionResponse response;
  response.error_code = ErrorCode::NOT_CONTROLLER;
  controller_.answer(response);
  broker_.loop.advance(Duration::millis(100));
  EXPECT_EQ(failed.count(), 0u);
  uint64_t times = 0;
  for (const ErrorCode error : {ErrorCode::UNKNOWN_SERVER_ERROR, ErrorCode::REQUEST_TIMED_OUT, ErrorCode::INVALID_UPDATE_VERSION}) {
    controller_.expect<AlterPartitionRequest>();
    answer(error);
    broker_.loop.advance(Duration::millis(100));
    EXPECT_EQ(failed.count(), ++times);
  }
  EXPECT_EQ(controller_.unanswered(), 0u) << "newer truth is on its way";
}

TEST_F(IsrProposerTest, H15AnUncleanLeaderProposesItselfRecovered) {
  let_two_join(5, /*recovering=*/true);
  EXPECT_EQ(controller_.expect<AlterPartitionRequest>().topics[0].partitions[0].leader_recovery_state, 0);
}

TEST_F(IsrProposerTest, H17AReplicaWhoseBrokerBeganAnotherLifeIsNotProposed) {
  const BrokerEpoch before = registered();
  zookeeper_.erase(znodes::broker_path(kTwo));
  zookeeper_.put(znodes::broker_path(kTwo), "{}");
  ASSERT_NE(registered(), before);
  let_two_join(5, false, before);
  EXPECT_EQ(controller_.unanswered(), 0u);
  zookeeper_.erase(znodes::broker_path(kTwo));
  broker_.loop.advance(Duration::seconds(2));
  fetch(before);
  EXPECT_EQ(controller_.unanswered(), 0u) << "it is not registered at all";
  fetch(registered());
  EXPECT_EQ(controller_.unanswered(), 1u);
}

TEST_F(IsrProposerTest, H17ARetryDoesNotAddARestartedReplicaThatSendsNoBrokerEpoch) {
  const BrokerEpoch before = registered();
  let_two_join(5, false, BrokerEpoch());
  EXPECT_EQ(controller_.expect<AlterPartitionRequest>().topics[0].partitions[0].new_isr_with_epochs[1].broker_epoch, before);
  store_state({kOne});
  zookeeper_.erase(znodes::broker_path(kTwo));
  ASSERT_NE(registered(), before);
  controller_.hang_up();
  broker_.loop.advance(Duration::seconds(2));
  EXPECT_TRUE(is_withdrawal());
}

TEST_F(IsrProposerTest, H17AProposalThatWaitsBehindAnotherDoesNotAddARestartedReplica) {
  enum class Delay { lost_request, slow_response, quick_response, new_controller };
  int32_t epoch = 5;
  for (const Delay delay : {Delay::lost_request, Delay::slow_response, Delay::quick_response, Delay::new_controller}) {
    let_two_join(epoch++, false, BrokerEpoch());
    controller_.expect<AlterPartitionRequest>();
    let_two_join(epoch++, false, BrokerEpoch());
    broker_.loop.advance(Duration::millis(delay == Delay::slow_response ? 200 : 10));
    if (delay != Delay::new_controller) zookeeper_.erase(znodes::broker_path(kTwo));
    registered();
    if (delay == Delay::new_controller) view_.apply({kThree, ControllerEpoch(9), {}, {}, true, broker_.loop.now()});
    if (delay == Delay::lost_request)
      controller_.hang_up();
    else
      answer(ErrorCode::FENCED_LEADER_EPOCH);
    broker_.loop.advance(Duration::seconds(2));
    EXPECT_EQ(controller_.unanswered(), 0u) << epoch;
  }
}

TEST_F(IsrProposerTest, H17AnEpochThatZookeeperReportsLongAfterTheFetchIsNotUsed) {
  session_.hold();
  let_two_join(5, false, BrokerEpoch());
  registered();
  broker_.loop.advance(Duration::seconds(3));
  session_.release();
  broker_.loop.advance(Duration::seconds(2));
  EXPECT_EQ(controller_.unanswered(), 0u);
  fetch(BrokerEpoch());
  EXPECT_EQ(controller_.unanswered(), 1u);
}

TEST_F(IsrProposerTest, AJoiningReplicaIsPartOfTheNextRequestToASlowController) {
  propose_other_shrink();
  controller_.expect<AlterPartitionRequest>();
  let_two_join(5, false, BrokerEpoch());
  propose_other_shrink();
  broker_.loop.advance(Duration::seconds(5));
  controller_.answer(AlterPartitionResponse());
  broker_.loop.advance(Duration::millis(200));
  EXPECT_EQ(controller_.expect<AlterPartitionRequest>().topics[0].partitions.size(), 2u);
}

TEST_F(IsrProposerTest, ASlowZookeeperBlocksNeitherAShrinkNorAJoiningReplica) {
  const auto proposed = [&] { return controller_.expect<AlterPartitionRequest>().topics[0].partitions.size(); };
  session_.hold();
  let_two_join(5);
  propose_other_shrink();
  broker_.loop.advance(Duration::millis(500));
  EXPECT_EQ(proposed(), 1u) << "the shrink does not wait for the check";
  session_.release();
  propose_other_shrink();
  session_.hold();
  controller_.answer(AlterPartitionResponse());
  for (int i = 0; i < 5; ++i) broker_.loop.advance(Duration::millis(100));
  EXPECT_EQ(controller_.unanswered(), 0u) << "it waits for the second check";
  session_.release();
  broker_.loop.run_ready();
  EXPECT_EQ(proposed(), 2u);
}

TEST_F(IsrProposerTest, H17AlterPartitionV0CarriesTheJoiningBrokersEpochInATag) {
  IsrProposer proposer(kOne, broker_epoch_, broker_.loop, channel_, session_, guard_, 0);
  forwarded_.to = &proposer;
  let_two_join(5);
  const auto epochs = controller_.expect<AlterPartitionRequest>().topics[0].partitions[0].isr_epochs;
  EXPECT_EQ(std::vector(epochs.begin(), epochs.end()), (std::vector{BrokerEpoch(), registered()}));
  answer(ErrorCode::NONE);
}

TEST_F(IsrProposerTest, H11WhatMayBeWrittenIsNotTakenBack) {
  lose_answer_and_joiner(6);
  EXPECT_EQ(controller_.unanswered(), 1u) << "whoever is the controller is asked what became of it";
  EXPECT_TRUE(waits_for_two());
}

TEST_F(IsrProposerTest, H11WhatZookeeperDoesNotHaveIsTakenBack) {
  lose_answer_and_joiner(5);
  ASSERT_TRUE(is_withdrawal());
  answer(ErrorCode::NONE, 5, 6, {}, {kOne});
  EXPECT_EQ(controller_.unanswered(), 0u);
  EXPECT_FALSE(waits_for_two());
}

TEST_F(IsrProposerTest, H11ARejectedReplicaCountsUntilALateCopyCannotAddIt) {
  let_two_join(5);
  reject_retry();
  EXPECT_TRUE(waits_for_two());
  ASSERT_TRUE(is_withdrawal());
  answer(ErrorCode::INELIGIBLE_REPLICA);
  EXPECT_EQ(controller_.unanswered(), 0u) << "a rejected withdrawal is repeated after a pause";
  broker_.loop.advance(Duration::millis(100));
  ASSERT_TRUE(is_withdrawal());
  answer(ErrorCode::NONE, 5, 6, {}, {kOne});
  fetch(registered());
  EXPECT_EQ(controller_.unanswered(), 0u) << "the replica is not proposed again at once";
  EXPECT_FALSE(waits_for_two());
}

TEST_F(IsrProposerTest, AProposalThatWasNeverSentNeedsNoControllerToBeWithdrawn) {
  ClusterUpdate update;
  update.controller = kTwo;  // It has no endpoint, so nothing can be sent to it.
  update.brokers = {{kOne, {}, {}}};
  view_.apply(update);
  let_two_join(5);
  zookeeper_.erase(znodes::broker_path(kTwo));
  table_->find(kPartition.topic, kPartition.partition)->control().on_live_brokers({kOne});
  broker_.loop.advance(Duration::seconds(1));
  EXPECT_EQ(controller_.unanswered(), 0u);
  EXPECT_FALSE(waits_for_two());
}

TEST_F(IsrProposerTest, H11AWithdrawalWorksWithAControllerThatIgnoresItsTag) {
  ASSERT_EQ(table_->become({{kPartition, broker_.topic_id, broker_.registration, testing::ReplicasOnMemory::role(kOne, 5, {kOne, kThree})}}).front(),
            ErrorCode::NONE);
  fetch(registered());
  reject_retry();
  const auto members = controller_.expect<AlterPartitionRequest>().topics[0].partitions[0].new_isr_with_epochs;
  ASSERT_EQ(members.size(), 2u);
  EXPECT_EQ(members[0].broker_id, kThree);
  EXPECT_EQ(members[1].broker_id, kOne);
  // The late copy has overtaken the withdrawal, so the controller's ISR already has replica 2.
  answer(ErrorCode::INVALID_UPDATE_VERSION);
  broker_.loop.advance(Duration::millis(100));
  EXPECT_FALSE(is_withdrawal());
  answer(ErrorCode::NONE, 5, 6, {}, {kOne, kThree, kTwo});
  EXPECT_EQ(table_->find(kPartition.topic, kPartition.partition)->state().in_sync, 3u);
}

TEST_F(IsrProposerTest, H11ASoleLeaderRewritesTheStateIfTheControllerDoesNot) {
  store_state({kOne});
  const ZnodeData before = zookeeper_.data(state_path_);
  let_two_join(5);
  reject_retry();
  session_.hold();
  accept_withdrawal_without_write();
  EXPECT_TRUE(waits_for_two());
  session_.release();
  broker_.loop.run_ready();
  EXPECT_FALSE(waits_for_two());
  EXPECT_EQ(zookeeper_.stat(state_path_).version, 6);
  EXPECT_EQ(zookeeper_.data(state_path_), before);
  EXPECT_EQ(zookeeper_.data(znodes::isr_change_prefix() + "0000000000"), znodes::encode_partitions({kPartition}));
}

TEST_F(IsrProposerTest, H11ALeaderLearnsTheEpochOfItsRewriteBeforeTheNextReplicaJoins) {
  store_state({kOne});
  let_two_join(5);
  reject_retry();
  accept_withdrawal_without_write();
  const auto proposed_epoch = [&] {
    broker_.loop.advance(Duration::seconds(2));
    fetch(registered());
    return controller_.expect<AlterPartitionRequest>().topics[0].partitions[0].partition_epoch;
  };
  EXPECT_EQ(proposed_epoch(), PartitionEpoch(5)) << "a controller that ignores the notification rejects a later epoch forever";
  answer(ErrorCode::INVALID_UPDATE_VERSION);
  ASSERT_TRUE(is_withdrawal());
  answer(ErrorCode::NONE, 5, 6, {}, {kOne});
  EXPECT_EQ(proposed_epoch(), PartitionEpoch(6));
  answer(ErrorCode::NONE, 5, 7);
  EXPECT_EQ(table_->find(kPartition.topic, kPartition.partition)->state().in_sync, 2u);
}

TEST_F(IsrProposerTest, H11ARewriteDoesNotDependOnItsNotification) {
  store_state({kOne});
  zookeeper_.erase(std::string(znodes::kIsrChangeNotification));
  let_two_join(5);
  reject_retry();
  accept_withdrawal_without_write();
  EXPECT_FALSE(waits_for_two());
  EXPECT_EQ(zookeeper_.stat(state_path_).version, 6);
}

TEST_F(IsrProposerTest, H11ARewriteIsRepeatedUntilItsResultIsKnown) {
  store_state({kOne});
  let_two_join(5);
  reject_retry();
  for (const bool is_performed : {false, true}) {
    session_.lose_writes(1, is_performed);
    accept_withdrawal_without_write();
    EXPECT_TRUE(waits_for_two());
  }
  accept_withdrawal_without_write();
  EXPECT_FALSE(waits_for_two());
  EXPECT_EQ(zookeeper_.stat(state_path_).version, 6);
}

TEST_F(IsrProposerTest, H11ALateCopyThatOvertakesTheRewriteStaysInTheIsr) {
  store_state({kOne});
  let_two_join(5);
  reject_retry();
  const std::string joined = znodes::encode(znodes::PartitionState{kOne, LeaderEpoch(5), ControllerEpoch(1), {kOne, kTwo}});
  zookeeper_.put(state_path_, joined);
  accept_withdrawal_without_write();
  EXPECT_TRUE(waits_for_two());
  EXPECT_EQ(zookeeper_.data(state_path_), joined);
  EXPECT_EQ(zookeeper_.stat(state_path_).version, 6);
}

TEST_F(IsrProposerTest, AProposalThatComesLateDoesNotTakeThePlaceOfANewerOne) {
  broker_epoch_.store(-1);  // nothing is sent yet
  let_two_join(5);
  let_two_join(6);
  const PartitionPtr partition = table_->find(kPartition.topic, kPartition.partition);
  // The thread that made it was overtaken.
  proposer_.propose(partition, {LeaderEpoch(5), PartitionEpoch(5), {kOne, kTwo}, {BrokerEpoch(), registered()}, 1});
  broker_.loop.run_ready();
  broker_epoch_.store(41);
  broker_.loop.advance(Duration::millis(100));
  EXPECT_EQ(controller_.expect<AlterPartitionRequest>().topics[0].partitions[0].leader_epoch, LeaderEpoch(6));
}

TEST_F(IsrProposerTest, TheControllerMayMoveWhileARequestIsUnderWay) {
  let_two_join(5);
  controller_.expect<AlterPartitionRequest>();
  ClusterUpdate update;
  update.controller = kTwo;
  update.brokers = {{kTwo, {{"PLAINTEXT", "next", 9093, 0}}, {}}};
  view_.apply(update);
  // Another of this broker's requests goes to the new controller over the same channel.
  channel_.ask<AlterPartitionResponse>(AlterPartitionRequest(), 3, [](auto) {});
  broker_.loop.advance(Duration::seconds(1));
  EXPECT_EQ(controller_.unanswered(), 3u) << "the first at the old controller, the other, and the proposal again";
}

}  // namespace
}  // namespace quokka
