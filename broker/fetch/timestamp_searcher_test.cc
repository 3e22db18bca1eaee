#include "broker/fetch/timestamp_searcher.h"

#include <gtest/gtest.h>

#include "broker/disk/cold_read_pool.h"
#include "broker/replica/testing/partition_for_test.h"
#include "protocol/base/testing/log_capture.h"

namespace quokka::testing {
namespace {

// Broker 1 leads two partitions in one log directory, with one record each.
class TimestampSearcherTest : public ::testing::Test {
 protected:
  using Finished = std::vector<bool>;

  void SetUp() override {
    for (const int32_t index : {0, 1}) {
      ASSERT_EQ(on_.become(kOne, 0, {kOne}, true, index), ErrorCode::NONE);
      BatchToAppend batch(batch_of({.timestamp = 100}), 100);
      ASSERT_TRUE(append_one(*on_.partition(index), {std::move(batch), LeaderEpoch(0)}));
    }
  }

  // `finished` stays empty until the request completes.
  void search(Finished& finished) {
    std::vector<TimestampQuery> queries;
    for (const int32_t index : {0, 1}) queries.push_back({on_.partition(index), {}, true, 1});
    searcher_.search(loop_, std::move(queries), [&finished](const TimestampMatches& matches) {
      EXPECT_TRUE(finished.empty()) << "a request completes once";
      for (const auto& match : matches)
        finished.push_back(match && match->ok() && (*match)->record.has_value());
    });
  }

  LogCapture log_;
  ReplicasOnMemory on_;
  ManualLoop loop_;
  ManualPool read_threads_;
  ColdReadPool cold_reads_{read_threads_};
  TimestampSearcher searcher_{cold_reads_};
};

TEST_F(TimestampSearcherTest, AHungReadEndsItsRequestAndHoldsBackRetries) {
  Finished first, retry, later;
  bool has_hung = false;
  on_.disk.set_fault([&](const MemoryDisk::Operation& operation) {
    if (!operation.path.contains(kPartition.topic + "-1/")) return false;
    if (std::exchange(has_hung, true)) return false;
    loop_.advance(TimestampSearcher::kTimeout);
    EXPECT_EQ(first, (Finished{true, false}));
    search(retry);
    run_all(read_threads_, loop_);
    EXPECT_EQ(retry, (Finished{false, false}));
    return false;
  });
  search(first);
  run_all(read_threads_, loop_);
  EXPECT_TRUE(has_hung);
  search(later);
  run_all(read_threads_, loop_);
  EXPECT_EQ(later, (Finished{true, true}));
  on_.disk.set_fault(nullptr);
}

TEST_F(TimestampSearcherTest, ASearchThatIsStillQueuedAtTheTimeoutIsSkipped) {
  Finished finished;
  search(finished);
  loop_.advance(TimestampSearcher::kTimeout);
  EXPECT_EQ(finished, (Finished{false, false}));
  bool has_read = false;
  on_.disk.set_fault([&](const MemoryDisk::Operation&) {
    has_read = true;
    return false;
  });
  run_all(read_threads_, loop_);
  EXPECT_FALSE(has_read);
  on_.disk.set_fault(nullptr);
}

}  // namespace
}  // namespace quokka::testing
