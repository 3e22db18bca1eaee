// Decides whether compaction explains the records of a log that another log lacks. PURE.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <unordered_map>

#include "protocol/records/record_batch.h"

namespace quokka {

// Replicas compact independently. A record that one log lacks is harmless once a later, committed
// record has the same key. A comparison of two logs owns this class, and passes records in the
// order of offsets.
class UnmatchedRecords {
 public:
  using KeyHash = std::optional<size_t>;

  UnmatchedRecords() = default;
  // It gives up once it would have to remember more keys than that.
  explicit UnmatchedRecords(size_t keys_max) : keys_max_(keys_max) {}

  void on_record(const BatchView& batch, KeyHash key, bool is_tombstone, bool is_unmatched);
  bool empty() const { return keys_.empty() && uncommitted_.empty() && !is_final_; }
  bool needs_later_records() const { return !empty() && !is_final_; }
  bool has_given_up() const { return is_final_; }
  bool lacks_successor() const { return !keys_.empty(); }  // for a committed record
  // The same for a record with this key in the batch at `offset` or a later one.
  bool lacks_successor(size_t key, Offset offset) const;
  bool lacks_marker() const;  // for the transaction of an unmatched record
  // Unlike empty(), it disregards open transactions that hold only possible successors.
  bool is_explained() const { return !is_final_ && !lacks_successor() && !lacks_marker(); }

 private:
  struct Update {
    Offset batch_end;
    bool needs_successor = false, is_unmatched = false;
  };

  bool awaits_successor(size_t key) const;
  void apply(size_t key, Update update);
  void on_marker(const BatchView& batch);

  size_t keys_max_ = 2'000'000;  // about 100 MB
  std::unordered_map<size_t, Offset> keys_;
  std::map<ProducerId, std::unordered_map<size_t, Update>> uncommitted_;
  size_t uncommitted_count_ = 0;
  bool is_final_ = false;  // No later record can explain the difference.
};

}  // namespace quokka
