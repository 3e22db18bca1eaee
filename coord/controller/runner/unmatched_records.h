// Decides whether compaction explains the records of a log that another log lacks. PURE.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <unordered_map>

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
  static constexpr size_t kKeysMax = 2'000'000;  // about 100 MB

  struct Update {
    Offset batch_end;
    bool needs_successor = false;
  };

  void apply(size_t key, Update update);
  void on_marker(const BatchView& batch);

  std::unordered_map<size_t, Offset> keys_;
  std::map<ProducerId, std::unordered_map<size_t, Update>> uncommitted_;
  size_t uncommitted_count_ = 0;
  bool is_final_ = false;  // No later record can explain the difference.
};

}  // namespace quokka
