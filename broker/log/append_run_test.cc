// Tests that a leader appends several batches with one write.
#include <gtest/gtest.h>

#include "broker/log/testing/test_log.h"

namespace quokka::log_test {
namespace {

using testing::batch_of;
using testing::BatchSpec;
using testing::kNow;
using testing::LogOnMemory;
using testing::to_append;

class AppendRunTest : public ::testing::Test {
 protected:
  explicit AppendRunTest(LogConfig config = {}) : on_(std::move(config)) {
    on_.disk.forget_operations();
  }

  static BatchSpec idempotent(int64_t producer, int32_t sequence) {
    return {.producer_id = ProducerId(producer),
            .producer_epoch = ProducerEpoch(0),
            .base_sequence = sequence};
  }
  Result<AppendResult> add(const BatchSpec& spec) {
    batches_.push_back(to_append(batch_of(spec)));
    return on_.log->add_as_leader(batches_.back(), LeaderEpoch(0), AppendOrigin::CLIENT, kNow, {},
                                  run_);
  }
  Status write() { return on_.log->write(run_, kNow); }
  size_t writes() const {
    const auto done = on_.disk.operations();
    return static_cast<size_t>(std::count_if(
        done.begin(), done.end(), [](const auto& operation) { return operation.name == "write"; }));
  }

  LogOnMemory on_;
  AppendRun run_;
  std::deque<BatchToAppend> batches_;
};

TEST_F(AppendRunTest, BatchesAreWrittenWithOneCallInTheirOrder) {
  for (int32_t i = 0; i < 4; ++i) {
    const auto added = add(idempotent(1, i));
    ASSERT_TRUE(added.ok());
    EXPECT_EQ(added->base_offset, Offset(i));
    EXPECT_EQ(added->log_end, Offset(i + 1));
  }
  ASSERT_TRUE(add({.records = 3}).ok());
  EXPECT_EQ(on_.log->log_end(), Offset(0)) << "nobody may read what is not written";
  EXPECT_EQ(writes(), 0u);
  ASSERT_TRUE(write().ok());
  EXPECT_EQ(writes(), 1u);
  EXPECT_EQ(on_.log->log_end(), Offset(7));
  EXPECT_EQ(on_.all().size(), 5u);
  EXPECT_EQ(on_.log->producers().find(ProducerId(1))->last_sequence, 3);
}

TEST_F(AppendRunTest, SequencesOfBatchesInOneRunAreChecked) {
  ASSERT_TRUE(add(idempotent(1, 0)).ok());
  EXPECT_TRUE(add(idempotent(1, 0))->duplicate);
  EXPECT_EQ(add(idempotent(1, 2)).code(), ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER);
  ASSERT_TRUE(add(idempotent(2, 0)).ok());
  ASSERT_TRUE(add(idempotent(1, 1)).ok());
  ASSERT_TRUE(write().ok());
  EXPECT_EQ(on_.log->log_end(), Offset(3));
}

TEST_F(AppendRunTest, AFailedWriteLeavesNoBatchOfTheRunInTheLog) {
  for (int32_t i = 0; i < 3; ++i) ASSERT_TRUE(add(idempotent(1, i)).ok());
  on_.disk.set_fault(
      [](const MemoryDisk::Operation& operation) { return operation.name == "write"; });
  EXPECT_EQ(write().code(), ErrorCode::KAFKA_STORAGE_ERROR);
  EXPECT_EQ(write().code(), ErrorCode::KAFKA_STORAGE_ERROR)
      << "who asks again must not take it for written";
  EXPECT_TRUE(on_.log->files().fenced());
  EXPECT_EQ(on_.log->log_end(), Offset(0));
  EXPECT_TRUE(on_.log->producers().empty());
}

TEST_F(AppendRunTest, AFailureBeforeTheLastBatchIsReportedAtTheEnd) {
  ASSERT_TRUE(add(idempotent(1, 0)).ok());
  on_.disk.set_fault(
      [](const MemoryDisk::Operation& operation) { return operation.name == "write"; });
  EXPECT_EQ(add(idempotent(2, 0)).code(), ErrorCode::KAFKA_STORAGE_ERROR);
  on_.disk.set_fault(nullptr);
  EXPECT_EQ(write().code(), ErrorCode::KAFKA_STORAGE_ERROR);
}

TEST_F(AppendRunTest, TransactionalBatchesAreCheckedOneByOne) {
  BatchSpec spec = idempotent(1, 0);
  spec.transactional = true;
  // The log rejects a transactional batch that has not been verified with the coordinator.
  EXPECT_EQ(add(spec).code(), ErrorCode::INVALID_TXN_STATE);
  ASSERT_TRUE(add(idempotent(1, 0)).ok());
  spec.base_sequence = 1;
  EXPECT_EQ(add(spec).code(), ErrorCode::INVALID_TXN_STATE);
}

class SmallSegments : public AppendRunTest {
 protected:
  static LogConfig small() {
    LogConfig config;
    config.segment_bytes = 300;
    config.segment_ms = 1000;
    return config;
  }
  SmallSegments() : AppendRunTest(small()) {}
};

TEST_F(SmallSegments, BatchesThatDoNotFitGoIntoTheNextSegment) {
  bool has_rolled = false;
  for (int32_t i = 0; i < 12; ++i) {
    const auto added = add(idempotent(1, i));
    ASSERT_TRUE(added.ok());
    has_rolled = has_rolled || added->rolled;
  }
  ASSERT_TRUE(write().ok());
  EXPECT_TRUE(has_rolled);
  for (const SegmentPtr& segment : *on_.log->local().segments())
    if (segment->sealed()) {
      EXPECT_LE(segment->seal()->bytes, 300);
    }
  EXPECT_EQ(on_.all().size(), 12u);
  on_.open();
  EXPECT_EQ(on_.log->log_end(), Offset(12));
}

TEST_F(SmallSegments, SegmentMsAlsoCountsWithinARun) {
  ASSERT_TRUE(add({.timestamp = 5000}).ok());
  EXPECT_FALSE(add({.timestamp = 6000})->rolled) << "exactly segment.ms";
  EXPECT_TRUE(add({.timestamp = 6001})->rolled);
}

}  // namespace
}  // namespace quokka::log_test
