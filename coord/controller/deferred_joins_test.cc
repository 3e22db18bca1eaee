// Tests proposals that name no broker epochs, as those of Kafka leaders.
#include <gtest/gtest.h>

#include "coord/controller/testing/core_harness.h"

namespace quokka::deferred_joins_test {
namespace {

constexpr BrokerId kOne{1}, kTwo{2}, kThree{3};

// One partition with the replicas 1, 2 and 3, whose leader is broker 1.
class DeferredJoinsTest : public ::testing::Test, protected CoreHarness {
 protected:
  void SetUp() override {
    for (const BrokerId id : {kOne, kTwo, kThree}) registered[id] = BrokerEpoch(++last_epoch_);
    topics["t"] = {"t", TopicId{1, 1}, {}, 1};
    topics["t"].partitions[tp_.partition].replicas = {kOne, kTwo, kThree};
    elect(ControllerEpoch(1));
  }
  void restart(BrokerId id) {
    registered.erase(id);
    handle(BrokersChanged{live_brokers()});
    registered[id] = BrokerEpoch(++last_epoch_);
    handle(BrokersChanged{live_brokers()});
  }
  AlterIsr proposal(const Replicas& isr) const {
    const LeaderAndIsr& state = states.at(tp_);
    return {"t", {}, tp_.partition, state.leader_epoch, state.partition_epoch, isr, {}, false};
  }
  // Returns the ISR of the response, which must be the stored one.
  Replicas send(const AlterIsr& asked, int64_t connection = 1) {
    handle(AlterPartitionRequested{{kOne, registered.at(kOne), 2, {asked}, MonoTime{connection}}});
    const auto answer = alter_answer.value_or(AlterIsrAnswer()).partitions.at(0);
    EXPECT_EQ(answer.error, ErrorCode::NONE);
    EXPECT_EQ(answer.state, states.at(tp_));
    EXPECT_EQ(answer.state.leader_epoch, asked.leader_epoch);
    return answer.state.isr;
  }

  const Replicas two_{kOne, kTwo}, all_{kOne, kTwo, kThree};
  const TopicPartition tp_{"t", PartitionIndex(0)};
  int64_t last_epoch_ = 100;
};

TEST_F(DeferredJoinsTest, AFollowerJoinsWithItsSecondProposalAndOneWrite) {
  restart(kThree);
  const LeaderAndIsr before = states.at(tp_);
  EXPECT_EQ(send(proposal(all_)), two_);
  EXPECT_EQ(states.at(tp_), before) << "a foreign successor must accept a retry";
  EXPECT_EQ(send(proposal(all_)), all_);
}

TEST_F(DeferredJoinsTest, AProposalFromBeforeARestartAddsNobody) {
  restart(kThree);
  EXPECT_EQ(send(proposal(all_)), two_);
  const AlterIsr delayed = proposal(all_);
  restart(kThree);
  EXPECT_EQ(send(delayed), two_);
}

TEST_F(DeferredJoinsTest, ARetryOnAnotherConnectionIsDeferredAgain) {
  restart(kThree);
  const AlterIsr repeated = proposal(all_);
  EXPECT_EQ(send(repeated, 1), two_);
  EXPECT_EQ(send(repeated, 2), two_);
  EXPECT_EQ(send(repeated, 2), all_);
  EXPECT_EQ(send(repeated, 3), all_) << "the retry of a written proposal succeeds";
}

TEST_F(DeferredJoinsTest, TwoFollowersThatTakeTurnsDoNotBlockEachOther) {
  restart(kTwo);
  restart(kThree);
  EXPECT_EQ(send(proposal(two_)), Replicas{kOne});
  EXPECT_EQ(send(proposal({kOne, kThree})), Replicas{kOne});
  EXPECT_EQ(send(proposal(two_)), two_);
  EXPECT_EQ(send(proposal(all_)), all_);
}

TEST_F(DeferredJoinsTest, ADeferralDoesNotMakeALeaderRecoverAgain) {
  states.at(tp_).isr = {kOne};
  states.at(tp_).recovering = true;
  elect(ControllerEpoch(2));
  handle(AlterPartitionRequested{{kOne, registered.at(kOne), 2, {proposal(two_)}, MonoTime{1}}});
  EXPECT_FALSE(alter_answer.value_or(AlterIsrAnswer()).partitions.at(0).state.recovering);
  EXPECT_TRUE(states.at(tp_).recovering);
  EXPECT_EQ(send(proposal(two_)), two_);
  EXPECT_FALSE(states.at(tp_).recovering);
}

TEST_F(DeferredJoinsTest, ANamedEpochNeedsNoSecondProposal) {
  restart(kThree);
  EXPECT_EQ(send(with_epochs(proposal(all_))), all_);
}

}  // namespace
}  // namespace quokka::deferred_joins_test
