// Picks the records for one response of the record viewer from fetched batches.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "protocol/records/aborted_transaction.h"
#include "protocol/records/compression.h"
#include "protocol/records/record_batch.h"

namespace quokka {

// A key or a value, of which only the beginning may be kept.
struct ShownBytes {
  std::string head;
  size_t size = 0;
};

struct ShownRecord {
  Offset offset;
  int64_t timestamp_ms = kNoTimestamp;
  std::optional<ShownBytes> key{}, value{};
  std::vector<std::pair<ShownBytes, std::optional<ShownBytes>>> headers{};
  int32_t headers_total = 0;
};

// Decides which offsets to fetch, and keeps the records that a read_committed consumer would get.
// It sends nothing itself, and one thread at a time may use it.
//
// Offsets have gaps, so it is unknown where the newest N records begin. They are found by reading
// ranges that lie further and further back, each of them forwards.
class RecordSelection {
 public:
  static constexpr size_t kFieldBytesMax = 64 << 10;  // of a key or a value
  static constexpr size_t kHeadersMax = 100, kHeaderFieldBytesMax = 1 << 10;
  static constexpr size_t kShownBytesMax = 1 << 20;   // of all records
  static constexpr size_t kBatchBytesMax = 32 << 20;  // after decompression
  // The selection ends when it has fetched and decompressed this much.
  static constexpr size_t kReadBytesMax = 64 << 20;
  static constexpr int kFetchesMax = 40;

  struct Range {
    Offset first, end;
  };
  // Selects up to `limit` records of `log`, beginning at `from`, or else the newest ones.
  RecordSelection(Range log, std::optional<Offset> from, size_t limit);

  bool is_done() const { return is_done_; }
  // The next fetch, while the selection is not done.
  Offset fetch_offset() const { return position_; }
  int32_t fetch_bytes() const { return fetch_bytes_; }
  // Decompresses, which may take a second.
  void on_fetched(Bytes batches, std::vector<AbortedTransaction> aborted);
  // Ends the selection early. `reason` is a sentence.
  void stop(const std::string& reason);

  // --- The result, once the selection is done.
  // In the order of their offsets. No record between two of them is left out without a notice.
  const std::deque<ShownRecord>& records() const { return records_; }
  // The offset from which a reader continues.
  Offset next_offset() const { return next_offset_; }
  // The number of offsets that were skipped because their transactions were aborted.
  int64_t aborted_count() const { return aborted_count_; }
  // Sentences about batches that cannot be read and about an early end, or "".
  const std::string& notice() const { return notice_; }

 private:
  void read_batch(const BatchView& batch);
  Status read_records(const BatchView& batch, std::vector<uint8_t>& plain);
  Status read_legacy_records(const BatchView& batch, std::vector<uint8_t>& plain);
  void take(const RecordView& record);
  void keep_range();
  void finish_range();
  void add_notice(const std::string& sentence);

  const Range log_;
  const bool wants_newest_;
  const size_t limit_;

  Range range_;      // the offsets that are being read
  Offset position_;  // the first of them that has not been read
  std::deque<ShownRecord> in_range_, records_;
  size_t shown_bytes_ = 0;  // of both lists
  bool is_full_ = false;    // a record was left out because of kShownBytesMax
  bool is_done_ = false;

  int fetches_ = 0;
  int32_t fetch_bytes_ = 64 << 10;
  size_t fetched_bytes_ = 0;
  DecompressionScratch scratch_;

  Offset next_offset_;
  int64_t aborted_count_ = 0;
  bool has_skipped_batch_ = false;
  std::string notice_;
};

}  // namespace quokka
