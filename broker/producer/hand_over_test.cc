#include "broker/producer/hand_over.h"

#include <gtest/gtest.h>

#include <numeric>
#include <vector>

namespace quokka::hand_over_test {
namespace {

class HandOverTest : public ::testing::Test {
 protected:
  void SetUp() override { hand_over_.begin(true); }

  void write_through(int32_t last_sequence) {
    written_.emplace();
    written_->producer_epoch = ProducerEpoch(0);
    written_->last_sequence = last_sequence;
  }
  bool waits(int32_t sequence, int16_t epoch = 0, int64_t producer = 7) {
    ProducerBatch batch;
    batch.producer_id = ProducerId(producer);
    batch.producer_epoch = ProducerEpoch(epoch);
    batch.base_sequence = batch.last_sequence = sequence;
    return hand_over_.awaits_earlier_batch(batch, written_, now_);
  }
  void advance(Duration time) { now_ = now_ + time; }

  HandOver hand_over_;
  std::optional<ProducerEntry> written_;
  MonoTime now_{1'000'000};
};

TEST_F(HandOverTest, OnlyABatchThatSkipsASequenceWaits) {
  write_through(10);
  EXPECT_FALSE(waits(11));
  EXPECT_FALSE(waits(8)) << "a retry";
  EXPECT_TRUE(waits(12));
  EXPECT_FALSE(waits(0, 1));
  EXPECT_TRUE(waits(1, 1));
  write_through(INT32_MAX);
  EXPECT_FALSE(waits(0));
  EXPECT_TRUE(waits(1));
  hand_over_ = {};
  EXPECT_FALSE(waits(2));
}

TEST_F(HandOverTest, AKnownProducerWaitsFromItsFirstRejection) {
  advance(Duration::seconds(3600));
  write_through(10);
  for (const int32_t sequence : {13, 14, 13, 14}) EXPECT_TRUE(waits(sequence)) << sequence;
  advance(HandOver::kWait);
  EXPECT_FALSE(waits(11));
  write_through(11);
  EXPECT_TRUE(waits(13)) << "the producer had an earlier batch, and may have another";
  advance(HandOver::kWait);
  EXPECT_TRUE(waits(14));
  EXPECT_FALSE(waits(13)) << "the producer has no earlier batch";
}

TEST_F(HandOverTest, AnUnknownProducerSucceedsWithOneRetry) {
  EXPECT_TRUE(waits(3));
  EXPECT_FALSE(waits(3));
  EXPECT_TRUE(waits(4)) << "its state has expired again";
  EXPECT_FALSE(waits(4));
}

TEST_F(HandOverTest, OnlyUnknownProducersWaitAfterAnUncleanElection) {
  hand_over_.begin(false);
  EXPECT_TRUE(waits(3));
  write_through(1);
  EXPECT_FALSE(waits(3, 0, 8));
}

TEST_F(HandOverTest, AnEarlierBatchOrANewEpochBecomesTheFirstRejectedOne) {
  EXPECT_TRUE(waits(5));
  EXPECT_TRUE(waits(4));
  EXPECT_TRUE(waits(5));
  EXPECT_TRUE(waits(4, 1));
  EXPECT_FALSE(waits(4, 1));
}

TEST_F(HandOverTest, AProducerThatDropsTheRejectedBatchDoesNotWaitForever) {
  EXPECT_TRUE(waits(5));
  advance(HandOver::kResendTimeout);
  EXPECT_TRUE(waits(6));
  EXPECT_TRUE(waits(6));
  advance(Duration::millis(1));
  EXPECT_TRUE(waits(6));
  EXPECT_FALSE(waits(6));
}

TEST_F(HandOverTest, OverdueProducersMakeRoom) {
  constexpr auto kLimit = static_cast<int64_t>(HandOver::kProducersMax);
  for (int64_t id = 0; id <= kLimit; ++id) ASSERT_TRUE(waits(5, 0, id)) << id;
  advance(HandOver::kResendTimeout + Duration::millis(1));
  EXPECT_TRUE(waits(5, 0, kLimit));
  EXPECT_FALSE(waits(5, 0, kLimit));
}

TEST_F(HandOverTest, ProducersBeyondTheLimitWaitAndAllGetThrough) {
  std::vector<int64_t> waiting(HandOver::kProducersMax * 3 / 2);
  std::iota(waiting.begin(), waiting.end(), 0);
  for (const int64_t id : waiting) ASSERT_TRUE(waits(5, 0, id)) << id;
  for (int attempt = 0; attempt < 3; ++attempt)
    std::erase_if(waiting, [&](int64_t id) { return !waits(5, 0, id); });
  EXPECT_EQ(waiting.size(), 0U);
}

}  // namespace
}  // namespace quokka::hand_over_test
