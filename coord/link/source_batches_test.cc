#include "coord/link/source_batches.h"

#include <gtest/gtest.h>

#include "coord/link/log_comparison.h"
#include "protocol/records/compression.h"
#include "protocol/records/legacy.h"
#include "protocol/records/testing/test_records.h"

namespace quokka::links::source_batches_test {
namespace {

using Batch = std::vector<uint8_t>;

Batch batch_at(int64_t base, const std::vector<int64_t>& deltas, std::string_view value = "v") {
  BatchBuilder builder({.base_offset = Offset(base), .leader_epoch = LeaderEpoch(40)});
  for (const int64_t delta : deltas) builder.add_at(Offset(base + delta), 1, {}, bytes_of(value));
  return builder.build();
}

Batch joined(const std::vector<Batch>& batches) {
  Batch all;
  for (const Batch& each : batches) all.insert(all.end(), each.begin(), each.end());
  return all;
}

TEST(SourceBatches, ChangesOnlyTheLeaderEpochAndDropsATornEnd) {
  Batch first = batch_at(10, {0, 1}), second = batch_at(12, {0});
  Batch fetched = joined({first, second, batch_at(13, {0})});
  fetched.pop_back();
  const auto prepared = prepare_batches(fetched, Offset(10), LeaderEpoch(2));
  ASSERT_TRUE(prepared.ok());
  patch_leader_epoch(first, LeaderEpoch(2));
  patch_leader_epoch(second, LeaderEpoch(2));
  EXPECT_TRUE(std::ranges::equal(prepared->bytes(), joined({first, second})));
  EXPECT_EQ(prepared->end, Offset(13));
  EXPECT_EQ(prepared->source_epoch, LeaderEpoch(40));
  EXPECT_FALSE(prepared->has_gaps);
}

TEST(SourceBatches, FindsGapsBetweenAndInsideBatches) {
  for (Batch fetched : {batch_at(11, {0}), batch_at(10, {0, 2})})
    EXPECT_TRUE(prepare_batches(fetched, Offset(10), LeaderEpoch(2))->has_gaps);
}

TEST(SourceBatches, RejectsAWrongCrc) {
  Batch fetched = batch_at(10, {0});
  fetched.back() ^= 1;
  EXPECT_EQ(prepare_batches(fetched, Offset(10), LeaderEpoch(2)).code(),
            ErrorCode::CORRUPT_MESSAGE);
}

TEST(SourceBatches, ConvertsOldFormatsWithTheirOffsetsAndCodec) {
  for (auto [name, fetched] : testing::golden_batches()) {
    if (!name.starts_with("batch_v0") && !name.starts_with("batch_v1")) continue;
    SCOPED_TRACE(name);
    BatchView last;
    for (BatchCursor cursor(fetched); const auto entry = cursor.next();) last = *entry;
    const Batch later = batch_at(last.next_offset().value, {0});
    Batch mixed = joined({fetched, later});
    const auto prepared = prepare_batches(mixed, Offset(0), LeaderEpoch(2));
    ASSERT_TRUE(prepared.ok()) << prepared.error().message;
    EXPECT_EQ(prepared->end, last.next_offset()) << "the other format comes with the next fetch";
    const BatchView converted = BatchCursor(prepared->bytes()).next().value_or(last);
    EXPECT_TRUE(converted.is_v2() && converted.crc_is_valid());
    EXPECT_EQ(converted.codec(), last.codec());
    EXPECT_EQ(converted.leader_epoch(), LeaderEpoch(2));
  }
}

TEST(SourceBatches, DropsTheRecordsThatTheLogHasAlready) {
  const Batch fetched = joined({batch_at(8, {0, 1}), batch_at(10, {0, 1, 2}), batch_at(13, {0})});
  EXPECT_EQ(*without_records_below(fetched, Offset(11)),
            joined({batch_at(11, {0, 1}), batch_at(13, {0})}));
}

TEST(LogComparison, IgnoresBatchBoundariesAndWhatCompactionMayHaveRemoved) {
  const auto compare = [](const Batch& local, const Batch& source, int64_t compacted_end = 0,
                          int64_t strict_from = 13) {
    const Comparison result = *compare_records(
        local, source, {Offset(10), Offset(13), Offset(compacted_end), Offset(strict_from)});
    return std::tuple(result.is_different, result.next.value, result.common_end.value);
  };
  const Batch whole = batch_at(10, {0, 1, 2}), sparse = batch_at(10, {0, 2});
  EXPECT_EQ(compare(whole, joined({batch_at(9, {0, 1}), batch_at(11, {0, 1, 2})})),
            std::tuple(false, 13, 13));
  EXPECT_EQ(compare(whole, batch_at(10, {0})), std::tuple(false, 11, 11));
  EXPECT_EQ(compare(whole, batch_at(10, {0, 1, 2}, "w")), std::tuple(true, 10, -1));
  EXPECT_EQ(compare(whole, batch_at(13, {0})), std::tuple(false, 13, -1));
  EXPECT_EQ(compare(whole, sparse), std::tuple(false, 13, 13));
  EXPECT_EQ(compare(whole, sparse, 0, 10), std::tuple(true, 11, 11));
  EXPECT_EQ(compare(sparse, whole), std::tuple(true, 11, 11));
  EXPECT_EQ(compare(sparse, whole, 12), std::tuple(false, 13, 13));
}

}  // namespace
}  // namespace quokka::links::source_batches_test
