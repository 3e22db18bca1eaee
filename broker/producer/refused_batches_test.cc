#include "broker/producer/refused_batches.h"

#include <gtest/gtest.h>

namespace quokka::refused_batches_test {
namespace {

constexpr MonoTime kNow{1'000'000};

ProducerBatch batch(int32_t sequence, int16_t epoch = 0, int64_t id = 7) {
  ProducerBatch batch;
  batch.producer_id = ProducerId(id);
  batch.producer_epoch = ProducerEpoch(epoch);
  batch.base_sequence = batch.last_sequence = sequence;
  return batch;
}

ProducerEntry written_up_to(int32_t sequence, int16_t epoch = 0) {
  ProducerEntry written;
  written.producer_epoch = ProducerEpoch(epoch);
  written.last_sequence = sequence;
  return written;
}

TEST(RefusedBatches, WhatComesBehindARefusedBatchIsRefusedUntilThatComesAgain) {
  RefusedBatches refused;
  refused.refuse(batch(36), ErrorCode::NOT_ENOUGH_REPLICAS, kNow);
  EXPECT_EQ(refused.check(batch(37), std::nullopt, kNow), ErrorCode::NOT_ENOUGH_REPLICAS);
  EXPECT_EQ(refused.check(batch(327), std::nullopt, kNow), ErrorCode::NOT_ENOUGH_REPLICAS);
  EXPECT_EQ(refused.check(batch(35), written_up_to(35), kNow), ErrorCode::NONE) << "one before it, sent once more";
  EXPECT_EQ(refused.check(batch(37, 0, 8), std::nullopt, kNow), ErrorCode::NONE) << "another producer";
  EXPECT_EQ(refused.check(batch(36), std::nullopt, kNow), ErrorCode::NONE);
  EXPECT_EQ(refused.check(batch(37), std::nullopt, kNow), ErrorCode::NOT_ENOUGH_REPLICAS) << "The retry has not reached the log.";
  EXPECT_EQ(refused.check(batch(37), written_up_to(36), kNow), ErrorCode::NONE);
  EXPECT_TRUE(refused.empty());
}

TEST(RefusedBatches, TheFirstOfSeveralCounts) {
  RefusedBatches refused;
  refused.refuse(batch(36), ErrorCode::NOT_LEADER_OR_FOLLOWER, kNow);
  refused.refuse(batch(37), ErrorCode::NOT_ENOUGH_REPLICAS, kNow);
  EXPECT_EQ(refused.check(batch(37), std::nullopt, kNow), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  refused.refuse(batch(30), ErrorCode::NOT_ENOUGH_REPLICAS, kNow);
  EXPECT_EQ(refused.check(batch(36), std::nullopt, kNow), ErrorCode::NOT_ENOUGH_REPLICAS);
}

TEST(RefusedBatches, SequencesWrap) {
  RefusedBatches refused;
  refused.refuse(batch(INT32_MAX - 1), ErrorCode::NOT_ENOUGH_REPLICAS, kNow);
  EXPECT_EQ(refused.check(batch(INT32_MAX), std::nullopt, kNow), ErrorCode::NOT_ENOUGH_REPLICAS);
  EXPECT_EQ(refused.check(batch(0), std::nullopt, kNow), ErrorCode::NOT_ENOUGH_REPLICAS);
  EXPECT_EQ(refused.check(batch(INT32_MAX - 2), written_up_to(INT32_MAX - 2), kNow), ErrorCode::NONE);
}

TEST(RefusedBatches, ANewEpochBeginsAnew) {
  RefusedBatches refused;
  refused.refuse(batch(36), ErrorCode::NOT_ENOUGH_REPLICAS, kNow);
  EXPECT_EQ(refused.check(batch(0, 1), std::nullopt, kNow), ErrorCode::NONE);
  EXPECT_EQ(refused.check(batch(1, 1), written_up_to(0, 1), kNow), ErrorCode::NONE);
  EXPECT_TRUE(refused.empty());
  refused.refuse(batch(5, 1), ErrorCode::NOT_ENOUGH_REPLICAS, kNow);
  EXPECT_EQ(refused.check(batch(37, 0), std::nullopt, kNow), ErrorCode::NONE) << "of the epoch before: the producer's state will refuse it";
  refused.refuse(batch(36, 0), ErrorCode::NOT_ENOUGH_REPLICAS, kNow);
  EXPECT_EQ(refused.check(batch(6, 1), std::nullopt, kNow), ErrorCode::NOT_ENOUGH_REPLICAS);
  const MonoTime later = kNow + Duration::seconds(31);
  refused.refuse(batch(37, 0), ErrorCode::NOT_ENOUGH_REPLICAS, later);
  EXPECT_NE(refused.check(batch(6, 1), std::nullopt, later), ErrorCode::NONE) << "The entry keeps the newer epoch.";
}

TEST(RefusedBatches, AProducerThatDoesNotSendItAgainHearsWhatIsWrong) {
  RefusedBatches refused;
  refused.refuse(batch(36), ErrorCode::NOT_ENOUGH_REPLICAS, kNow);
  ProducerEntry written;
  written.producer_epoch = ProducerEpoch(0);
  written.last_sequence = 35;
  EXPECT_EQ(refused.check(batch(37), written, kNow + RefusedBatches::kRemembered), ErrorCode::NOT_ENOUGH_REPLICAS);
  const MonoTime later = kNow + RefusedBatches::kRemembered + Duration::millis(1);
  EXPECT_EQ(refused.check(batch(37), written, later), ErrorCode::NOT_LEADER_OR_FOLLOWER) << "It may have been in flight all the time.";
  EXPECT_EQ(refused.check(batch(37), written, later), ErrorCode::NONE);
  EXPECT_EQ(refused.check(batch(38), std::nullopt, kNow + Duration::seconds(40)), ErrorCode::NOT_LEADER_OR_FOLLOWER) << "Its state has expired.";
}

// Batch 11 waits for the disk so long that the rejection of batch 12 replaces that of batch 10.
TEST(RefusedBatches, AQueuedBatchBetweenTwoRejectedOnesIsNoRetry) {
  for (const auto& written : {std::optional<ProducerEntry>(), std::optional(written_up_to(9))}) {
    RefusedBatches refused;
    const MonoTime later = kNow + Duration::seconds(31);
    refused.refuse(batch(10), ErrorCode::KAFKA_STORAGE_ERROR, kNow);
    refused.refuse(batch(12), ErrorCode::KAFKA_STORAGE_ERROR, later);
    EXPECT_EQ(refused.check(batch(11), written, later), ErrorCode::NOT_LEADER_OR_FOLLOWER);
    if (!written) {
      EXPECT_EQ(refused.check(batch(10), written, later), ErrorCode::NOT_LEADER_OR_FOLLOWER);
    }
    EXPECT_EQ(refused.check(batch(10), written, later), ErrorCode::NONE);
    for (const int32_t next : {11, 12}) EXPECT_EQ(refused.check(batch(next), written_up_to(next - 1), later), ErrorCode::NONE);
    EXPECT_TRUE(refused.empty());
  }
}

TEST(RefusedBatches, ADelayedBatchOfAnUnknownProducerIsAcceptedOnlyAsARetry) {
  for (const Duration delay : {Duration::seconds(31), Duration::seconds(600)}) {
    RefusedBatches refused;
    refused.refuse(batch(0), ErrorCode::KAFKA_STORAGE_ERROR, kNow);
    EXPECT_EQ(refused.check(batch(2), std::nullopt, kNow + delay), ErrorCode::NOT_LEADER_OR_FOLLOWER);
    EXPECT_EQ(refused.check(batch(4), std::nullopt, kNow + delay), ErrorCode::NOT_LEADER_OR_FOLLOWER);
    EXPECT_EQ(refused.check(batch(2), std::nullopt, kNow + delay), ErrorCode::NONE) << "The producer has given up batch 0.";
    EXPECT_EQ(refused.check(batch(3), written_up_to(2), kNow + delay), ErrorCode::NONE);
    EXPECT_TRUE(refused.empty());
  }
}

// The five batches in flight take longer than kRemembered, so the last one replaces the entry in every round.
TEST(RefusedBatches, AThrottledProducerIsNotRejectedForever) {
  for (const auto& written : {std::optional<ProducerEntry>(), std::optional(written_up_to(5))}) {
    for (const int32_t first_rejected : {9, 10}) {
      RefusedBatches refused;
      MonoTime now = kNow;
      refused.refuse(batch(first_rejected), ErrorCode::NOT_ENOUGH_REPLICAS, now);
      int rounds = 0;
      for (; rounds < 10 && (rounds == 0 || refused.check(batch(10), written, now) != ErrorCode::NONE); ++rounds) {
        for (int32_t sequence = 11; sequence <= 15; ++sequence) {
          now = now + Duration::seconds(8);
          if (sequence < 15) (void)refused.check(batch(sequence), written, now);
        }
      }
      EXPECT_EQ(rounds, first_rejected == 10 ? 1 : 2);
    }
  }
}

ProducerBatch batch_on(MonoTime connected_at, int32_t sequence) {
  ProducerBatch sent = batch(sequence);
  sent.connected_at = connected_at;
  return sent;
}

// The client has sent batches 0 to 2 on a connection that it abandoned, and again on its current one.
TEST(RefusedBatches, ACopyOnAnotherConnectionIsNoRetry) {
  constexpr MonoTime kAbandoned{1}, kCurrent{2};
  for (const int32_t last_late : {1, 2}) {
    RefusedBatches refused;
    MonoTime now = kNow;
    for (const MonoTime connection : {kAbandoned, kCurrent}) refused.refuse(batch_on(connection, 0), ErrorCode::KAFKA_STORAGE_ERROR, now);
    for (int32_t sequence = 1; sequence <= last_late; ++sequence) {
      now = now + Duration::seconds(31);
      EXPECT_NE(refused.check(batch_on(kAbandoned, sequence), std::nullopt, now), ErrorCode::NONE);
    }
    for (const int32_t sequence : {1, 2}) EXPECT_NE(refused.check(batch_on(kCurrent, sequence), std::nullopt, now), ErrorCode::NONE) << sequence;
    EXPECT_EQ(refused.check(batch_on(kCurrent, 0), std::nullopt, now), ErrorCode::NONE);
  }
}

TEST(RefusedBatches, AClientMayReconnectForItsRetry) {
  RefusedBatches refused;
  refused.refuse(batch_on(MonoTime{1}, 5), ErrorCode::NOT_ENOUGH_REPLICAS, kNow);
  const MonoTime later = kNow + Duration::millis(1);
  EXPECT_EQ(refused.check(batch_on(later, 5), std::nullopt, later), ErrorCode::NONE);
}

// Refused by a broker that did not lead, taken by the one that did; then the first leads.
TEST(RefusedBatches, WhatTheLogHasIsNotWaitedFor) {
  RefusedBatches refused;
  refused.refuse(batch(42), ErrorCode::NOT_LEADER_OR_FOLLOWER, kNow);
  ProducerEntry written;
  written.producer_epoch = ProducerEpoch(0);
  written.last_sequence = 41;
  EXPECT_EQ(refused.check(batch(43), written, kNow), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  written.last_sequence = 42;
  EXPECT_EQ(refused.check(batch(43), written, kNow), ErrorCode::NONE);
  EXPECT_TRUE(refused.empty());
  refused.refuse(batch(43), ErrorCode::NOT_LEADER_OR_FOLLOWER, kNow);
  written.producer_epoch = ProducerEpoch(1);
  EXPECT_EQ(refused.check(batch(44), written, kNow), ErrorCode::NONE) << "its producer's state will say that it is fenced";
}

// The former leader has written 78 but not 79. Both are sent to its successor before that leads, and 80 just afterwards.
TEST(RefusedBatches, ALaterRefusedBatchIsAwaitedWhenTheLogHasOnlyTheFirst) {
  RefusedBatches refused;
  refused.refuse(batch(78), ErrorCode::NOT_LEADER_OR_FOLLOWER, kNow);
  refused.refuse(batch(79), ErrorCode::NOT_LEADER_OR_FOLLOWER, kNow);
  ProducerEntry written;
  written.producer_epoch = ProducerEpoch(0);
  written.last_sequence = 78;
  EXPECT_EQ(refused.check(batch(80), written, kNow), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  EXPECT_EQ(refused.check(batch(79), written, kNow), ErrorCode::NONE);
  EXPECT_TRUE(refused.empty());
}

// A backlog comes and goes. Each retry waits in the queue while the batch behind it is rejected. This lasts longer than kRemembered.
TEST(RefusedBatches, ABatchRejectedBehindAQueuedRetryIsAwaitedToo) {
  RefusedBatches refused;
  MonoTime now = kNow;
  refused.refuse(batch(10), ErrorCode::KAFKA_STORAGE_ERROR, now);
  for (int32_t retry = 10; retry < 15; ++retry) {
    now = now + Duration::seconds(14);
    refused.refuse(batch(retry + 1), ErrorCode::KAFKA_STORAGE_ERROR, now);
    EXPECT_EQ(refused.check(batch(retry), written_up_to(retry - 1), now), ErrorCode::NONE);
    EXPECT_EQ(refused.check(batch(retry + 2), written_up_to(retry), now + Duration::seconds(5)), ErrorCode::KAFKA_STORAGE_ERROR) << retry;
  }
  EXPECT_EQ(refused.check(batch(15), written_up_to(14), now + Duration::seconds(6)), ErrorCode::NONE);
  EXPECT_TRUE(refused.empty());
}

TEST(RefusedBatches, ARejectedRetryOfTheMissingBatchRenewsTheWait) {
  for (const int32_t written_before : {9, 10}) {
    RefusedBatches refused;
    for (const int32_t sequence : {10, 11}) refused.refuse(batch(sequence), ErrorCode::KAFKA_STORAGE_ERROR, kNow);
    EXPECT_EQ(refused.check(batch(10), written_up_to(written_before), kNow), ErrorCode::NONE);
    refused.refuse(batch(11), ErrorCode::KAFKA_STORAGE_ERROR, kNow + Duration::seconds(29));
    EXPECT_EQ(refused.check(batch(12), written_up_to(10), kNow + Duration::seconds(31)), ErrorCode::KAFKA_STORAGE_ERROR);
  }
}

TEST(RefusedBatches, BeyondTheLimitNoUnknownProducerSkipsItsFirstBatch) {
  constexpr auto kLast = static_cast<int64_t>(RefusedBatches::kProducersMax);
  RefusedBatches refused;
  for (int64_t id = 0; id <= kLast; ++id) refused.refuse(batch(0, 0, id), ErrorCode::NOT_ENOUGH_REPLICAS, kNow);
  for (int64_t id = 0; id <= kLast; ++id) ASSERT_NE(refused.check(batch(2, 0, id), std::nullopt, kNow), ErrorCode::NONE) << id;
  EXPECT_EQ(refused.check(batch(0, 0, kLast), std::nullopt, kNow), ErrorCode::NONE);
  EXPECT_EQ(refused.check(batch(2, 0, kLast), ProducerEntry(), kNow), ErrorCode::NONE) << "The log checks the sequence of a known producer.";

  const MonoTime later = kNow + Duration::seconds(31);
  EXPECT_EQ(refused.check(batch(2, 0, 0), std::nullopt, later), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  EXPECT_EQ(refused.check(batch(2, 0, 0), std::nullopt, later), ErrorCode::NONE) << "This is its retry.";
  EXPECT_EQ(refused.check(batch(2, 0, kLast), std::nullopt, later + RefusedBatches::kKept + Duration::millis(1)), ErrorCode::NONE);
  EXPECT_TRUE(refused.empty());
}

}  // namespace
}  // namespace quokka::refused_batches_test
