#include "broker/replica/partition.h"

#include <gtest/gtest.h>

#include "broker/log/producer_batches.h"
#include "broker/producer/hand_over.h"
#include "broker/replica/testing/partition_for_test.h"

namespace quokka {
namespace {

using testing::kNow;
using testing::kOne;
using testing::kPartition;
using testing::kThree;
using testing::kTwo;
using testing::leader_batches;
using testing::ReplicasOnMemory;

LogConfig with_min_isr(int32_t min_insync_replicas) {
  LogConfig config;
  config.min_insync_replicas = min_insync_replicas;
  return config;
}

TEST(PartitionTest, ReplicasThatAreBeingAddedDoNotRaiseTheEffectiveMinIsr) {
  ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kOne, 0, {kOne}), ErrorCode::NONE);
  broker.set_config(with_min_isr(2));
  PartitionRole role = broker.role(kOne, 1, {kOne});
  role.adding = {kTwo, kThree};
  ASSERT_TRUE(broker.partition()->control().take_role(role).ok());
  EXPECT_TRUE(broker.produce().ok());
  broker.set_config(with_min_isr(3));
  EXPECT_TRUE(broker.produce().ok());
  ASSERT_TRUE(broker.partition()->control().take_role(broker.role(kOne, 2, {kOne})).ok());
  EXPECT_EQ(broker.produce().code(), ErrorCode::NOT_ENOUGH_REPLICAS);
}

TEST(PartitionTest, AnAcknowledgementWaitsUntilAllInSyncReplicasHaveTheRecord) {
  ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kOne, 0, {kOne, kTwo}), ErrorCode::NONE);
  const auto appended = broker.produce();
  ASSERT_TRUE(appended.ok());
  EXPECT_TRUE(appended->waits);
  ASSERT_TRUE(broker.fetch_as(kTwo, 0).ok());
  EXPECT_TRUE(broker.acks.empty());
  ASSERT_TRUE(broker.fetch_as(kTwo, 1).ok());
  EXPECT_EQ(broker.acks, std::vector<ErrorCode>{ErrorCode::NONE});
  EXPECT_EQ(broker.high_watermark(), Offset(1));
}

TEST(PartitionTest, LeadershipThatGoesOnUnderANewEpochKeepsParkedAcknowledgements) {
  ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kOne, 0, {kOne, kTwo, kThree}), ErrorCode::NONE);
  ASSERT_TRUE(broker.produce()->waits);
  ASSERT_TRUE(broker.fetch_as(kTwo, 1).ok());
  // The controller took 3 out of the set.
  ASSERT_EQ(broker.become(kOne, 1, {kOne, kTwo}), ErrorCode::NONE);
  EXPECT_TRUE(broker.acks.empty()) << "where 2 is is to be told anew under the new epoch";
  ASSERT_TRUE(broker.fetch_as(kTwo, 1).ok());
  EXPECT_EQ(broker.acks, std::vector<ErrorCode>{ErrorCode::NONE});
  // Records of a permit of before do not enter: what it was given for may have changed.
  EXPECT_EQ(broker.append(LeaderEpoch(0)).code(), ErrorCode::NOT_LEADER_OR_FOLLOWER);
}

TEST(PartitionTest, LostLeadershipAnswersParkedAcknowledgementsEvenIfItComesBack) {
  ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kOne, 0, {kOne, kTwo}), ErrorCode::NONE);
  ASSERT_TRUE(broker.produce()->waits);
  ASSERT_EQ(broker.become(kTwo, 1, {kOne, kTwo}), ErrorCode::NONE);
  EXPECT_EQ(broker.acks, std::vector<ErrorCode>{ErrorCode::NOT_LEADER_OR_FOLLOWER});
  ASSERT_EQ(broker.become(kOne, 2, {kOne, kTwo}), ErrorCode::NONE);
  ASSERT_TRUE(broker.fetch_as(kTwo, 1).ok());
  EXPECT_EQ(broker.acks.size(), 1u);
}

// H33: while this broker was not registered, another may have become the leader.
TEST(PartitionTest, H33ALeaderWithoutRegistrationRefusesRecords) {
  ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kOne, 0, {kOne}), ErrorCode::NONE);
  ASSERT_TRUE(broker.produce(false).ok());
  broker.table->on_registration_lost(broker.registration);
  EXPECT_EQ(broker.produce(false).code(), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  EXPECT_EQ(broker.produce().code(), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  EXPECT_EQ(broker.append(LeaderEpoch(0)).code(), ErrorCode::NOT_LEADER_OR_FOLLOWER) << "with a permit of before";
  EXPECT_EQ(broker.partition()->delete_records(Offset(1)).code(), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  EXPECT_TRUE(broker.fetch_as(kTwo, 0).ok()) << "what is there can be read";
  // A request to the life that has ended comes late.
  ASSERT_EQ(broker.become(kOne, 1, {kOne}), ErrorCode::NONE);
  EXPECT_EQ(broker.produce().code(), ErrorCode::NOT_LEADER_OR_FOLLOWER);

  broker.registration = BrokerEpoch(9);
  ASSERT_EQ(broker.become(kOne, 2, {kOne}), ErrorCode::NONE);
  EXPECT_TRUE(broker.produce().ok());
}

TEST(PartitionTest, H33ARoleThatIsRepeatedInANewRegistrationHoldsAgain) {
  ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kOne, 0, {kOne}), ErrorCode::NONE);
  broker.table->on_registration_lost(broker.registration);
  broker.registration = BrokerEpoch(9);
  EXPECT_EQ(broker.become(kOne, 0, {kOne}), ErrorCode::STALE_CONTROLLER_EPOCH);
  EXPECT_TRUE(broker.produce().ok());
  broker.registration = BrokerEpoch(1);
  EXPECT_EQ(broker.become(kOne, 0, {kOne}), ErrorCode::STALE_CONTROLLER_EPOCH);
  EXPECT_TRUE(broker.produce().ok()) << "a request that comes late takes nothing back";
}

TEST(PartitionTest, H33RegistrationsOfARestoredZookeeperCountAlthoughTheirEpochsAreLower) {
  ReplicasOnMemory broker;
  broker.registration = BrokerEpoch(500);
  ASSERT_EQ(broker.become(kOne, 0, {kOne}), ErrorCode::NONE);
  broker.table->on_registration_lost(broker.registration);
  broker.registration = BrokerEpoch(20);
  EXPECT_EQ(broker.produce().code(), ErrorCode::NOT_LEADER_OR_FOLLOWER) << "the controller has not spoken yet";
  ASSERT_EQ(broker.become(kOne, 1, {kOne}), ErrorCode::NONE);
  EXPECT_TRUE(broker.produce().ok());
  broker.topic_id = TopicId{5, 6};
  EXPECT_EQ(broker.become(kOne, 2, {kOne}), ErrorCode::NONE) << "not a late word";
}

// The controller sees the znode of the new registration, and may speak to the broker before ZooKeeper has answered the broker itself.
TEST(PartitionTest, H33TheControllerMaySpeakBeforeTheBrokerKnowsThatItIsRegisteredAnew) {
  ReplicasOnMemory broker;
  broker.registration = BrokerEpoch(500);
  ASSERT_EQ(broker.become(kOne, 0, {kOne}), ErrorCode::NONE);
  for (const int64_t next : {20, 700}) {
    const BrokerEpoch before = std::exchange(broker.registration, BrokerEpoch(next));
    ASSERT_EQ(broker.become(kOne, 0, {kOne}), ErrorCode::STALE_CONTROLLER_EPOCH);
    broker.table->on_registration_lost(before);
    EXPECT_TRUE(broker.produce().ok()) << next;
  }
}

TEST(PartitionTest, H5AnEpochBeginsWithTheLeadershipAndNotAgainWithTheSameEpoch) {
  ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kOne, 3, {kOne}), ErrorCode::NONE);
  ASSERT_TRUE(broker.produce().ok());
  ASSERT_TRUE(broker.produce().ok());
  EXPECT_EQ(broker.partition()->end_of_epoch(LeaderEpoch(3), LeaderEpoch(3), true)->end_offset, Offset(2));
  EXPECT_EQ(broker.become(kOne, 3, {kOne, kTwo}), ErrorCode::STALE_CONTROLLER_EPOCH);
  ASSERT_EQ(broker.become(kOne, 4, {kOne}), ErrorCode::NONE);
  // Without a write: the end of epoch 3 is known.
  EXPECT_EQ(broker.partition()->end_of_epoch(LeaderEpoch(4), LeaderEpoch(3), true)->end_offset, Offset(2));
  EXPECT_EQ(*broker.partition()->end_of_epoch(LeaderEpoch(4), LeaderEpoch(4), true), (EpochEnd{LeaderEpoch(4), Offset(2)}));
}

TEST(PartitionTest, H3AnotherLeaderEpochIsRefused) {
  ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kOne, 3, {kOne}), ErrorCode::NONE);
  Partition::Read read;
  read.offset = Offset(0);
  read.current_leader_epoch = LeaderEpoch(2);
  EXPECT_EQ(broker.partition()->read(read).code(), ErrorCode::FENCED_LEADER_EPOCH);
  EXPECT_EQ(broker.partition()->offsets(LeaderEpoch(2), true).code(), ErrorCode::FENCED_LEADER_EPOCH);
  EXPECT_EQ(broker.partition()->end_of_epoch(LeaderEpoch(2), LeaderEpoch(0), true).code(), ErrorCode::FENCED_LEADER_EPOCH);
  read.current_leader_epoch = LeaderEpoch(4);
  EXPECT_EQ(broker.partition()->read(read).code(), ErrorCode::UNKNOWN_LEADER_EPOCH);
}

// Planned under one epoch and judged under another, or by a bound that has moved on, a search would tell of records that the asker's epoch has not.
TEST(PartitionTest, H52ASearchByTimeComesWithTheEpochAndTheBoundsOfItsRecords) {
  ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kOne, 3, {kOne, kTwo}), ErrorCode::NONE);
  ASSERT_TRUE(broker.produce().ok());
  ASSERT_TRUE(broker.fetch_as(kTwo, 1).ok());
  const auto search = broker.partition()->plan_timestamp_search(LeaderEpoch(3), true, std::nullopt);
  const auto segments = broker.partition()->segment_times(true);
  ASSERT_TRUE(search.ok() && segments.ok());
  // Then more is written and committed, and the leadership moves.
  ASSERT_TRUE(broker.produce().ok());
  ASSERT_TRUE(broker.fetch_as(kTwo, 2).ok());
  ASSERT_EQ(broker.become(kTwo, 4, {kOne, kTwo}), ErrorCode::NONE);
  const auto found = search->plan.run();
  ASSERT_TRUE(found.ok() && found->has_value());
  EXPECT_EQ((*found)->offset, Offset(0));
  EXPECT_EQ(search->view.end(Isolation::read_uncommitted), Offset(1));
  EXPECT_EQ(search->view.leader_epoch, LeaderEpoch(3));
  EXPECT_EQ(segments->view.log_end, Offset(1));
  EXPECT_EQ(broker.partition()->plan_timestamp_search(LeaderEpoch(3), true, std::nullopt).code(), ErrorCode::FENCED_LEADER_EPOCH);
  EXPECT_EQ(broker.partition()->plan_timestamp_search(LeaderEpoch(4), true, std::nullopt).code(), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  EXPECT_EQ(broker.partition()->segment_times(true).code(), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  ASSERT_TRUE(broker.partition()->plan_timestamp_search(LeaderEpoch(4), false, std::nullopt).ok());
}

TEST(PartitionTest, H10AFetchThatDivergesSaysNothingAboutTheFollower) {
  ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kTwo, 0, {kOne, kTwo}), ErrorCode::NONE);
  ASSERT_EQ(broker.become(kOne, 5, {kOne, kTwo}), ErrorCode::NONE);
  ASSERT_TRUE(broker.produce().ok());
  const auto answer = broker.fetch_as(kTwo, 1, BrokerEpoch(), /*last_epoch=*/4);
  ASSERT_TRUE(answer.ok()) << answer.error().message;
  ASSERT_TRUE(answer->diverging);
  EXPECT_EQ(answer->diverging->end_offset, Offset(0));
  EXPECT_EQ(broker.high_watermark(), Offset(0));
  EXPECT_TRUE(broker.acks.empty());
}

TEST(PartitionTest, H18BelowMinInsyncReplicasNothingIsCommittedAndWaitersTimeOut) {
  ReplicasOnMemory broker(with_min_isr(2));
  ASSERT_EQ(broker.become(kOne, 0, {kOne, kTwo}), ErrorCode::NONE);
  const MonoTime give_up = broker.loop.now() + Duration::seconds(10);
  ASSERT_TRUE(broker.produce(true, give_up)->waits);
  // 2 is silent and leaves the set.
  broker.loop.advance(Duration::seconds(31));
  broker.partition()->control().on_tick();
  ASSERT_EQ(broker.proposals.all.size(), 1u);
  broker.grant();
  EXPECT_EQ(broker.high_watermark(), Offset(0));
  EXPECT_EQ(broker.acks, std::vector<ErrorCode>{ErrorCode::REQUEST_TIMED_OUT}) << "dropped with the first look after its time-out";
  ASSERT_TRUE(broker.produce(false).ok()) << "acks=1 goes on";
  EXPECT_EQ(broker.high_watermark(), Offset(0)) << "but is not visible";
  EXPECT_EQ(broker.partition()->permit_append(-1).code(), ErrorCode::NOT_ENOUGH_REPLICAS) << "before a batch is looked at";
  EXPECT_EQ(broker.produce().code(), ErrorCode::NOT_ENOUGH_REPLICAS);
  // The topic asks for less from now on.
  broker.set_config(with_min_isr(1));
  EXPECT_EQ(broker.high_watermark(), Offset(2));
}

TEST(PartitionTest, TheSetMayShrinkBetweenPermitAndAppend) {
  ReplicasOnMemory broker(with_min_isr(2));
  ASSERT_EQ(broker.become(kOne, 0, {kOne, kTwo}), ErrorCode::NONE);
  const auto permit = broker.partition()->permit_append(-1);
  ASSERT_TRUE(permit.ok());
  broker.loop.advance(Duration::seconds(31));
  ASSERT_TRUE(broker.produce(false).ok());
  broker.partition()->control().on_tick();
  broker.grant();
  EXPECT_EQ(broker.append(permit->leader_epoch).code(), ErrorCode::NOT_ENOUGH_REPLICAS);
  EXPECT_EQ(broker.log_end(), Offset(1)) << "it is not in the log";
}

TEST(PartitionTest, H19AReplicaOfADeadBrokerDoesNotHoldTheHighWatermark) {
  ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kOne, 0, {kOne}), ErrorCode::NONE);
  ASSERT_TRUE(broker.produce(false).ok());
  ASSERT_TRUE(broker.fetch_as(kTwo, 1).ok());  // caught up, and about to join
  broker.partition()->control().on_isr_written(broker.proposals.all.back(), ProposalOutcome::not_applied, std::nullopt);
  broker.loop.advance(Duration::seconds(2));
  ASSERT_TRUE(broker.fetch_as(kThree, 0).ok());
  ASSERT_TRUE(broker.fetch_as(kTwo, 0).ok());
  ASSERT_TRUE(broker.produce()->waits) << "2 is live and near";
  broker.table->on_live_brokers({{kOne, {}, {}}, {kThree, {}, {}}});
  EXPECT_EQ(broker.acks, std::vector<ErrorCode>{ErrorCode::NONE});
  EXPECT_EQ(broker.high_watermark(), Offset(2));
  // Nor does DeleteRecords wait for it.
  ASSERT_TRUE(broker.partition()->delete_records(Offset(-1)).ok());
  Partition::Read read;
  read.offset = Offset(2);
  read.isolation = Isolation::log_end;
  read.follower = ReplicaFetch{kThree, BrokerEpoch(), Offset(2), Offset(2), true};
  ASSERT_TRUE(broker.partition()->read(read).ok());
  EXPECT_EQ(*broker.partition()->low_watermark(), Offset(2));
}

TEST(PartitionTest, ADeletionIsWokenByTheLastFollowerOrByTheLossOfLeadership) {
  ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kOne, 0, {kOne, kTwo, kThree}), ErrorCode::NONE);
  broker.table->on_live_brokers({{kOne, {}, {}}, {kTwo, {}, {}}, {kThree, {}, {}}});
  const auto report_log_start = [&](BrokerId follower, int64_t log_start) {
    Partition::Read read;
    read.offset = Offset(2);
    read.isolation = Isolation::log_end;
    read.follower = ReplicaFetch{follower, {}, Offset(2), Offset(log_start), true};
    ASSERT_TRUE(broker.partition()->read(read).ok());
  };
  for (int i = 0; i < 2; ++i) ASSERT_TRUE(broker.produce().ok());
  for (const BrokerId follower : {kTwo, kThree}) report_log_start(follower, 0);
  ASSERT_TRUE(broker.partition()->delete_records(Offset(2)).ok());
  const auto near = std::make_shared<testing::CountedWaiter>();
  const auto far = std::make_shared<testing::CountedWaiter>();
  EXPECT_EQ(*broker.partition()->low_watermark(Offset(1), near), Offset(0));
  EXPECT_EQ(*broker.partition()->low_watermark(Offset(2), far), Offset(0));
  report_log_start(kTwo, 2);
  EXPECT_EQ(near->wakes, 0);
  report_log_start(kThree, 1);
  EXPECT_EQ(near->wakes, 1);
  EXPECT_EQ(far->wakes, 0);
  ASSERT_EQ(broker.become(kTwo, 1, {kTwo, kThree}), ErrorCode::NONE);
  EXPECT_EQ(near->wakes, 1);
  EXPECT_EQ(far->wakes, 1);
}

// --- Followers

TEST(PartitionTest, H20AFollowerBehindTheLeadersStartBeginsThereWithItsHighWatermark) {
  ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kTwo, 0, {kTwo}), ErrorCode::NONE);
  ASSERT_TRUE(broker.partition()->follower().append_fetched(LeaderEpoch(0), leader_batches(0, 3, 0), Offset(2), Offset(0)).ok());
  ASSERT_TRUE(broker.partition()->follower().truncate_out_of_range(LeaderEpoch(0), Offset(50), Offset(60)).ok());
  const auto state = broker.partition()->state();
  EXPECT_EQ(state.log_start, Offset(50));
  EXPECT_EQ(state.log_end, Offset(50));
  EXPECT_EQ(state.high_watermark, Offset(50));
  ASSERT_TRUE(broker.partition()->follower().append_fetched(LeaderEpoch(0), leader_batches(50, 2, 0), Offset(51), Offset(50)).ok());
  EXPECT_EQ(broker.high_watermark(), Offset(51));
}

TEST(PartitionTest, ALeadersLogThatBeginsInsideABatchIsTakenWithTheWholeBatch) {
  ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kTwo, 0, {kTwo}), ErrorCode::NONE);
  ASSERT_TRUE(broker.partition()->follower().truncate_out_of_range(LeaderEpoch(0), Offset(7), Offset(20)).ok());
  const auto sent = leader_batches(5, 2, 0, 5);
  EXPECT_FALSE(broker.partition()->follower().append_fetched(LeaderEpoch(0), sent, Offset(15), Offset(7)).ok());
  ASSERT_TRUE(broker.partition()->follower().begin_before_the_end(sent));
  ASSERT_TRUE(broker.partition()->follower().append_around_the_end(LeaderEpoch(0), sent, Offset(15), Offset(7)).ok());
  EXPECT_EQ(broker.partition()->state().log_start, Offset(7));
  EXPECT_EQ(broker.log_end(), Offset(15));
}

// A flipped bit of a base offset passes the CRC. Without this the follower would ask for the same for ever.
TEST(PartitionTest, ABatchThatEndsInsideOneOfTheLeadersGoes) {
  ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kTwo, 0, {kTwo}), ErrorCode::NONE);
  ASSERT_TRUE(broker.partition()->follower().append_fetched(LeaderEpoch(0), leader_batches(0, 2, 0, 5), Offset(5), Offset(0)).ok());
  ASSERT_TRUE(broker.partition()->follower().append_fetched(LeaderEpoch(0), leader_batches(10 + 64, 1, 0, 5), Offset(5), Offset(0)).ok());
  auto sent = leader_batches(75, 2, 0, 5);
  EXPECT_FALSE(broker.partition()->follower().append_fetched(LeaderEpoch(0), sent, Offset(85), Offset(0)).ok());
  ASSERT_TRUE(broker.partition()->follower().begin_before_the_end(sent));
  sent.back() ^= 1;
  EXPECT_EQ(broker.partition()->follower().append_around_the_end(LeaderEpoch(0), sent, Offset(85), Offset(0)).code(), ErrorCode::CORRUPT_MESSAGE);
  EXPECT_EQ(broker.log_end(), Offset(79)) << "nothing is cut for what cannot be trusted";
  sent.back() ^= 1;
  ASSERT_TRUE(broker.partition()->follower().append_around_the_end(LeaderEpoch(0), sent, Offset(85), Offset(0)).ok());
  EXPECT_EQ(broker.log_end(), Offset(10)) << "what lies between is fetched first";
  const auto next = leader_batches(10, 1, 0, 5);
  EXPECT_FALSE(broker.partition()->follower().begin_before_the_end(next));
  // One that lies as the leader's does is kept.
  ASSERT_TRUE(broker.partition()->follower().append_around_the_end(LeaderEpoch(0), leader_batches(5, 2, 0, 10), Offset(25), Offset(0)).ok());
  EXPECT_EQ(broker.log_end(), Offset(25));
}

// The bit may have been the leader's.
TEST(PartitionTest, WhatIsCommittedAndJoinsIsNotCutForABatchOfTheLeaders) {
  ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kTwo, 0, {kTwo}), ErrorCode::NONE);
  ASSERT_TRUE(broker.partition()->follower().append_fetched(LeaderEpoch(0), leader_batches(0, 3, 0, 5), Offset(15), Offset(0)).ok());
  const auto sent = leader_batches(12, 1, 0, 10);
  ASSERT_TRUE(broker.partition()->follower().begin_before_the_end(sent));
  EXPECT_EQ(broker.partition()->follower().append_around_the_end(LeaderEpoch(0), sent, Offset(22), Offset(0)).code(), ErrorCode::CORRUPT_MESSAGE);
  EXPECT_EQ(broker.log_end(), Offset(15));
  // One that stands apart is ours that is damaged, committed or not.
  ASSERT_TRUE(broker.partition()->follower().append_fetched(LeaderEpoch(0), leader_batches(20, 1, 0, 5), Offset(25), Offset(0)).ok());
  ASSERT_TRUE(broker.partition()->follower().append_around_the_end(LeaderEpoch(0), leader_batches(21, 1, 0, 10), Offset(31), Offset(0)).ok());
  EXPECT_EQ(broker.log_end(), Offset(15));
}

TEST(PartitionTest, H7AndH9WhatWasSentUnderAnotherEpochIsDropped) {
  ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kTwo, 0, {kTwo}), ErrorCode::NONE);
  ASSERT_EQ(broker.become(kThree, 1, {kThree}), ErrorCode::NONE);
  EXPECT_EQ(broker.partition()->follower().append_fetched(LeaderEpoch(0), leader_batches(0, 1, 0), Offset(1), Offset(0)).code(), ErrorCode::FENCED_LEADER_EPOCH);
  EXPECT_EQ(broker.partition()->follower().truncate_diverging(LeaderEpoch(0), {LeaderEpoch(0), Offset(0)}).code(), ErrorCode::FENCED_LEADER_EPOCH);
  EXPECT_EQ(broker.log_end(), Offset(0));
}

TEST(PartitionTest, H23AFollowerTakesAnySequence) {
  ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kTwo, 0, {kTwo}), ErrorCode::NONE);
  const auto batch = testing::batch_of({.producer_id = ProducerId(9), .producer_epoch = ProducerEpoch(3), .base_sequence = 70, .leader_epoch = LeaderEpoch(0)});
  EXPECT_TRUE(broker.partition()->follower().append_fetched(LeaderEpoch(0), batch, Offset(0), Offset(0)).ok());
  // Neither does it know better than the leader once it knows the producer.
  const auto next = testing::batch_of(
      {.producer_id = ProducerId(9), .producer_epoch = ProducerEpoch(3), .base_sequence = 90, .leader_epoch = LeaderEpoch(0), .base_offset = Offset(1)});
  EXPECT_TRUE(broker.partition()->follower().append_fetched(LeaderEpoch(0), next, Offset(0), Offset(0)).ok());
  EXPECT_EQ(broker.log_end(), Offset(2));
}

// What an idempotent producer sent ahead.
Result<Partition::Appended> produce_sequence(ReplicasOnMemory& broker, int32_t sequence) {
  BatchToAppend batch = testing::to_append(testing::batch_of({.producer_id = ProducerId(9), .producer_epoch = ProducerEpoch(0), .base_sequence = sequence}));
  const auto permit = broker.partition()->permit_append(-1, idempotent_batch(batch.view()));
  if (!permit) return permit.error();
  return append_one(*broker.partition(), {std::move(batch), permit->leader_epoch, AppendOrigin::CLIENT, [](ErrorCode) {}});
}

TEST(PartitionTest, BatchesBehindARefusedOneOfTheSameAppendAreRefused) {
  ReplicasOnMemory broker(with_min_isr(2));
  ASSERT_EQ(broker.become(kOne, 0, {kOne}), ErrorCode::NONE);
  std::vector<Partition::Append> appends;
  for (const int32_t sequence : {0, 1}) {
    auto batch = testing::batch_of({.producer_id = ProducerId(9), .producer_epoch = ProducerEpoch(0), .base_sequence = sequence});
    appends.push_back({testing::to_append(std::move(batch)), LeaderEpoch(0)});
  }
  appends[0].on_done = [](ErrorCode) {};  // acks=all, and the second has acks=1
  Partition::Append* const both[] = {&appends[0], &appends[1]};
  broker.partition()->append_together(both);
  for (const Partition::Append& each : appends) EXPECT_EQ(each.result.code(), ErrorCode::NOT_ENOUGH_REPLICAS);
}

TEST(PartitionTest, TheRetryOfAFirstBatchAndItsSuccessorPassInOneAppend) {
  ReplicasOnMemory broker(with_min_isr(2));
  ASSERT_EQ(broker.become(kOne, 0, {kOne}), ErrorCode::NONE);
  ASSERT_EQ(produce_sequence(broker, 0).code(), ErrorCode::NOT_ENOUGH_REPLICAS);
  std::vector<Partition::Append> appends;
  for (const int32_t sequence : {0, 1}) {
    auto batch = testing::batch_of({.producer_id = ProducerId(9), .producer_epoch = ProducerEpoch(0), .base_sequence = sequence});
    appends.push_back({testing::to_append(std::move(batch)), LeaderEpoch(0)});
  }
  Partition::Append* const both[] = {&appends[0], &appends[1]};
  broker.partition()->append_together(both);
  for (const Partition::Append& each : appends) EXPECT_EQ(each.result.code(), ErrorCode::NONE);
}

TEST(PartitionTest, OfSeveralBatchesNoneIsSaidToBeMissingAfterAFailedWrite) {
  ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kOne, 0, {kOne}), ErrorCode::NONE);
  std::vector<Partition::Append> appends;
  for (int i = 0; i < 2; ++i) appends.push_back({testing::to_append(testing::batch_of({})), LeaderEpoch(0)});
  Partition::Append* const both[] = {&appends[0], &appends[1]};
  broker.disk.set_fault([](const MemoryDisk::Operation& operation) { return operation.name == "write"; });
  broker.partition()->append_together(both);
  // The failed write left half of its bytes on the disk, which are the whole first batch. The broker finds that batch when it restarts.
  for (const Partition::Append& each : appends) EXPECT_EQ(each.result.code(), ErrorCode::NOT_ENOUGH_REPLICAS_AFTER_APPEND);
  broker.disk.set_fault(nullptr);
  broker.restart(false);
  ASSERT_EQ(broker.become(kOne, 1, {kOne}), ErrorCode::NONE);
  EXPECT_EQ(broker.log_end(), Offset(1));
}

TEST(PartitionTest, BatchesBehindARefusedOneAreRefusedUntilItComesAgain) {
  ReplicasOnMemory broker(with_min_isr(2));
  ASSERT_EQ(broker.become(kTwo, 0, {kTwo}), ErrorCode::NONE);
  EXPECT_EQ(produce_sequence(broker, 0).code(), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  ASSERT_EQ(broker.become(kOne, 1, {kOne, kTwo}), ErrorCode::NONE);
  EXPECT_EQ(produce_sequence(broker, 1).code(), ErrorCode::NOT_LEADER_OR_FOLLOWER) << "not the first of a producer that nobody knows";
  for (int32_t sequence : {0, 1}) EXPECT_TRUE(produce_sequence(broker, sequence).ok()) << sequence;

  ASSERT_EQ(broker.become(kOne, 2, {kOne}), ErrorCode::NONE);
  EXPECT_EQ(produce_sequence(broker, 2).code(), ErrorCode::NOT_ENOUGH_REPLICAS);
  ASSERT_EQ(broker.become(kOne, 3, {kOne, kTwo}), ErrorCode::NONE);
  EXPECT_EQ(produce_sequence(broker, 3).code(), ErrorCode::NOT_ENOUGH_REPLICAS) << "not out of order";
  for (int32_t sequence : {2, 3}) EXPECT_TRUE(produce_sequence(broker, sequence).ok()) << sequence;

  // Another leader took it meanwhile.
  ASSERT_EQ(broker.become(kTwo, 4, {kOne, kTwo}), ErrorCode::NONE);
  EXPECT_EQ(produce_sequence(broker, 4).code(), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  const auto taken = testing::batch_of(
      {.producer_id = ProducerId(9), .producer_epoch = ProducerEpoch(0), .base_sequence = 4, .leader_epoch = LeaderEpoch(4), .base_offset = Offset(4)});
  ASSERT_TRUE(broker.partition()->follower().append_fetched(LeaderEpoch(4), taken, Offset(4), Offset(0)).ok());
  ASSERT_EQ(broker.become(kOne, 5, {kOne, kTwo}), ErrorCode::NONE);
  EXPECT_TRUE(produce_sequence(broker, 5).ok());
  broker.loop.advance(Duration::seconds(60));
  EXPECT_EQ(produce_sequence(broker, 7).code(), ErrorCode::NOT_LEADER_OR_FOLLOWER) << "the former leader may have failed a batch only now";
  broker.loop.advance(HandOver::kWait);
  EXPECT_EQ(produce_sequence(broker, 7).code(), ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER) << "nothing was refused";
}

TEST(PartitionTest, BatchesBehindOneThatTheFormerLeaderRejectedGetARetriableError) {
  ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kOne, 0, {kOne, kTwo}), ErrorCode::NONE);
  ASSERT_TRUE(produce_sequence(broker, 0).ok());
  EXPECT_EQ(produce_sequence(broker, 2).code(), ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER) << "there was no other leader";
  ASSERT_EQ(broker.become(kTwo, 1, {kOne, kTwo}), ErrorCode::NONE);
  ASSERT_EQ(broker.become(kOne, 2, {kOne, kTwo}), ErrorCode::NONE);
  for (int32_t sequence : {2, 3}) EXPECT_EQ(produce_sequence(broker, sequence).code(), ErrorCode::NOT_LEADER_OR_FOLLOWER) << sequence;
  for (int32_t sequence : {1, 2, 3}) EXPECT_TRUE(produce_sequence(broker, sequence).ok()) << sequence;
  for (int32_t sequence : {4, 5, 6}) ASSERT_TRUE(produce_sequence(broker, sequence).ok()) << sequence;
  EXPECT_EQ(produce_sequence(broker, 0).code(), ErrorCode::NONE) << "an old retry does not wait";
  EXPECT_EQ(broker.log_end(), Offset(7));
}

TEST(PartitionTest, TheHandOverAcceptsConsecutiveBatchesOfOneAppend) {
  ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kTwo, 0, {kOne, kTwo}), ErrorCode::NONE);
  ASSERT_EQ(broker.become(kOne, 1, {kOne, kTwo}), ErrorCode::NONE);
  std::vector<Partition::Append> appends;
  for (const auto& [producer, sequence] : {std::pair(9, 0), {9, 1}, {8, 0}, {9, 2}, {9, 4}}) {
    auto batch = testing::batch_of({.producer_id = ProducerId(producer), .producer_epoch = ProducerEpoch(0), .base_sequence = sequence});
    appends.push_back({testing::to_append(std::move(batch)), LeaderEpoch(1)});
  }
  Partition::Append* const all[] = {&appends[0], &appends[1], &appends[2], &appends[3], &appends[4]};
  broker.partition()->append_together(all);
  for (size_t i = 0; i < 4; ++i) EXPECT_EQ(appends[i].result.code(), ErrorCode::NONE) << i;
  EXPECT_EQ(appends[4].result.code(), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  EXPECT_EQ(broker.log_end(), Offset(4));
}

TEST(PartitionTest, BatchesBehindTheFirstOfAProducerWaitForItDuringTheHandOver) {
  ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kTwo, 0, {kOne, kTwo}), ErrorCode::NONE);
  ASSERT_EQ(broker.become(BrokerId(), 1, {kOne, kTwo}), ErrorCode::NONE);
  ASSERT_EQ(broker.become(kOne, 2, {kOne, kTwo}), ErrorCode::NONE);
  EXPECT_EQ(produce_sequence(broker, 1).code(), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  EXPECT_TRUE(produce_sequence(broker, 1).ok()) << "its state may have expired";
}

TEST(PartitionTest, AGapIsOutOfOrderAtOnceAfterAnUncleanElection) {
  ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kOne, 0, {kOne, kTwo}), ErrorCode::NONE);
  ASSERT_TRUE(produce_sequence(broker, 0).ok());
  ASSERT_EQ(broker.become(kTwo, 1, {kTwo}), ErrorCode::NONE);
  PartitionRole unclean = broker.role(kOne, 2, {kOne});
  unclean.recovering = true;
  ASSERT_TRUE(broker.partition()->control().take_role(unclean).ok());
  EXPECT_EQ(produce_sequence(broker, 2).code(), ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER);
}

TEST(PartitionTest, BatchesBehindAMissingOneWaitAtALeaderThatMissedAnEpoch) {
  ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kOne, 3, {kOne, kTwo}), ErrorCode::NONE);
  EXPECT_EQ(produce_sequence(broker, 1).code(), ErrorCode::NOT_LEADER_OR_FOLLOWER) << "its first role";
  ReplicasOnMemory other;
  ASSERT_EQ(other.become(kOne, 0, {kOne, kTwo}), ErrorCode::NONE);
  ASSERT_EQ(other.become(kOne, 2, {kOne, kTwo}), ErrorCode::NONE);
  EXPECT_EQ(produce_sequence(other, 1).code(), ErrorCode::NOT_LEADER_OR_FOLLOWER);
}

TEST(PartitionTest, H25AFollowerServesConsumersUpToItsHighWatermark) {
  ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kTwo, 0, {kOne, kTwo}), ErrorCode::NONE);
  ASSERT_TRUE(broker.partition()->follower().append_fetched(LeaderEpoch(0), leader_batches(0, 3, 0), Offset(2), Offset(0)).ok());
  Partition::Read read;
  read.offset = Offset(0);
  read.bytes_max = 1 << 20;
  EXPECT_EQ(broker.partition()->read(read).code(), ErrorCode::NOT_LEADER_OR_FOLLOWER) << "versions before 11 read from leaders only";
  read.leader_only = false;
  EXPECT_EQ(broker.partition()->read(read)->end, Offset(2));
  read.offset = Offset(3);
  const auto beyond = broker.partition()->read(read);
  ASSERT_TRUE(beyond.ok()) << "committed elsewhere, not known here yet";
  EXPECT_EQ(beyond->plan.run()->slice.length, 0);
  read.offset = Offset(4);
  EXPECT_EQ(broker.partition()->read(read).code(), ErrorCode::NOT_LEADER_OR_FOLLOWER) << "it may be there at the leader, whom the client takes this one for";
  // A waiting consumer is woken by the leader's next word.
  const auto waiter = std::make_shared<testing::CountedWaiter>();
  ASSERT_TRUE(broker.partition()->park(waiter, Isolation::read_uncommitted, Offset(2), LeaderEpoch(0)));
  ASSERT_TRUE(broker.partition()->follower().append_fetched(LeaderEpoch(0), {}, Offset(3), Offset(0)).ok());
  EXPECT_EQ(waiter->wakes, 1);
}

TEST(PartitionTest, H26ALogWithoutEpochsIsCutToWhatIsCommittedFirst) {
  ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kTwo, 0, {kTwo}), ErrorCode::NONE);
  ASSERT_TRUE(broker.partition()->follower().append_fetched(LeaderEpoch(0), leader_batches(0, 4, -1), Offset(2), Offset(0)).ok());
  ASSERT_EQ(broker.become(kThree, 1, {kThree}), ErrorCode::NONE);
  ASSERT_TRUE(broker.partition()->follower().fetch_from()->has_no_epochs);
  ASSERT_TRUE(broker.partition()->follower().truncate_without_epochs(LeaderEpoch(1)).ok());
  EXPECT_EQ(broker.log_end(), Offset(2));
  EXPECT_FALSE(broker.partition()->follower().fetch_from()->has_no_epochs);
}

// It has a flipped bit, or ZooKeeper was rebuilt.
TEST(FollowerTest, AnEpochThatNobodyCanHaveWrittenIsForgottenAndItsRecordsStay) {
  ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kTwo, 7, {kTwo}), ErrorCode::NONE);
  ASSERT_TRUE(broker.partition()->follower().append_fetched(LeaderEpoch(7), leader_batches(0, 4, 7), Offset(3), Offset(0)).ok());
  broker.directories->upkeep().write_checkpoints(Checkpoint::high_watermark);
  broker.restart(false);
  ASSERT_EQ(broker.become(kTwo, 0, {kOne, kTwo}), ErrorCode::NONE);
  EXPECT_EQ(broker.partition()->follower().fetch_from()->last_fetched_epoch, LeaderEpoch()) << "the leader could not tell its end";
  ASSERT_TRUE(broker.partition()->follower().fetch_from()->has_no_epochs);
  ASSERT_TRUE(broker.partition()->follower().truncate_without_epochs(LeaderEpoch(0)).ok());
  EXPECT_EQ(broker.log_end(), Offset(3)) << "the high watermark: what is above it may part from the leader's log";
}

// One batch an answer, so that the follower's log ends at each of them once.
TEST(FollowerTest, ALogWhoseEpochsBeganAnewIsCopied) {
  ReplicasOnMemory leader, follower;
  ASSERT_EQ(leader.become(kOne, 3, {kOne}), ErrorCode::NONE);
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(leader.produce().ok());
  leader.restart(false);
  for (const int epoch : {0, 4}) {
    ASSERT_EQ(leader.become(kOne, epoch, {kOne}), ErrorCode::NONE);
    for (int i = 0; i < 2; ++i) ASSERT_TRUE(leader.produce().ok());
  }
  ASSERT_EQ(follower.become(kTwo, 4, {kTwo}), ErrorCode::NONE);
  const PartitionPtr copy = follower.partition();
  for (int i = 0; i < 20 && follower.log_end() < leader.log_end(); ++i) {
    const auto from = copy->follower().fetch_from();
    Partition::Read read;
    read.offset = from->offset;
    read.bytes_max = 1;
    read.min_one_message = true;
    read.isolation = Isolation::log_end;
    read.current_leader_epoch = from->leader_epoch;
    read.last_fetched_epoch = from->last_fetched_epoch;
    const auto answer = leader.partition()->read(read);
    ASSERT_TRUE(answer.ok()) << answer.error().message;
    if (answer->diverging) {
      ASSERT_TRUE(copy->follower().truncate_diverging(LeaderEpoch(4), *answer->diverging).ok());
      continue;
    }
    const std::string records = testing::content(*answer->plan.run());
    ASSERT_TRUE(copy->follower().append_fetched(LeaderEpoch(4), bytes_of(records), Offset(0), Offset(0)).ok());
  }
  EXPECT_EQ(follower.log_end(), Offset(7));
  EXPECT_EQ(copy->follower().fetch_from()->last_fetched_epoch, LeaderEpoch(4));
}

// After an unclean election, or when ZooKeeper was restored from a backup.
TEST(FollowerTest, H1CommittedRecordsThatTheLeaderLacksAreKept) {
  for (const bool out_of_range : {false, true}) {
    ReplicasOnMemory broker;
    ASSERT_EQ(broker.become(kTwo, 3, {kTwo}), ErrorCode::NONE);
    const PartitionPtr follower = broker.partition();
    ASSERT_TRUE(follower->follower().append_fetched(LeaderEpoch(3), leader_batches(0, 5, 3), Offset(4), Offset(0)).ok());
    ASSERT_EQ(broker.become(kThree, 4, {kThree}), ErrorCode::NONE);
    const Status cut = out_of_range ? follower->follower().truncate_out_of_range(LeaderEpoch(4), Offset(0), Offset(2))
                                    : follower->follower().truncate_diverging(LeaderEpoch(4), {LeaderEpoch(3), Offset(2)});
    ASSERT_TRUE(cut.ok()) << cut.error().message;
    EXPECT_EQ(broker.log_end(), Offset(2));
    ASSERT_EQ(broker.strays(), 1u);
    const auto entries = broker.disk.list("/data");
    for (const auto& entry : *entries) {
      if (!entry.name.ends_with("-stray")) continue;
      const auto kept = broker.disk.read_file("/data/" + entry.name + "/00000000000000000002.log");
      ASSERT_TRUE(kept.ok() && *kept);
      const auto all = leader_batches(2, 3, 3);
      EXPECT_EQ(**kept, text_of(Bytes(all)));
    }
    // What is not committed is cut as ever.
    ASSERT_TRUE(follower->follower().append_fetched(LeaderEpoch(4), leader_batches(2, 3, 4), Offset(2), Offset(0)).ok());
    ASSERT_EQ(broker.become(kTwo, 5, {kTwo}), ErrorCode::NONE);
    ASSERT_TRUE(follower->follower().truncate_diverging(LeaderEpoch(5), {LeaderEpoch(4), Offset(3)}).ok());
    EXPECT_EQ(broker.strays(), 1u);
  }
}

TEST(FollowerTest, H1NothingIsCutWhileCommittedRecordsCannotBeKept) {
  ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kTwo, 3, {kTwo}), ErrorCode::NONE);
  const PartitionPtr follower = broker.partition();
  ASSERT_TRUE(follower->follower().append_fetched(LeaderEpoch(3), leader_batches(0, 5, 3), Offset(4), Offset(0)).ok());
  ASSERT_EQ(broker.become(kThree, 4, {kThree}), ErrorCode::NONE);
  broker.disk.set_fault([](const MemoryDisk::Operation& operation) { return operation.path.find("-delete/") != std::string::npos; });
  EXPECT_FALSE(follower->follower().truncate_diverging(LeaderEpoch(4), {LeaderEpoch(3), Offset(2)}).ok());
  EXPECT_EQ(broker.log_end(), Offset(5));
  EXPECT_EQ(broker.strays(), 0u) << "no half copy is left";
}

// --- The table

// ZooKeeper was restored from a backup: its state is older than the log.
TEST(ReplicaTableTest, H21ARoleOfAnEpochThatTheLogHasPassedIsRefusedAndTheEndTold) {
  for (const bool controller_of_kafka : {false, true}) {
    ReplicasOnMemory broker;
    if (!controller_of_kafka) broker.topic_created = 100;
    ASSERT_EQ(broker.become(kOne, 7, {kOne}), ErrorCode::NONE);
    ASSERT_TRUE(broker.produce().ok());
    broker.directories->upkeep().flush_soon(broker.partition()->log());
    broker.run();
    broker.restart(false);
    EXPECT_EQ(broker.become(kTwo, 3, {kTwo}), controller_of_kafka ? ErrorCode::NONE : ErrorCode::STALE_CONTROLLER_EPOCH);
    EXPECT_EQ(broker.fetchers.following.size(), controller_of_kafka ? 1u : 0u);
    const Partition::State end = broker.partition()->state();
    EXPECT_EQ(end.newest_epoch, LeaderEpoch(7));
    EXPECT_EQ(end.log_end, Offset(1));
    if (controller_of_kafka) continue;
    EXPECT_EQ(end.last_epoch, LeaderEpoch(7));
    ASSERT_EQ(broker.become(kTwo, 8, {kTwo}), ErrorCode::NONE);
    EXPECT_EQ(broker.partition()->follower().fetch_from()->last_fetched_epoch, LeaderEpoch(7)) << "the leader compares it with its own log";
  }
}

TEST(ReplicaTableTest, H6EveryLeaderEpochBeginsAnew) {
  ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kTwo, 0, {kTwo}), ErrorCode::NONE);
  ASSERT_EQ(broker.become(kTwo, 1, {kTwo}), ErrorCode::NONE);
  EXPECT_EQ(broker.fetchers.follows, 2) << "the same leader, elected again: what lies between may differ";
  EXPECT_EQ(broker.partition()->follower().fetch_from()->leader_epoch, LeaderEpoch(1));
}

TEST(ReplicaTableTest, H22TheHighWatermarkIsKeptWhileTheLeaderIsAway) {
  ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kTwo, 0, {kOne, kTwo}), ErrorCode::NONE);
  ASSERT_TRUE(broker.partition()->follower().append_fetched(LeaderEpoch(0), leader_batches(0, 3, 0), Offset(3), Offset(0)).ok());
  broker.directories->upkeep().flush_all();
  broker.directories->upkeep().write_checkpoints(Checkpoint::high_watermark);
  broker.restart(true);
  // Neither a broker that was told nothing yet nor one whose leader is dead may forget it.
  broker.directories->upkeep().write_checkpoints(Checkpoint::high_watermark);
  broker.restart(true);
  ASSERT_EQ(broker.become(BrokerId(-1), 1, {kTwo}), ErrorCode::NONE);
  broker.directories->upkeep().write_checkpoints(Checkpoint::high_watermark);
  broker.restart(true);
  ASSERT_EQ(broker.become(kTwo, 2, {kOne, kTwo}), ErrorCode::NONE);
  EXPECT_EQ(broker.high_watermark(), Offset(3));
}

TEST(ReplicaTableTest, H38AnEpochWhoseTransitionFailedIsNotRemembered) {
  ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kOne, 3, {kOne}), ErrorCode::NONE);
  const PartitionLogPtr log = broker.directories->logs().find(kPartition);
  {
    MutexLock lock(*log->mutex);
    log->log->fence();
  }
  EXPECT_EQ(broker.become(kOne, 4, {kOne}), ErrorCode::KAFKA_STORAGE_ERROR);
  EXPECT_EQ(broker.become(kTwo, 4, {kTwo}), ErrorCode::KAFKA_STORAGE_ERROR) << "not stale: 4 was not taken";
  EXPECT_EQ(broker.partition()->leader_epoch(), LeaderEpoch(3));
  EXPECT_EQ(broker.partition()->state().leader, kOne);
}

TEST(ReplicaTableTest, H27ADelayedStopOfAnOlderEpochIsRefused) {
  ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kTwo, 4, {kTwo}), ErrorCode::NONE);
  EXPECT_EQ(broker.table->stop(kPartition, LeaderEpoch(3), true), ErrorCode::FENCED_LEADER_EPOCH);
  EXPECT_NE(broker.partition(), nullptr);
  EXPECT_EQ(broker.fetchers.following.count(kPartition), 1u);
  EXPECT_EQ(broker.table->stop(kPartition, LeaderEpoch(4), false), ErrorCode::NONE);
  EXPECT_EQ(broker.fetchers.following.count(kPartition), 0u);
  EXPECT_EQ(broker.table->stop(kPartition, LeaderEpoch(-2), true), ErrorCode::NONE) << "a deletion of the topic, whatever the epoch";
  EXPECT_EQ(broker.partition(), nullptr);
  EXPECT_EQ(broker.directories->logs().find(kPartition), nullptr);
}

TEST(ReplicaTableTest, H28ATopicCreatedAnewUnderTheSameNameIsNotServedFromTheOldLog) {
  for (const bool controller_of_kafka : {false, true})
    for (const bool restarted : {false, true}) {
      ReplicasOnMemory broker;
      if (!controller_of_kafka) broker.topic_created = 100;
      ASSERT_EQ(broker.become(kOne, 5, {kOne}, true), ErrorCode::NONE);
      ASSERT_TRUE(broker.produce().ok());
      const PartitionPtr old = broker.partition();
      // The topic was deleted and created again, perhaps while the broker was away.
      if (restarted) broker.restart(false);
      broker.topic_id = TopicId{3, 4};
      if (!controller_of_kafka) broker.topic_created = 200;
      broker.registration = BrokerEpoch(2);
      ASSERT_EQ(broker.become(kOne, 0, {kOne}, true), ErrorCode::NONE);
      EXPECT_EQ(broker.log_end(), Offset(0));
      EXPECT_EQ(broker.strays(), 1u) << "nothing is lost";
      ASSERT_TRUE(broker.produce().ok());
      EXPECT_EQ(broker.log_end(), Offset(1));
      if (!restarted) {
        EXPECT_FALSE(old->permit_append(1).ok());
      }
      // What the controller said of the old topic comes late.
      broker.topic_id = TopicId{1, 2};
      broker.registration = BrokerEpoch(1);
      EXPECT_EQ(broker.become(kOne, 7, {kOne}), ErrorCode::INCONSISTENT_TOPIC_ID);
      EXPECT_EQ(broker.log_end(), Offset(1));
      EXPECT_EQ(broker.strays(), 1u);
    }
}

TEST(ReplicaTableTest, H28ATopicWhoseIdWasReplacedKeepsItsLog) {
  for (const bool restarted : {false, true}) {
    ReplicasOnMemory broker;
    broker.topic_created = 100;
    ASSERT_EQ(broker.become(kOne, 5, {kOne, kTwo}, true), ErrorCode::NONE);
    ASSERT_TRUE(broker.produce().ok());
    if (restarted) broker.restart(false);
    broker.topic_id = TopicId{3, 4};
    // Another broker leads, and this one is not in sync: no other sign than the transaction tells that the log is of this topic.
    ASSERT_EQ(broker.become(kTwo, 6, {kTwo}), ErrorCode::NONE);
    EXPECT_EQ(broker.log_end(), Offset(1));
    EXPECT_EQ(broker.strays(), 0u);
    EXPECT_EQ(broker.partition()->topic_id(), broker.topic_id);
    EXPECT_EQ(broker.become(kOne, 4, {kOne}), ErrorCode::STALE_CONTROLLER_EPOCH);
    broker.directories->upkeep().flush_all();
    broker.restart(true);
    EXPECT_EQ(broker.table->topic_id_of_logs(kPartition.topic, 100, {kPartition.partition}), broker.topic_id) << "it is written";
    EXPECT_EQ(broker.table->topic_id_of_logs(kPartition.topic, 200, {kPartition.partition}), TopicId()) << "another topic's log";
  }
}

// Kafka's controllers do not tell which znode they mean, and its logs do not know it.
TEST(ReplicaTableTest, H28WithoutATransactionTheInSyncSetTellsWhoseLogItIs) {
  for (const bool in_sync : {true, false}) {
    ReplicasOnMemory broker;
    ASSERT_EQ(broker.become(kOne, 5, {kOne, kTwo}, true), ErrorCode::NONE);
    ASSERT_TRUE(broker.produce().ok());
    broker.topic_id = TopicId{3, 4};
    ASSERT_EQ(broker.become(kTwo, 6, in_sync ? std::vector{kTwo, kOne} : std::vector{kTwo}), ErrorCode::NONE);
    EXPECT_EQ(broker.log_end(), Offset(in_sync ? 1 : 0));
    EXPECT_EQ(broker.strays(), in_sync ? 0u : 1u) << "others have every committed record";
  }
}

TEST(ReplicaTableTest, ALogLearnsLaterWhenItsTopicWasCreated) {
  ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kOne, 5, {kOne}, true), ErrorCode::NONE);
  EXPECT_EQ(broker.table->topic_id_of_logs(kPartition.topic, 100, {kPartition.partition}), broker.topic_id) << "it may be of that topic";
  broker.restart(false);
  broker.topic_created = 100;
  ASSERT_EQ(broker.become(kOne, 6, {kOne}), ErrorCode::NONE);
  broker.directories->upkeep().flush_all();
  broker.restart(true);
  EXPECT_EQ(broker.table->topic_id_of_logs(kPartition.topic, 200, {kPartition.partition}), TopicId());
}

TEST(ReplicaTableTest, ATopicWhoseZnodeSomebodyRemovedLeavesItsLog) {
  ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kOne, 5, {kOne}, true), ErrorCode::NONE);
  ASSERT_TRUE(broker.produce().ok());
  EXPECT_EQ(broker.table->stop(kPartition, LeaderEpoch(-2), false), ErrorCode::NONE);
  EXPECT_EQ(broker.partition(), nullptr);
  // The znode is back, with its id, and the partition's epochs begin anew.
  ASSERT_EQ(broker.become(kOne, 0, {kOne}, true), ErrorCode::NONE);
  EXPECT_EQ(broker.log_end(), Offset(1));
}

TEST(ReplicaTableTest, ATopicMayGetItsIdLater) {
  ReplicasOnMemory broker;
  const TopicId id = std::exchange(broker.topic_id, TopicId{});
  ASSERT_EQ(broker.become(kOne, 5, {kOne}, true), ErrorCode::NONE);
  ASSERT_TRUE(broker.produce().ok());
  broker.topic_id = id;
  EXPECT_EQ(broker.become(kTwo, 4, {kTwo}), ErrorCode::STALE_CONTROLLER_EPOCH) << "but it is no way around it";
  ASSERT_EQ(broker.become(kOne, 5, {kOne}), ErrorCode::NONE) << "the epoch need not change for it";
  EXPECT_EQ(broker.partition()->topic_id(), id);
  EXPECT_EQ(broker.log_end(), Offset(1));
  broker.restart(false);
  broker.topic_id = TopicId{};
  ASSERT_EQ(broker.become(kOne, 6, {kOne}), ErrorCode::NONE);
  EXPECT_EQ(broker.log_end(), Offset(1));
}

TEST(ReplicaTableTest, H28AReplicaThatMayLieInAnOfflineDirectoryIsNotCreatedElsewhere) {
  ReplicasOnMemory broker({}, {"/a", "/b"});
  ASSERT_EQ(broker.become(kOne, 0, {kOne}, true), ErrorCode::NONE);
  const std::string at = broker.directories->logs().find(kPartition)->health()->path();
  broker.disk.set_fault([at](const MemoryDisk::Operation& operation) { return operation.path.starts_with(at); });
  broker.restart(false);
  EXPECT_EQ(broker.become(kOne, 1, {kOne}), ErrorCode::KAFKA_STORAGE_ERROR);
  EXPECT_TRUE(broker.table->is_offline(kPartition));
  EXPECT_EQ(broker.become(kOne, 2, {kOne}), ErrorCode::KAFKA_STORAGE_ERROR);
}

}  // namespace
}  // namespace quokka
