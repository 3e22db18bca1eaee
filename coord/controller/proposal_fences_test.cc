// Tests the ISR proposals of leaders that run Kafka or an earlier release.
#include <gtest/gtest.h>

#include <algorithm>
#include <variant>

#include "coord/controller/testing/core_harness.h"

namespace quokka::proposal_fences_test {
namespace {

constexpr BrokerId kOne{1}, kTwo{2}, kThree{3};
constexpr ErrorCode kFenced = ErrorCode::FENCED_LEADER_EPOCH;

// One partition with the replicas 1, 2 and 3, whose leader is broker 1.
class ProposalFencesTest : public ::testing::Test, protected CoreHarness {
 protected:
  void SetUp() override {
    for (const BrokerId id : {kOne, kTwo, kThree}) registered[id] = BrokerEpoch(++last_epoch_);
    topics["t"] = {"t", TopicId{1, 1}, {}, 1};
    topics["t"].partitions[tp_.partition].replicas = {kOne, kTwo, kThree};
    elect(ControllerEpoch(1));
  }
  void stop(BrokerId id) {
    registered.erase(id);
    handle(BrokersChanged{live_brokers()});
  }
  void restart(BrokerId id) {
    stop(id);
    registered[id] = BrokerEpoch(++last_epoch_);
    handle(BrokersChanged{live_brokers()});
  }
  const LeaderAndIsr& state() const { return states.at(tp_); }
  AlterIsr proposal(const Replicas& isr) const {
    return {"t", {}, tp_.partition, state().leader_epoch, state().partition_epoch, isr, {}, false};
  }
  AlterIsrAnswer response_to(const AlterIsr& asked, int16_t version) {
    handle(AlterPartitionRequested{{kOne, registered.at(kOne), version, {asked}}});
    return alter_answer.value_or(AlterIsrAnswer());
  }
  ErrorCode send(const AlterIsr& asked) { return response_to(asked, 2).partitions.at(0).error; }
  bool fails_as_a_whole(const AlterIsr& asked) {
    return response_to(asked, 0).error != ErrorCode::NONE;
  }

  const Replicas two_{kOne, kTwo}, all_{kOne, kTwo, kThree};
  const TopicPartition tp_{"t", PartitionIndex(0)};
  int64_t last_epoch_ = 100;
};

TEST_F(ProposalFencesTest, AFollowerWithoutAnEpochJoinsInTheNextLeaderEpoch) {
  restart(kThree);
  const AlterIsr first = proposal(all_);
  sent.clear();
  EXPECT_EQ(send(first), kFenced);
  EXPECT_EQ(state().isr, two_);
  EXPECT_EQ(state().leader_epoch, first.leader_epoch.next());
  const auto is_role = [](const Send& each) {
    return std::holds_alternative<LeaderAndIsrSend>(each);
  };
  EXPECT_EQ(std::ranges::count_if(sent, is_role), 3);
  EXPECT_EQ(send(first), kFenced);
  EXPECT_EQ(send(proposal(all_)), ErrorCode::NONE);
  EXPECT_EQ(state().isr, all_);
  EXPECT_EQ(state().leader_epoch, first.leader_epoch.next());
}

TEST_F(ProposalFencesTest, AProposalFromBeforeARestartAddsNobody) {
  restart(kThree);
  EXPECT_EQ(send(proposal(all_)), kFenced);
  const AlterIsr delayed = proposal(all_);
  restart(kThree);
  EXPECT_EQ(send(delayed), kFenced);
  EXPECT_EQ(state().isr, two_);
}

TEST_F(ProposalFencesTest, OneLeaderEpochServesAllFollowers) {
  restart(kTwo);
  restart(kThree);
  EXPECT_EQ(send(proposal(two_)), kFenced);
  EXPECT_EQ(send(proposal({kOne, kThree})), ErrorCode::NONE);
  EXPECT_EQ(send(proposal(all_)), ErrorCode::NONE);
}

TEST_F(ProposalFencesTest, NamedEpochsAndShrinksNeedNoLeaderEpoch) {
  restart(kThree);
  EXPECT_EQ(send(with_epochs(proposal(all_))), ErrorCode::NONE);
  EXPECT_EQ(send(proposal(two_)), ErrorCode::NONE);
}

TEST_F(ProposalFencesTest, OnlyTheFirstRejectionRaisesTheLeaderEpoch) {
  stop(kThree);
  const AlterIsr first = proposal(all_);
  EXPECT_EQ(send(first), kFenced);
  EXPECT_EQ(send(proposal(all_)), ErrorCode::INELIGIBLE_REPLICA);
  EXPECT_EQ(state().leader_epoch, first.leader_epoch.next());
}

TEST_F(ProposalFencesTest, ALeaderOfThisReleaseKeepsItsEpochAfterARejection) {
  with_eligibility.insert(kOne);
  elect(ControllerEpoch(2));
  stop(kThree);
  EXPECT_EQ(send(proposal(all_)), ErrorCode::INELIGIBLE_REPLICA);
}

TEST_F(ProposalFencesTest, ALeaderRetriesIfItsNewEpochCouldNotBeWritten) {
  restart(kThree);
  const AlterIsr asked = proposal(all_);
  states.at(tp_).leader_epoch = asked.leader_epoch.next();
  states.at(tp_).partition_epoch = asked.partition_epoch.next();
  EXPECT_EQ(send(asked), ErrorCode::REQUEST_TIMED_OUT);
  EXPECT_EQ(send(asked), kFenced);
}

TEST_F(ProposalFencesTest, AVersion0RequestFailsAsAWholeIfItsWriteMustBeRetried) {
  const AlterIsr asked = proposal(two_);
  states.at(tp_).isr = two_;
  states.at(tp_).partition_epoch = asked.partition_epoch.next();
  EXPECT_TRUE(fails_as_a_whole(asked));
  EXPECT_FALSE(fails_as_a_whole(asked));
}

}  // namespace
}  // namespace quokka::proposal_fences_test
