#include "coord/controller/removed_replicas.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "coord/controller/testing/core_harness.h"

namespace quokka::removed_replicas_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

const TopicPartition kPartition{"t", PartitionIndex(0)};
const TopicId kOldId{1, 1}, kNewId{2, 2};
const BrokerId kLeader(1), kOther(2), kLost(3);

// The topic has its replicas on brokers 1 and 3, and broker 3 has failed. The brokers ignore the
// topic id in StopReplica, as Kafka does.
class RemovedReplicasTest : public ::testing::Test, public CoreHarness {
 protected:
  RemovedReplicasTest() {
    for (const BrokerId id : {kLeader, kOther, kLost}) registered[id] = BrokerEpoch(++zxid_);
    fail_over();
    create(kOldId, {kLeader, kLost});
    fail(kLost);
  }

  void fail_over() {
    sent.clear();
    elect(ControllerEpoch(static_cast<int32_t>(++zxid_)));
  }
  void fail(BrokerId id) {
    registered.erase(id);
    handle(BrokersChanged{live_brokers()});
  }
  void start(BrokerId id) {
    sent.clear();
    registered[id] = BrokerEpoch(++zxid_);
    handle(BrokersChanged{live_brokers()});
  }
  void create(TopicId id, const Replicas& replicas) {
    topics["t"] = {"t", id, {{kPartition.partition, {replicas, {}, {}}}}, ++zxid_};
    read_topics();
  }
  void respond(BrokerId id, ErrorCode error = ErrorCode::NONE) {
    handle(StopReplicaAnswered{id, registered.at(id), {{kPartition, error}}});
  }
  void delete_topic() {
    handle(deletion_of(deletions = {"t"}));
    respond(kLeader);
  }
  void retire() { handle(RetiredBrokersChanged{retired = {kLost}}); }
  void delete_without_lost_broker() {
    retire();
    delete_topic();
  }
  void move_to(const Replicas& replicas) {
    handle(ReassignmentZnodeChanged{reassignments = {{kPartition, replicas}}});
  }

  // The requests about the partition that the lost broker has got since it started.
  std::vector<std::string> requests() const {
    std::vector<std::string> found;
    for (const Send& send : sent) {
      if (const auto* role = std::get_if<LeaderAndIsrSend>(&send); role && role->to == kLost)
        found.emplace_back("role");
      if (const auto* stop = std::get_if<StopReplicaSend>(&send); stop && stop->to == kLost)
        for (const StopReplicaSend::Partition& each : stop->partitions)
          found.emplace_back(each.remove && each.topic_id == kOldId ? "delete old log" : "stop");
    }
    return found;
  }

  int64_t zxid_ = 100;
};

TEST_F(RemovedReplicasTest, ADeletionWaitsForABrokerUntilItIsRetired) {
  delete_topic();
  EXPECT_THAT(core->deletion_waits_for("t"), ElementsAre(kLost));
  lines.clear();
  retire();
  EXPECT_THAT(lines, ElementsAre("record 1 removed replicas of t on 3", "remove znodes of t"));
  fail_over();
  start(kLost);
  EXPECT_THAT(requests(), ElementsAre("delete old log"));
  EXPECT_FALSE(removals.empty());
  respond(kLost);
  EXPECT_THAT(removals, IsEmpty());
}

TEST_F(RemovedReplicasTest, ANewTopicGetsTheReplicaOnlyAfterTheOldLogIsDeleted) {
  delete_without_lost_broker();
  create(kNewId, {kLost});
  start(kLost);
  EXPECT_THAT(requests(), ElementsAre("delete old log"));
  fail_over();
  EXPECT_THAT(requests(), ElementsAre("delete old log"));
  EXPECT_FALSE(states.contains(kPartition));
  respond(kLost);
  EXPECT_THAT(requests(), ElementsAre("delete old log", "role"));
  EXPECT_EQ(states.at(kPartition).leader, kLost);
  EXPECT_THAT(removals, IsEmpty());
}

TEST_F(RemovedReplicasTest, AnUncleanElectionDoesNotChooseTheOldLog) {
  delete_without_lost_broker();
  unclean_topics = {"t"};
  create(kNewId, {kOther, kLost});
  fail(kOther);
  start(kLost);
  EXPECT_EQ(states.at(kPartition).leader, kNoLeader);
  respond(kLost);
  EXPECT_EQ(states.at(kPartition).leader, kLost);
}

TEST_F(RemovedReplicasTest, ASecondDeletionKeepsTheRecordOfTheFirst) {
  delete_without_lost_broker();
  create(kNewId, {kLeader, kLost});
  delete_topic();
  EXPECT_THAT(topics, IsEmpty());
  start(kLost);
  EXPECT_THAT(requests(), ElementsAre("delete old log"));
}

TEST_F(RemovedReplicasTest, AReassignmentsRemovalSurvivesFailover) {
  move_to({kLeader});
  EXPECT_EQ(removals.at(kLost).at(kPartition),
            (znodes::RemovedReplica{kOldId, states.at(kPartition).leader_epoch}));
  fail_over();
  start(kLost);
  EXPECT_THAT(requests(), ElementsAre("delete old log"));
}

TEST_F(RemovedReplicasTest, ARemovalIsRecordedAlthoughItsBrokerIsRegistered) {
  start(kLost);
  move_to({kLeader});
  EXPECT_TRUE(removals.contains(kLost));
}

TEST_F(RemovedReplicasTest, AReplicaThatWasAddedBackKeepsItsLog) {
  move_to({kLeader});
  move_to({kLeader, kLost});
  start(kLost);
  EXPECT_THAT(requests(), ElementsAre("role"));
  EXPECT_THAT(removals, IsEmpty());
}

TEST_F(RemovedReplicasTest, AWithdrawnDeletionKeepsTheLog) {
  removals[kLost][kPartition] = {kOldId, kEpochDuringDelete};
  fail_over();
  EXPECT_THAT(removals, IsEmpty());
}

// A Kafka controller ignores the record, and may give the broker a replica of a new topic.
TEST_F(RemovedReplicasTest, AnOutdatedRecordNeverDeletesTheLastCopyOfANewTopic) {
  delete_without_lost_broker();
  create(kNewId, {kOther, kLost});
  fail(kOther);
  fail_over();
  start(kLost);
  EXPECT_THAT(requests(), IsEmpty());
  start(kOther);
  EXPECT_THAT(requests(), ElementsAre("delete old log"));

  states.at(kPartition).isr = {kOther, kLost};
  fail_over();
  EXPECT_THAT(requests(), ElementsAre("role"));
  EXPECT_THAT(removals, IsEmpty());
}

TEST_F(RemovedReplicasTest, AFailedLogDirectoryIsAskedAgainAfterARestart) {
  delete_without_lost_broker();
  start(kLost);
  respond(kLost, ErrorCode::KAFKA_STORAGE_ERROR);
  fail(kLost);
  start(kLost);
  EXPECT_THAT(requests(), ElementsAre("delete old log"));
  respond(kLost, ErrorCode::KAFKA_STORAGE_ERROR);
  create(kNewId, {kLost});
  EXPECT_EQ(states.at(kPartition).leader, kLost) << "it can use another log directory";
}

}  // namespace
}  // namespace quokka::removed_replicas_test
