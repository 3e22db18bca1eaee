#include "broker/queues/dead_letters/dead_letter_batch.h"

#include <algorithm>
#include <string>

#include "protocol/records/batch_builder.h"
#include "protocol/records/visit_records.h"

namespace quokka {
namespace dead_letter_batch {
namespace {

constexpr size_t kBatchBytesWanted = 1 << 20;
constexpr DecompressionLimits kDecompression{64 << 20};

// Returns the first range that ends at or above the offset, or nullptr.
const DeadLetters::Range* range_from(const DeadLetters& letters, Offset offset) {
  const auto found =
      std::partition_point(letters.ranges.begin(), letters.ranges.end(),
                           [offset](const DeadLetters::Range& each) { return each.last < offset; });
  return found == letters.ranges.end() ? nullptr : &*found;
}

// Collects dead letters until the batch is full. The add functions then return false.
class Collector {
 public:
  Collector(const DeadLetters& letters, Offset from, size_t bytes_max, WallTime now)
      : letters_(letters), bytes_max_(bytes_max), now_(now), next_(from) {}

  bool add_batch(const BatchView& batch) {
    const std::optional<Offset> wanted = first_dead_letter(letters_, next_);
    if (!wanted) return false;
    // A compressed message set of magic 0 or 1 does not show its first offset.
    const Offset first = batch.is_v2() ? std::max(next_, batch.base_offset()) : next_;
    const std::optional<Offset> inside = first_dead_letter(letters_, first);
    if (inside && *inside <= batch.last_offset() && !batch.is_control()) {
      const bool has_gaps = batch.records_count() != int64_t{batch.last_offset_delta()} + 1;
      const bool needs_records = letters_.copies_records || has_gaps;
      if (!(needs_records && add_records(batch))) add_offsets(first, batch.last_offset());
      if (is_full_) return false;
    }
    next_ = std::max(next_, batch.next_offset());
    return true;
  }

  DeadLetterBatch finish() {
    return {builder_.records_count() > 0 ? builder_.build() : std::vector<uint8_t>(), next_,
            missing_copies_};
  }
  bool is_full() const { return is_full_; }

 private:
  // Returns false if the records cannot be read.
  bool add_records(const BatchView& batch) {
    std::vector<uint8_t> plain;
    return visit_records(batch, kDecompression, scratch_, plain, [this](const auto& record) {
      add(record.offset, record.key, record.value);
      return !is_full_;
    });
  }

  void add_offsets(Offset first, Offset last) {
    std::optional<Offset> offset = first_dead_letter(letters_, std::max(first, next_));
    for (; offset && *offset <= last && !is_full_; offset = first_dead_letter(letters_, next_)) {
      add(*offset, std::nullopt, std::nullopt);
      if (letters_.copies_records && !is_full_) ++missing_copies_;
    }
  }

  // The headers and their texts are Kafka's. As in Kafka, the record's own headers are not copied.
  void add(Offset offset, std::optional<Bytes> key, std::optional<Bytes> value) {
    const DeadLetters::Range* range = range_from(letters_, offset);
    if (offset < next_ || range == nullptr || offset < range->first) return;
    const std::string partition = std::to_string(letters_.source.partition.value);
    const std::string position = std::to_string(offset.value);
    const std::string deliveries = std::to_string(range->delivery_count);
    std::vector<HeaderView> headers{{"__dlq.errors.topic", bytes_of(letters_.source_topic)},
                                    {"__dlq.errors.partition", bytes_of(partition)},
                                    {"__dlq.errors.offset", bytes_of(position)},
                                    {"__dlq.errors.group", bytes_of(letters_.source.group)},
                                    {"__dlq.errors.delivery.count", bytes_of(deliveries)}};
    if (range->cause != DeadLetters::Cause::unknown) {
      const std::string_view message = range->cause == DeadLetters::Cause::rejected
                                           ? "Offset rejected by client."
                                           : "Offset delivery count exceeded the threshold.";
      headers.push_back({"__dlq.errors.message", bytes_of(message)});
    }
    const auto fits = [&] {
      return kBatchHeaderBytes + BatchBuilder::record_size_max(key, value, headers) <= bytes_max_;
    };
    const bool is_too_large = !fits();
    if (!letters_.copies_records || is_too_large) value = std::nullopt;
    if (!letters_.copies_records || !fits()) key = std::nullopt;
    const size_t limit =
        builder_.records_count() == 0 ? bytes_max_ : std::min(bytes_max_, kBatchBytesWanted);
    is_full_ = builder_.plain_size() + BatchBuilder::record_size_max(key, value, headers) > limit;
    if (is_full_) return;
    builder_.add(now_.ms, key, value, headers);
    if (letters_.copies_records && is_too_large) ++missing_copies_;
    next_ = offset + 1;
  }

  const DeadLetters& letters_;
  const size_t bytes_max_;
  const WallTime now_;
  DecompressionScratch scratch_;
  BatchBuilder builder_{BatchFields()};
  Offset next_;
  int32_t missing_copies_ = 0;
  bool is_full_ = false;
};

}  // namespace
}  // namespace dead_letter_batch

std::optional<Offset> first_dead_letter(const DeadLetters& letters, Offset from) {
  const DeadLetters::Range* range = dead_letter_batch::range_from(letters, from);
  if (range == nullptr) return std::nullopt;
  return std::max(from, range->first);
}

Result<DeadLetterBatch> build_dead_letter_batch(const DeadLetters& letters, Bytes source,
                                                Offset from, size_t bytes_max, WallTime now) {
  dead_letter_batch::Collector collector(letters, from, bytes_max, now);
  BatchCursor cursor(source);
  while (const std::optional<BatchView> batch = cursor.next()) {
    if (!collector.add_batch(*batch)) break;
  }
  DeadLetterBatch built = collector.finish();
  if (collector.is_full() && built.bytes.empty())
    return Error{ErrorCode::MESSAGE_TOO_LARGE, "The headers of a dead letter do not fit into " +
                                                   letters.dead_letter_topic +
                                                   ". Raise max.message.bytes of that topic."};
  if (built.next <= from)
    return Error{ErrorCode::CORRUPT_MESSAGE, "The batch of " + letters.source_topic +
                                                 " at offset " + std::to_string(from.value) +
                                                 " cannot be read."};
  return built;
}

}  // namespace quokka
