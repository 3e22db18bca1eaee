// Decides whether compaction explains the records of a log that another log lacks. PURE.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <unordered_map>
#include <unordered_set>

#include "protocol/records/record_batch.h"

namespace quokka {

// Replicas compact independently. A record that one log lacks is harmless once a later, committed
// record has the same key. LogPair owns this class, and passes records in the order of offsets.
class UnmatchedRecords {
 public:
  using KeyHash = std::optional<size_t>;

  void on_record(const BatchView& batch, KeyHash key, bool is_tombstone, bool is_unmatched);
  bool empty() const { return keys_.empty() && uncommitted_.empty() && !is_final_; }
  bool needs_later_records() const { return !empty() && !is_final_; }

 private:
  static constexpr size_t kKeysMax = 2'000'000;  // about 80 MB

  void apply(size_t key, bool needs_successor);
  void on_marker(const BatchView& batch);

  std::unordered_set<size_t> keys_;
  std::map<ProducerId, std::unordered_map<size_t, bool>>
      uncommitted_;  // true: a COMMIT adds the key
  size_t uncommitted_count_ = 0;
  bool is_final_ = false;  // No later record can explain the difference.
};

}  // namespace quokka
