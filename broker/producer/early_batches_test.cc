#include "broker/producer/early_batches.h"

#include <gtest/gtest.h>

#include "broker/producer/refused_batches.h"

namespace quokka::early_batches_test {
namespace {

class EarlyBatchesTest : public ::testing::Test {
 protected:
  bool reject(int32_t sequence, int32_t partition = 0, int16_t epoch = 0) {
    ProducerBatch batch;
    batch.producer_id = ProducerId(7);
    batch.producer_epoch = ProducerEpoch(epoch);
    batch.base_sequence = batch.last_sequence = sequence;
    return early_.remember("orders", PartitionIndex(partition), batch, now_);
  }
  // Returns the sequence of the remembered batch, or -1.
  int32_t take(std::string_view topic = "orders", int32_t partition = 0, int64_t producer = 7) {
    const auto batch = early_.take(topic, PartitionIndex(partition), ProducerId(producer), now_);
    return batch ? batch->base_sequence : -1;
  }

  EarlyBatches early_;
  MonoTime now_{1'000'000};
};

TEST_F(EarlyBatchesTest, ReturnsTheLowestSequenceOfOneProducerAndPartitionOnce) {
  for (const int32_t sequence : {4, 3, 5}) reject(sequence);
  EXPECT_EQ(take("payments"), -1);
  EXPECT_EQ(take("orders", 1), -1);
  EXPECT_EQ(take("orders", 0, 8), -1);
  EXPECT_EQ(take(), 3);
  EXPECT_EQ(take(), -1);
}

TEST_F(EarlyBatchesTest, KeepsTheNewestEpoch) {
  reject(3, 0, 0);
  reject(5, 0, 1);
  reject(4, 0, 0);
  EXPECT_EQ(take(), 5);
}

TEST_F(EarlyBatchesTest, ForgetsOldRejections) {
  reject(3, 0);
  reject(3, 1);
  now_ = now_ + RefusedBatches::kKept + Duration::millis(1);
  reject(9, 0);
  EXPECT_EQ(take("orders", 0), 9);
  EXPECT_EQ(take("orders", 1), -1);
}

TEST_F(EarlyBatchesTest, AFullTableKeepsItsEntriesUntilTheyExpire) {
  constexpr auto kLimit = static_cast<int32_t>(EarlyBatches::kEntriesMax);
  for (int32_t partition = 0; partition < kLimit; ++partition) ASSERT_TRUE(reject(3, partition));
  EXPECT_FALSE(reject(3, kLimit));
  EXPECT_TRUE(reject(4, 0));
  EXPECT_EQ(take("orders", kLimit), -1);
  EXPECT_EQ(take("orders", 0), 3);
  reject(3, 0);
  now_ = now_ + RefusedBatches::kKept + Duration::millis(1);
  reject(3, kLimit);
  EXPECT_EQ(take("orders", kLimit), 3);
}

}  // namespace
}  // namespace quokka::early_batches_test
