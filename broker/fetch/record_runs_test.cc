#include "broker/fetch/record_runs.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "broker/fetch/batch_boundaries.h"
#include "protocol/records/batch_builder.h"
#include "protocol/records/testing/test_records.h"

namespace quokka::testing::record_runs_test {
namespace {

// A batch of the offsets 0 to 9 that still has the records 2, 3 and 7.
std::vector<uint8_t> compacted(CompressionCodec codec, size_t value_bytes = 1) {
  BatchFields fields;
  fields.compression.codec = codec;
  BatchBuilder builder(fields);
  const std::string value(value_bytes, 'v');
  for (const int offset : {2, 3, 7}) builder.add_at(Offset(offset), 0, {}, bytes_of(value));
  builder.set_last_offset(Offset(9));
  return builder.build();
}

std::vector<BatchBoundary> batches_in(const std::vector<uint8_t>& bytes, size_t copies = 1) {
  SourceRecords records;
  std::vector<uint8_t> all;
  for (size_t i = 0; i < copies; ++i) all.insert(all.end(), bytes.begin(), bytes.end());
  records.copy_from(all);
  records.batches = find_batch_boundaries(records).value();
  EXPECT_TRUE(find_record_runs(records));
  return records.batches;
}

TEST(RecordRuns, AreTheOffsetsThatCompactionHasLeft) {
  const std::vector<RecordRun> expected{{Offset(2), Offset(3)}, {Offset(7), Offset(7)}};
  for (const CompressionCodec codec : {CompressionCodec::NONE, CompressionCodec::ZSTD})
    EXPECT_EQ(batches_in(compacted(codec)).at(0).runs, expected);
}

TEST(RecordRuns, StayUnknownInADamagedBatch) {
  std::vector<uint8_t> batch = compacted(CompressionCodec::NONE);
  store_be<int32_t>(batch.data() + kBatchHeaderBytes - 4, 0);  // the count of records
  EXPECT_FALSE(batches_in(batch).at(0).runs);
  const auto short_batch = with_field<int32_t>(compacted(CompressionCodec::NONE), 23, 5);
  EXPECT_FALSE(batches_in(short_batch).at(0).runs) << "a record is above the last offset";
}

TEST(RecordRuns, AreFoundInCompressedMessageSets) {
  int message_sets = 0;
  for (const auto& [name, bytes] : golden_batches()) {
    const BatchView entry(bytes);
    if (entry.is_v2() || !entry.is_compressed()) continue;
    ++message_sets;
    const BatchBoundary batch = batches_in(bytes).at(0);
    ASSERT_TRUE(batch.runs) << name;
    EXPECT_LT(batch.runs->at(0).first, batch.last_offset) << name;
    EXPECT_EQ(batch.runs->back().last, batch.last_offset) << name;
  }
  EXPECT_GT(message_sets, 0);
}

TEST(RecordRuns, BatchesBeyondTheDecodingLimitAreLeftOut) {
  EXPECT_EQ(batches_in(compacted(CompressionCodec::ZSTD, 1 << 20), 10).size(), 2u);
}

}  // namespace
}  // namespace quokka::testing::record_runs_test
