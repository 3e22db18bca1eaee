#include "protocol/records/record_summary.h"

#include <gtest/gtest.h>

#include <random>

#include "protocol/records/batch_builder.h"
#include "protocol/records/record_batch.h"

namespace quokka {
namespace {

// Computes the same summary with RecordCursor.
std::optional<RecordSummary> by_cursor(const BatchView& batch, Bytes records) {
  RecordSummary summary{INT64_MAX, INT64_MIN, true};
  RecordCursor cursor(batch, records);
  RecordView record;
  bool any = false;
  while (cursor.next(record)) {
    any = true;
    const int64_t delta = record.timestamp_ms - batch.base_timestamp_ms();
    summary.least_timestamp_delta = std::min(summary.least_timestamp_delta, delta);
    summary.largest_timestamp_delta = std::max(summary.largest_timestamp_delta, delta);
    summary.all_have_keys = summary.all_have_keys && record.key.has_value();
  }
  return any && cursor.ok() ? std::optional(summary) : std::nullopt;
}

TEST(RecordSummary, AgreesWithTheCursorOnWholeAndDamagedRecords) {
  std::mt19937 random(11);
  int whole = 0, damaged = 0;
  for (int round = 0; round < 20000; ++round) {
    BatchBuilder builder{BatchFields{}};
    const size_t count = 1 + random() % 5;
    for (size_t i = 0; i < count; ++i) {
      const std::vector<uint8_t> key(random() % 4), value(random() % 200);
      const std::vector<HeaderView> headers(random() % 3, HeaderView{"h", Bytes(key)});
      builder.add(1000 + static_cast<int64_t>(random() % 300),
                  random() % 3 == 0 ? std::nullopt : std::optional(Bytes(key)), Bytes(value),
                  headers);
    }
    std::vector<uint8_t> bytes = builder.build();
    const size_t payload_at = bytes.size() - BatchView(bytes).payload().size();
    if (round % 2 == 1)
      bytes[payload_at + random() % (bytes.size() - payload_at)] = static_cast<uint8_t>(random());
    const BatchView batch(bytes);
    const auto expected = by_cursor(batch, batch.payload()),
               found = summarize(batch.payload(), batch.records_count());
    ASSERT_EQ(found.has_value(), expected.has_value()) << round;
    ++(found ? whole : damaged);
    if (!found) continue;
    EXPECT_EQ(found->least_timestamp_delta, expected->least_timestamp_delta);
    EXPECT_EQ(found->largest_timestamp_delta, expected->largest_timestamp_delta);
    EXPECT_EQ(found->all_have_keys, expected->all_have_keys);
  }
  EXPECT_GT(whole, 10000);
  EXPECT_GT(damaged, 500);
}

TEST(RecordSummary, ThereMustBeRecords) {
  EXPECT_FALSE(summarize({}, 0).has_value());
  EXPECT_FALSE(summarize({}, 1).has_value());
}

}  // namespace
}  // namespace quokka
