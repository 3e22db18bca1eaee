#include "broker/dashboard/record_selection.h"

#include <algorithm>
#include <iterator>
#include <set>

#include "protocol/records/control_record.h"
#include "protocol/records/legacy.h"

namespace quokka {
namespace {

// Fetches begin small and grow, so that the viewer adds little to the topic's traffic.
constexpr int32_t kViewerFetchBytesMax = 2 << 20;
// The first range is short, so that the very newest records are found even if they are large.
constexpr int64_t kFirstRangeOffsets = 10;
constexpr DecompressionLimits kViewerDecompression{RecordSelection::kBatchBytesMax};

std::optional<ShownBytes> shown_part(std::optional<Bytes> field, size_t bytes_max) {
  if (!field) return std::nullopt;
  return ShownBytes{std::string(text_of(field->first(std::min(field->size(), bytes_max)))),
                    field->size()};
}

ShownRecord shown_record(const RecordView& record) {
  ShownRecord shown{record.offset, record.timestamp_ms};
  shown.key = shown_part(record.key, RecordSelection::kFieldBytesMax);
  shown.value = shown_part(record.value, RecordSelection::kFieldBytesMax);
  shown.headers_total = record.headers_count;
  HeaderCursor headers = record.headers();
  while (shown.headers.size() < RecordSelection::kHeadersMax) {
    const std::optional<HeaderView> header = headers.next();
    if (!header) break;
    const std::string_view key = header->key;
    shown.headers.emplace_back(
        ShownBytes{std::string(key.substr(0, RecordSelection::kHeaderFieldBytesMax)), key.size()},
        shown_part(header->value, RecordSelection::kHeaderFieldBytesMax));
  }
  return shown;
}

size_t shown_bytes_of(const ShownRecord& record) {
  constexpr size_t kHeaderOverheadBytes = 64;  // Even an empty header takes room in the response.
  const auto size = [](const std::optional<ShownBytes>& field) {
    return field ? field->head.size() : 0;
  };
  size_t bytes = size(record.key) + size(record.value);
  for (const auto& [key, value] : record.headers)
    bytes += kHeaderOverheadBytes + key.head.size() + size(value);
  return bytes;
}

// Follows the aborted transactions of one fetch response through its batches, as a consumer does.
class AbortedBatches {
 public:
  explicit AbortedBatches(std::vector<AbortedTransaction> aborted) : ahead_(std::move(aborted)) {
    std::ranges::sort(ahead_, std::greater<>(), &AbortedTransaction::first_offset);
  }

  // Call it for every batch in order, also for control batches.
  bool contains(const BatchView& batch) {
    for (; !ahead_.empty() && ahead_.back().first_offset <= batch.last_offset(); ahead_.pop_back())
      producers_.insert(ahead_.back().producer_id);
    if (!batch.is_control())
      return batch.is_transactional() && producers_.contains(batch.producer_id());
    const std::optional<EndTransactionMarker> marker = read_end_transaction_marker(batch);
    if (marker && marker->type == ControlRecordType::ABORT) producers_.erase(batch.producer_id());
    return false;
  }

 private:
  std::vector<AbortedTransaction> ahead_;  // the next one to begin is the last
  std::set<ProducerId> producers_;         // whose current transaction is aborted
};

}  // namespace

RecordSelection::RecordSelection(Range log, std::optional<Offset> from, size_t limit)
    : log_(log), wants_newest_(!from), limit_(limit), next_offset_(from.value_or(log.end)) {
  const int64_t first_span = std::min(kFirstRangeOffsets, static_cast<int64_t>(limit));
  range_ = {from.value_or(std::max(log.first, Offset(log.end.value - first_span))), log.end};
  position_ = range_.first;
  is_done_ = limit == 0 || range_.first >= range_.end;
}

void RecordSelection::on_fetched(Bytes batches, std::vector<AbortedTransaction> aborted) {
  const auto has_read_too_much = [this] {
    return fetched_bytes_ + scratch_.decompressed_bytes() >= kReadBytesMax;
  };
  const Offset fetched_from = position_;
  AbortedBatches aborted_batches(std::move(aborted));
  BatchCursor cursor(batches);
  while (!is_done_ && position_ < range_.end && !has_read_too_much()) {
    const std::optional<BatchView> batch = cursor.next();
    if (!batch) break;
    const bool is_aborted = aborted_batches.contains(*batch);
    if (batch->next_offset() <= position_) continue;
    const Offset batch_end = std::min(batch->next_offset(), range_.end);
    if (is_aborted)
      aborted_count_ += std::max<int64_t>(batch_end - std::max(batch->base_offset(), position_), 0);
    else if (!batch->is_control() && !(batch->is_v2() && batch->base_offset() >= range_.end))
      read_batch(*batch);
    if (!is_done_) position_ = batch_end;
  }
  if (is_done_) return;
  if (position_ == fetched_from)
    return stop(
        "The leader returned no readable batch at offset " + std::to_string(position_.value) + "." +
        (batches.empty() ? " If the topic is tiered, remote storage may be slow or unavailable."
                         : ""));
  fetched_bytes_ += batches.size();
  if (position_ >= range_.end)
    finish_range();
  else
    fetch_bytes_ = std::min(fetch_bytes_ * 4, kViewerFetchBytesMax);
  if (!is_done_ && (++fetches_ >= kFetchesMax || has_read_too_much()))
    stop("The search ended early, because it reached the limit of one request.");
}

void RecordSelection::read_batch(const BatchView& batch) {
  std::vector<uint8_t> plain;
  Status status = Error{ErrorCode::CORRUPT_MESSAGE, "its checksum is wrong"};
  if (batch.crc_is_valid())
    status = batch.is_v2() ? read_records(batch, plain) : read_legacy_records(batch, plain);
  if (status || std::exchange(has_skipped_batch_, true)) return;
  add_notice(
      "Batches that cannot be read were skipped. One ends at offset " +
      std::to_string(batch.last_offset().value) + ": " +
      (status.code() == ErrorCode::MESSAGE_TOO_LARGE
           ? "it is larger than " + std::to_string(kBatchBytesMax >> 20) + " MiB when decompressed"
           : status.error().message) +
      ".");
}

Status RecordSelection::read_records(const BatchView& batch, std::vector<uint8_t>& plain) {
  if (!batch.attributes().codec_is_known())
    return Error{ErrorCode::CORRUPT_MESSAGE, "its codec is unknown"};
  if (batch.is_compressed())
    if (Status status = decompress(batch.codec(), batch.payload(), batch.magic(),
                                   kViewerDecompression, scratch_, plain);
        !status)
      return status;
  RecordCursor cursor(batch, batch.is_compressed() ? Bytes(plain) : batch.payload());
  for (RecordView record; !is_done_ && cursor.next(record);) take(record);
  if (!cursor.ok()) return Error{ErrorCode::CORRUPT_MESSAGE, std::string(cursor.error())};
  return {};
}

Status RecordSelection::read_legacy_records(const BatchView& batch, std::vector<uint8_t>& plain) {
  LegacyCursor cursor(batch, kViewerDecompression, scratch_, plain);
  for (LegacyMessage message; !is_done_ && cursor.next(message);) {
    RecordView record;
    record.offset = message.offset;
    record.timestamp_ms = message.timestamp_ms;
    record.key = message.key;
    record.value = message.value;
    take(record);
  }
  const std::optional<Error>& error = cursor.error();
  return error ? Status(*error) : Status();
}

void RecordSelection::take(const RecordView& record) {
  if (record.offset < position_ || record.offset >= range_.end) return;
  ShownRecord shown = shown_record(record);
  const size_t bytes = shown_bytes_of(shown);
  if (!wants_newest_ && shown_bytes_ + bytes > kShownBytesMax) {
    is_full_ = true;
    return finish_range();
  }
  position_ = Offset(record.offset.value + 1);
  shown_bytes_ += bytes;
  in_range_.push_back(std::move(shown));
  if (!wants_newest_ && in_range_.size() == limit_) return finish_range();
  // Newer records displace the oldest ones.
  while (records_.size() + in_range_.size() > limit_ || shown_bytes_ > kShownBytesMax) {
    if (records_.size() + in_range_.size() <= limit_) is_full_ = true;
    shown_bytes_ -= shown_bytes_of(in_range_.front());
    in_range_.pop_front();
  }
}

void RecordSelection::keep_range() {
  if (range_.end == log_.end) next_offset_ = position_;
  std::ranges::move(in_range_.rbegin(), in_range_.rend(), std::front_inserter(records_));
  in_range_.clear();
}

void RecordSelection::finish_range() {
  const int64_t span = range_.end - range_.first;
  const bool had_gaps = std::ssize(in_range_) < span;
  keep_range();
  if (is_full_ && records_.size() < limit_)
    add_notice("Fewer records are shown than were requested, because they are large.");
  is_done_ = !wants_newest_ || is_full_ || records_.size() == limit_ || range_.first <= log_.first;
  if (is_done_) return;
  const int64_t left = range_.first - log_.first;
  const auto missing = static_cast<int64_t>(limit_ - records_.size());
  const int64_t widened = span > left / 4 ? left : span * 4;
  const int64_t next_span = std::min(left, had_gaps ? std::max(widened, missing) : missing);
  range_ = {Offset(range_.first.value - next_span), range_.first};
  position_ = range_.first;
}

void RecordSelection::stop(const std::string& reason) {
  // A partly read range of older offsets is dropped. Otherwise unread records would be missing
  // between its records and the newer ones.
  if (range_.end == log_.end) keep_range();
  add_notice(reason);
  is_done_ = true;
}

void RecordSelection::add_notice(const std::string& sentence) {
  notice_ += (notice_.empty() ? "" : " ") + sentence;
}

}  // namespace quokka
