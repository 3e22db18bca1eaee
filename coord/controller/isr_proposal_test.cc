// Tests proposals that name no broker epochs, as those of Kafka leaders before protocol 3.5.
#include <gtest/gtest.h>

#include "coord/controller/testing/core_harness.h"

namespace quokka::isr_proposal_test {
namespace {

constexpr BrokerId kOne{1}, kTwo{2}, kThree{3};

// One partition with the replicas 1, 2 and 3, whose leader is broker 1.
class UnnamedEpochTest : public ::testing::Test, protected CoreHarness {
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
  ErrorCode send(const AlterIsr& asked) {
    handle(AlterPartitionRequested{{kOne, registered.at(kOne), 2, {asked}}});
    return alter_answer.value_or(AlterIsrAnswer()).partitions.at(0).error;
  }

  const TopicPartition tp_{"t", PartitionIndex(0)};
  int64_t last_epoch_ = 100;
};

TEST_F(UnnamedEpochTest, AProposalFromBeforeARestartAddsNobody) {
  restart(kThree);
  const AlterIsr delayed = proposal({kOne, kTwo, kThree});
  restart(kThree);
  EXPECT_EQ(send(delayed), ErrorCode::FENCED_LEADER_EPOCH);
  EXPECT_EQ(send(delayed), ErrorCode::FENCED_LEADER_EPOCH);
  EXPECT_EQ(states.at(tp_).isr, (Replicas{kOne, kTwo}));
  EXPECT_EQ(states.at(tp_).leader_epoch, delayed.leader_epoch.next());
  EXPECT_EQ(send(proposal({kOne, kTwo, kThree})), ErrorCode::NONE);
}

TEST_F(UnnamedEpochTest, AChangeOfTheIsrAloneDoesNotProveALaterFetch) {
  restart(kThree);
  EXPECT_EQ(send(proposal({kOne})), ErrorCode::NONE);
  EXPECT_EQ(send(proposal({kOne, kThree})), ErrorCode::FENCED_LEADER_EPOCH);
}

TEST_F(UnnamedEpochTest, AFollowerThatOnlyLaggedRejoinsAtOnce) {
  EXPECT_EQ(send(proposal({kOne, kTwo})), ErrorCode::NONE);
  EXPECT_EQ(send(proposal({kOne, kTwo, kThree})), ErrorCode::NONE);
}

TEST_F(UnnamedEpochTest, ANewControllerDoesNotKnowWhenTheLeaderEpochBegan) {
  EXPECT_EQ(send(proposal({kOne, kTwo})), ErrorCode::NONE);
  elect(ControllerEpoch(2));
  EXPECT_EQ(send(proposal({kOne, kTwo, kThree})), ErrorCode::FENCED_LEADER_EPOCH);
  EXPECT_EQ(send(proposal({kOne, kTwo, kThree})), ErrorCode::NONE);
}

TEST_F(UnnamedEpochTest, ANamedEpochCostsNoLeaderEpoch) {
  restart(kThree);
  AlterIsr asked = proposal({kOne, kTwo, kThree});
  asked.isr_epochs = {BrokerEpoch(), BrokerEpoch(), registered.at(kThree)};
  EXPECT_EQ(send(asked), ErrorCode::NONE);
}

}  // namespace
}  // namespace quokka::isr_proposal_test
