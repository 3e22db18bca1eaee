// Tests PurgeDetector through a follower whose leader reports no purges.
#include <gtest/gtest.h>

#include "broker/replica/testing/partition_for_test.h"
#include "protocol/records/conversion.h"

namespace quokka::testing {
namespace {

// The leader's high watermark is 10, and all its records are older than delete.retention.ms.
class PurgeDetectorTest : public ::testing::Test {
 protected:
  static LogConfig compacted() {
    LogConfig config;
    config.cleanup_compact = true;
    config.delete_retention_ms = 1000;
    return config;
  }
  static std::vector<uint8_t> records(int64_t from, int count = 1, Compression compression = {}) {
    return batch_of({.records = count,
                     .timestamp = 1,
                     .compression = compression,
                     .leader_epoch = LeaderEpoch(1),
                     .base_offset = Offset(from)});
  }
  PurgeDetectorTest() { broker_.become(kTwo, 1, {kTwo}); }

  PartitionFollower& follower() { return broker_.partition()->follower(); }
  bool detects(Bytes batches) {
    return follower().detect_missed_purge(source_, batches, Offset(10));
  }
  // Copies one record per response. Returns false if the follower has emptied its log instead.
  bool copies(const std::vector<int64_t>& offsets, Duration pause = {}) {
    for (const int64_t offset : offsets) {
      broker_.loop.advance(pause);
      if (detects(records(offset))) {
        EXPECT_TRUE(follower().copy_again_if_room(LeaderEpoch(1)));
        return false;
      }
      EXPECT_TRUE(
          follower().append_fetched(LeaderEpoch(1), records(offset), Offset(10), Offset(0)));
    }
    return true;
  }
  void leave_isr_at_offset_1() {
    ASSERT_TRUE(copies({0}));
    follower().on_in_sync();
  }

  static constexpr Duration kSlow = Duration::seconds(2);
  ReplicasOnMemory broker_{compacted()};
  PartitionFollower::PurgeSource source_{kTwo};
};

TEST_F(PurgeDetectorTest, AQuickCopyIsAcceptedAndReportsItsGapsWhenItLeads) {
  EXPECT_TRUE(copies({1, 4, 9}));
  broker_.run();  // Queued tasks must not outlive the broker.
  broker_.restart(false);
  broker_.become(kOne, 2, {kOne});
  EXPECT_TRUE(broker_.fetch_as(kThree, 5)->diverging);
}

TEST_F(PurgeDetectorTest, ASlowCopyIsRepeatedUntilTheLeaderHasRemovedNothingMeanwhile) {
  EXPECT_FALSE(copies({1, 4, 9}, kSlow));
  EXPECT_FALSE(copies({4, 9}, kSlow));
  EXPECT_TRUE(copies({4, 9}, kSlow));
}

TEST_F(PurgeDetectorTest, AResponseThatWasNotAppendedCountsOnce) {
  EXPECT_FALSE(copies({1, 4, 9}, kSlow));
  for (const int64_t offset : {1, 4, 9}) {
    EXPECT_FALSE(detects(records(offset)));
    EXPECT_TRUE(copies({offset}, kSlow));
  }
}

TEST_F(PurgeDetectorTest, ARejectedCopyDoesNotConfirmItself) {
  ASSERT_TRUE(copies({1, 4}, kSlow));
  EXPECT_TRUE(detects(records(9)));
  EXPECT_TRUE(detects(records(9)));
}

TEST_F(PurgeDetectorTest, ACopyIsRejectedBeforeTheLeaderWouldWaitForIt) {
  ASSERT_TRUE(copies({1, 4}, kSlow));
  EXPECT_TRUE(follower().detect_missed_purge(source_, records(9), Offset(12)));
}

TEST_F(PurgeDetectorTest, AGapUnderAnotherLeaderEndsTheCopy) {
  ASSERT_TRUE(copies({1}));
  source_.leader = kThree;
  EXPECT_TRUE(copies({2}));
  EXPECT_FALSE(copies({4}));
}

TEST_F(PurgeDetectorTest, ARestartDoesNotEndTheDoubtsEvenUnderALeaderThatReportsPurges) {
  ASSERT_TRUE(copies({1, 8}, kSlow));
  broker_.run();  // Queued tasks must not outlive the broker.
  broker_.restart(false);
  broker_.become(kThree, 1, {kThree});
  source_ = {kThree, true};
  EXPECT_FALSE(copies({9}));
  EXPECT_TRUE(copies({1, 8, 9}, kSlow));
}

TEST_F(PurgeDetectorTest, WithoutRoomTheFollowerKeepsItsLogAndStaysBehind) {
  leave_isr_at_offset_1();
  broker_.disk.set_free_bytes("/data", 0);
  EXPECT_TRUE(detects(records(9)));
  EXPECT_FALSE(follower().copy_again_if_room(LeaderEpoch(1)));
  EXPECT_EQ(broker_.log_end(), Offset(1));
}

TEST_F(PurgeDetectorTest, GapsAreFoundInTheOldMessageFormats) {
  leave_isr_at_offset_1();
  for (const int magic : {0, 1})
    for (const CompressionCodec codec : {CompressionCodec::NONE, CompressionCodec::GZIP})
      for (const int64_t from : {1, 2}) {
        DecompressionScratch scratch;
        std::vector<uint8_t> messages;
        ASSERT_TRUE(convert_down(records(from, 3, {codec}), static_cast<int8_t>(magic), Offset(0),
                                 {}, scratch, messages));
        EXPECT_EQ(detects(messages), from == 2) << magic << " " << name(codec);
      }
}

}  // namespace
}  // namespace quokka::testing
