#include "broker/replica/append_admission.h"

#include <gtest/gtest.h>

#include "broker/replica/mirrored_topics.h"

namespace quokka {
namespace {

class AppendAdmissionTest : public ::testing::Test {
 protected:
  static ProducerBatch batch(int32_t sequence) {
    return {ProducerId(7), ProducerEpoch(0), sequence, sequence, Offset(), Offset()};
  }
  // Both stages must return `code`.
  void expect(ErrorCode code, bool for_all = false, const AppendAdmission::Batch& sent = {}) {
    EXPECT_EQ(admission_.admit_to_queue(facts_, for_all, false, sent, {}).status.code(), code);
    EXPECT_EQ(admission_.admit_to_log(facts_, for_all, true, sent, {}).status.code(), code);
  }

  const TopicPartition name_{"orders", PartitionIndex(0)};
  const BrokerId self_{1}, follower_{2};
  // Two of three replicas are in sync, and min.insync.replicas is 3.
  Leader leader_{
      {self_, {.isr = {self_, follower_}}, {self_, follower_, BrokerId(3)}, Offset(0), Offset(0)},
      {Duration::seconds(30), 3},
      {}};
  Status writable_;
  ProducerStates producers_{ProducerStates::Limits()};
  AppendAdmission::Facts facts_{&leader_, true, false, false, 3, writable_, producers_};
  AppendAdmission admission_{name_};
};

TEST_F(AppendAdmissionTest, OnlyAConfirmedLeaderAdmitsAnything) {
  for (const bool leads : {true, false}) {
    facts_.leader = leads ? &leader_ : nullptr;
    facts_.is_confirmed = !leads;
    expect(ErrorCode::NOT_LEADER_OR_FOLLOWER);
    EXPECT_FALSE(admission_.admit_mirrored(facts_, true));
    EXPECT_FALSE(admission_.admit_deletion(facts_));
  }
}

TEST_F(AppendAdmissionTest, OnlyAcksAllNeedsTheMinimumIsr) {
  expect(ErrorCode::NONE, false);
  expect(ErrorCode::NOT_ENOUGH_REPLICAS, true);
}

TEST_F(AppendAdmissionTest, OnlyALinkWritesToAMirror) {
  writable_ = Error{kTopicIsMirror, ""};
  expect(kTopicIsMirror);
  EXPECT_EQ(admission_.admit_deletion(facts_).code(), kTopicIsMirror);
  EXPECT_TRUE(admission_.admit_mirrored(facts_, false));
  facts_.is_confirmed = false;
  expect(ErrorCode::NOT_LEADER_OR_FOLLOWER);
}

TEST_F(AppendAdmissionTest, AFullDiskKeepsItsReserveForCoordinatorsAndControlBatches) {
  facts_.is_disk_full = true;
  EXPECT_TRUE(admission_.admit_to_log(facts_, false, true, {}, {}).lacks_space);
  EXPECT_TRUE(admission_.admit_to_log(facts_, false, false, {}, {}).status);
  EXPECT_FALSE(admission_.admit_mirrored(facts_, false));
  EXPECT_TRUE(admission_.admit_mirrored(facts_, true));
  EXPECT_TRUE(admission_.admit_deletion(facts_));
}

TEST_F(AppendAdmissionTest, NoBatchOvertakesOneThatABacklogRejected) {
  EXPECT_EQ(admission_.admit_to_queue(facts_, false, true, batch(0), {}).status.code(),
            ErrorCode::KAFKA_STORAGE_ERROR);
  EXPECT_TRUE(admission_.admit_to_queue(facts_, false, false, batch(0), {}).status)
      << "A late copy passes the first stage, and is then overtaken.";
  EXPECT_EQ(admission_.admit_to_log(facts_, false, true, batch(1), {}).status.code(),
            ErrorCode::KAFKA_STORAGE_ERROR);
  expect(ErrorCode::NONE, false, batch(0));
  producers_.apply(batch(0));
  EXPECT_TRUE(admission_.admit_to_queue(facts_, false, false, batch(2), {}).status)
      << "Batch 1 may still be in the queue.";
  expect(ErrorCode::NONE, false, batch(1));
}

TEST(MirroredTopicsTest, TheNextCheckSeesEveryChange) {
  MirroredTopics mirrors;
  MirroredTopics::Cache cache;
  EXPECT_TRUE(mirrors.check_writable("orders", TopicId(), cache));
  mirrors.set({{TopicId(), "east"}});
  EXPECT_EQ(mirrors.check_writable("orders", TopicId(), cache).code(), kTopicIsMirror);
  EXPECT_EQ(mirrors.check_writable("orders", TopicId(), cache).code(), kTopicIsMirror);
  mirrors.set({});
  EXPECT_TRUE(mirrors.check_writable("orders", TopicId(), cache));
}

}  // namespace
}  // namespace quokka
