// Tests which changes of leaders and ISRs the core reports for the log, and with which causes.
#include <gtest/gtest.h>

#include "coord/controller/testing/core_harness.h"

namespace quokka::change_causes_test {
namespace {

constexpr BrokerId kOne{1}, kTwo{2}, kThree{3};

// One partition with the replicas 1 and 2, in a cluster of three brokers.
class ChangeCausesTest : public testing::Test, protected CoreHarness {
 protected:
  void SetUp() override {
    for (const BrokerId id : {kOne, kTwo, kThree}) registered[id] = BrokerEpoch(100);
    topics["t"] = {"t", TopicId{1, 1}, {}, 1};
    topics["t"].partitions[tp_.partition].replicas = {kOne, kTwo};
    elect(ControllerEpoch(1));
  }
  void fail(BrokerId id) {
    registered.erase(id);
    handle(BrokersChanged{live_brokers()});
  }
  void start(BrokerId id) {
    registered[id] = BrokerEpoch(200);
    handle(BrokersChanged{live_brokers()});
  }
  void propose_isr(const Replicas& isr) {
    const LeaderAndIsr state = states.at(tp_);
    const AlterIsr asked{"t", {}, tp_.partition, state.leader_epoch, state.partition_epoch,
                         isr, {}, false};
    handle(AlterPartitionRequested{
        {state.leader, registered.at(state.leader), 3, {with_epochs(asked)}}});
  }
  // The changes since the last call, as "leaders, ISRs: cause".
  std::string reported() {
    std::string text;
    for (const StateChange& each : std::exchange(state_changes, {}))
      text += (text.empty() ? "" : "; ") + std::to_string(each.leader_before.value) + ">" +
              std::to_string(each.leader.value) + " " + quokka::str(each.isr_before) + ">" +
              quokka::str(each.isr) +
              (each.kind == StateChange::Kind::unclean_election ? " unclean: " : ": ") + each.cause;
    return text;
  }

  const TopicPartition tp_{"t", PartitionIndex(0)};
};

TEST_F(ChangeCausesTest, AFailureAReturnAndAPreferredElection) {
  EXPECT_EQ(reported(), "") << "the first leader is no change";
  fail(kOne);
  EXPECT_EQ(reported(), "1>2 1,2>2: the ZooKeeper session of broker 1 ended");
  start(kOne);
  propose_isr({kTwo, kOne});
  EXPECT_EQ(reported(), "2>2 2>2,1: the leader, broker 2, requested it");
  handle(ElectionsRequested{ElectionType::preferred, {tp_}});
  EXPECT_EQ(reported(), "2>1 2,1>2,1: preferred leader election");
}

TEST_F(ChangeCausesTest, ARestart) {
  start(kTwo);
  EXPECT_EQ(reported(), "1>1 1,2>1: broker 2 restarted or got a new ZooKeeper session");
}

TEST_F(ChangeCausesTest, AControlledShutdown) {
  handle(ControlledShutdownRequested{kOne, BrokerEpoch(100)});
  EXPECT_EQ(reported(), "1>2 1,2>2: controlled shutdown of broker 1");
}

TEST_F(ChangeCausesTest, AControlledShutdownOfTheLastInSyncReplica) {
  fail(kTwo);
  handle(ControlledShutdownRequested{kOne, BrokerEpoch(100)});
  reported();
  fail(kOne);
  EXPECT_EQ(reported(), "1>-1 1>1: controlled shutdown of broker 1");
  start(kOne);
  reported();
  fail(kOne);
  EXPECT_EQ(reported(), "1>-1 1>1: the ZooKeeper session of broker 1 ended");
}

TEST_F(ChangeCausesTest, AFailedLogDirectory) {
  handle(
      LeaderAndIsrAnswered{kOne, BrokerEpoch(100), {{tp_, {ErrorCode::KAFKA_STORAGE_ERROR, {}}}}});
  EXPECT_EQ(reported(), "1>2 1,2>2: a log directory or a log of broker 1 failed");
}

TEST_F(ChangeCausesTest, AReassignment) {
  handle(ReassignmentsRequested{{{tp_, Replicas{kTwo}}}});
  EXPECT_EQ(reported(), "1>2 1,2>2: reassignment");
}

TEST_F(ChangeCausesTest, AnOutageThatEndsCleanly) {
  fail(kTwo);
  reported();
  fail(kOne);
  EXPECT_EQ(reported(), "1>-1 1>1: the ZooKeeper session of broker 1 ended");
  start(kOne);
  EXPECT_EQ(reported(), "-1>1 1>1: the replica on broker 1 is available again");
}

TEST_F(ChangeCausesTest, AnUncleanElection) {
  propose_isr({kOne});
  fail(kOne);
  reported();
  handle(ElectionsRequested{ElectionType::unclean, {tp_}});
  EXPECT_EQ(reported(), "-1>2 1>2 unclean: a client requested an election of type UNCLEAN");
}

TEST_F(ChangeCausesTest, ARejectedWriteIsNotReported) {
  states.at(tp_).partition_epoch = PartitionEpoch(7);
  fail(kOne);
  EXPECT_EQ(refused_writes, 1u);
  EXPECT_EQ(reported(), "1>2 1,2>2: the ZooKeeper session of broker 1 ended") << "only the retry";
}

}  // namespace
}  // namespace quokka::change_causes_test
