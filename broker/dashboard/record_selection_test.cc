#include "broker/dashboard/record_selection.h"

#include <gmock/gmock.h>

#include "protocol/records/batch_builder.h"
#include "protocol/records/control_record.h"
#include "protocol/records/conversion.h"

namespace quokka {
namespace {

// Plays the leader of a log that the test writes.
class RecordSelectionTest : public ::testing::Test {
 protected:
  using Offsets = std::vector<int64_t>;

  void append(const Offsets& offsets, const std::string& value = "v", BatchFields fields = {}) {
    fields.base_offset = Offset(offsets.front());
    BatchBuilder builder(fields);
    for (const int64_t each : offsets)
      builder.add_at(Offset(each), 7, std::nullopt, bytes_of(value));
    log_.push_back(builder.build());
  }
  void append_transactional(const Offsets& offsets, int64_t producer) {
    append(offsets, "v", {.producer_id = ProducerId(producer), .is_transactional = true});
  }
  void append_marker(int64_t offset, int64_t producer, ControlRecordType type) {
    log_.push_back(
        write_end_transaction_marker(ProducerId(producer), ProducerEpoch(0), {type, 0}, 7));
    patch_base_offset(log_.back(), Offset(offset));
  }

  // Returns the offsets of the selected records.
  Offsets select(std::optional<int64_t> from, size_t limit) {
    const Offset end = log_.empty() ? Offset(0) : BatchView(log_.back()).next_offset();
    selection_.emplace(RecordSelection::Range{Offset(0), end},
                       from ? std::optional(Offset(*from)) : std::nullopt, limit);
    for (fetches_ = 0; !selection_->is_done(); ++fetches_) {
      const Offset position = selection_->fetch_offset();
      const auto bytes_max = static_cast<size_t>(selection_->fetch_bytes());
      std::vector<uint8_t> fetched;
      for (const std::vector<uint8_t>& batch : log_) {
        if (BatchView(batch).next_offset() <= position) continue;
        if (!fetched.empty() && fetched.size() + batch.size() > bytes_max) break;
        fetched.insert(fetched.end(), batch.begin(), batch.end());
      }
      std::vector<AbortedTransaction> aborted;
      for (const auto& [marker, transaction] : aborted_)
        if (marker >= position.value) aborted.push_back(transaction);
      selection_->on_fetched(fetched, aborted);
    }
    Offsets offsets;
    for (const ShownRecord& each : selection_->records()) offsets.push_back(each.offset.value);
    return offsets;
  }

  std::vector<std::vector<uint8_t>> log_;
  std::map<int64_t, AbortedTransaction> aborted_;  // by the offset of the marker
  std::optional<RecordSelection> selection_;
  int fetches_ = 0;
};

TEST_F(RecordSelectionTest, ReadsFromAnOffsetOrTheNewest) {
  EXPECT_EQ(select(std::nullopt, 5), Offsets());
  EXPECT_EQ(fetches_, 0);
  for (int64_t i = 0; i < 90; i += 3) append({i, i + 1, i + 2});
  EXPECT_EQ(select(4, 3), (Offsets{4, 5, 6}));
  EXPECT_EQ(selection_->next_offset(), Offset(7));
  EXPECT_EQ(select(88, 5), (Offsets{88, 89}));
  EXPECT_EQ(select(90, 5), Offsets());
  EXPECT_EQ(select(std::nullopt, 2), (Offsets{88, 89}));
  const Offsets newest = select(std::nullopt, 50);
  ASSERT_EQ(newest.size(), 50u);
  EXPECT_EQ(newest.front(), 40);
  EXPECT_TRUE(std::ranges::is_sorted(newest));
  EXPECT_EQ(selection_->next_offset(), Offset(90));
  EXPECT_EQ(selection_->notice(), "");
}

TEST_F(RecordSelectionTest, FindsRecordsAcrossTheGapsOfCompaction) {
  append({3, 9, 500});
  append({1'000'000'000});
  append({5'000'000'000});
  EXPECT_EQ(select(std::nullopt, 4), (Offsets{9, 500, 1'000'000'000, 5'000'000'000}));
  EXPECT_EQ(select(10, 2), (Offsets{500, 1'000'000'000}));
  EXPECT_EQ(select(std::nullopt, 50).size(), 5u);
  EXPECT_EQ(selection_->notice(), "");
}

TEST_F(RecordSelectionTest, SkipsMarkersAndAbortedTransactions) {
  append_transactional({0, 1}, 7);
  append_transactional({2}, 8);
  append_marker(3, 7, ControlRecordType::ABORT);
  append_transactional({4}, 7);
  append_marker(5, 7, ControlRecordType::COMMIT);
  append_marker(6, 8, ControlRecordType::COMMIT);
  aborted_[3] = {ProducerId(7), Offset(0)};
  EXPECT_EQ(select(0, 10), (Offsets{2, 4}));
  EXPECT_EQ(selection_->aborted_count(), 2);
  EXPECT_EQ(selection_->next_offset(), Offset(7));
  EXPECT_EQ(select(1, 1), Offsets{2});
  EXPECT_EQ(select(std::nullopt, 1), Offsets{4});
}

TEST_F(RecordSelectionTest, ReadsAllCodecsAndMessageFormats) {
  using enum CompressionCodec;
  DecompressionScratch scratch;
  for (const CompressionCodec codec : {NONE, GZIP, SNAPPY, LZ4, ZSTD})
    for (int8_t magic = codec == ZSTD ? 2 : 0; magic <= 2; ++magic) {
      SCOPED_TRACE(std::string(name(codec)) + " in format " + std::to_string(magic));
      log_.clear();
      append({5, 6, 7}, "value", {.compression = {codec}});
      if (magic < 2) {
        std::vector<uint8_t> old;
        ASSERT_TRUE(convert_down(log_[0], magic, Offset(0), {}, scratch, old).ok());
        log_.clear();
        BatchCursor entries(old);
        while (const auto entry = entries.next())
          log_.emplace_back(entry->bytes().begin(), entry->bytes().end());
      }
      ASSERT_EQ(select(6, 5), (Offsets{6, 7}));
      EXPECT_EQ(selection_->records()[0].value.value_or(ShownBytes()).head, "value");
      EXPECT_EQ(selection_->records()[0].timestamp_ms, magic == 0 ? kNoTimestamp : 7);
    }
}

TEST_F(RecordSelectionTest, TruncatesFieldsAndHeaders) {
  const std::string large(100'000, 'x');
  BatchBuilder builder({});
  builder.add(
      7, bytes_of(large), std::nullopt,
      std::vector<HeaderView>(150, {std::string_view(large).substr(0, 2000), bytes_of(large)}));
  log_.push_back(builder.build());
  ASSERT_EQ(select(0, 1), Offsets{0});
  const ShownRecord& record = selection_->records()[0];
  EXPECT_EQ(record.key.value_or(ShownBytes()).head.size(), RecordSelection::kFieldBytesMax);
  EXPECT_EQ(record.key.value_or(ShownBytes()).size, large.size());
  EXPECT_FALSE(record.value);
  ASSERT_EQ(record.headers.size(), RecordSelection::kHeadersMax);
  EXPECT_EQ(record.headers_total, 150);
  EXPECT_EQ(record.headers[0].first.head.size(), RecordSelection::kHeaderFieldBytesMax);
}

TEST_F(RecordSelectionTest, LimitsTheSizeOfAResponse) {
  for (int64_t i = 0; i < 30; ++i) append({i}, std::string(70'000, 'x'));
  EXPECT_EQ(select(0, 50).size(), 16u);
  EXPECT_EQ(selection_->next_offset(), Offset(16));
  const Offsets newest = select(std::nullopt, 50);
  ASSERT_EQ(newest.size(), 16u);
  EXPECT_EQ(newest.front(), 14);
  EXPECT_THAT(selection_->notice(), ::testing::HasSubstr("because they are large"));
}

TEST_F(RecordSelectionTest, SkipsUnreadableBatchesAndLimitsDecompression) {
  append({0});
  log_.back().back() ^= 1;
  append({1});
  EXPECT_EQ(select(0, 5), Offsets{1});
  EXPECT_THAT(selection_->notice(), ::testing::HasSubstr("offset 0: its checksum is wrong"));

  append({2}, std::string(RecordSelection::kBatchBytesMax + 1, 'x'),
         {.compression = {CompressionCodec::ZSTD, 1}});
  for (int64_t i = 3; i < 100; ++i) {
    log_.push_back(log_.back());
    patch_base_offset(log_.back(), Offset(i));
  }
  EXPECT_EQ(select(1, 5), Offsets{1});
  EXPECT_THAT(selection_->notice(), ::testing::ContainsRegex("larger than 32 MiB.*ended early"));
  EXPECT_LE(selection_->next_offset(), Offset(5));
}

TEST_F(RecordSelectionTest, EndsIfTheLeaderReturnsLittleOrNothing) {
  RecordSelection empty({Offset(0), Offset(9)}, Offset(2), 5);
  empty.on_fetched({}, {});
  EXPECT_TRUE(empty.is_done());
  EXPECT_EQ(empty.next_offset(), Offset(2));

  RecordSelection slow({Offset(0), Offset(1000)}, Offset(0), 5);
  for (int i = 0; !slow.is_done(); ++i) {
    append_marker(i, 7, ControlRecordType::COMMIT);
    slow.on_fetched(log_.back(), {});
  }
  EXPECT_EQ(slow.next_offset(), Offset(RecordSelection::kFetchesMax));
}

}  // namespace
}  // namespace quokka
