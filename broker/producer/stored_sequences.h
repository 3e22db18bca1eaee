// Recognizes the retry of a batch that is older than a producer's last five. PURE.
#pragma once

#include <algorithm>
#include <cstdint>

namespace quokka {

// Java goes on sending to a new leader while batches are unanswered at the old one, so a retry can
// be any number of batches behind. The state of each producer epoch in a log has one of these.
struct StoredSequences {
  static constexpr int32_t kCountMax = 1 << 30;  // half of all sequence numbers

  // So many sequence numbers, up to the producer's last one, were appended without a gap or an
  // abort.
  int32_t count = 0;
  // The latest base timestamp of those batches. A later one shows that a sequence number is reused.
  int64_t base_timestamp_max = -1;
  // librdkafka, franz-go and kafkajs reuse the sequence numbers of batches that an abort discards.
  bool has_aborted = false;
  bool follows_abort = false;  // No records were committed since then.
  uint32_t last_digest = 0;    // Kafka's part of a snapshot has no room for it.
  int32_t era = 0;             // of the last batch or marker (producer_era.h)

  void add(int64_t records, bool follows_last, int64_t base_timestamp) {
    count =
        static_cast<int32_t>(std::min<int64_t>(kCountMax, (follows_last ? count : 0) + records));
    base_timestamp_max = std::max(base_timestamp_max, base_timestamp);
  }
  bool contains(int32_t first, int32_t last, int32_t last_stored) const {
    const auto age = [last_stored](int32_t sequence) {
      return (int64_t{last_stored} - sequence) & INT32_MAX;
    };
    return first >= 0 && last_stored >= 0 && age(last) <= age(first) && age(first) < count;
  }
  bool operator==(const StoredSequences&) const = default;
};

}  // namespace quokka
