#include "coord/controller/runner/unmatched_records.h"

#include "protocol/records/control_record.h"

namespace quokka {

void UnmatchedRecords::on_record(const BatchView& batch, KeyHash key, bool is_tombstone,
                                 bool is_unmatched) {
  if (is_final_) return;
  if (batch.is_control()) return on_marker(batch);
  // Compaction has applied a tombstone with a delete horizon, and may remove it at any time.
  const bool needs_successor = is_unmatched && !(is_tombstone && batch.delete_horizon_ms());
  if (!key) {
    is_final_ = needs_successor;
  } else if (!batch.is_transactional()) {
    apply(*key, needs_successor);
  } else if (needs_successor || keys_.contains(*key) ||
             uncommitted_.contains(batch.producer_id())) {
    if (uncommitted_[batch.producer_id()].insert_or_assign(*key, needs_successor).second)
      ++uncommitted_count_;
  }
  if (keys_.size() + uncommitted_count_ > kKeysMax) is_final_ = true;
}

void UnmatchedRecords::apply(size_t key, bool needs_successor) {
  if (needs_successor)
    keys_.insert(key);
  else
    keys_.erase(key);
}

void UnmatchedRecords::on_marker(const BatchView& batch) {
  const auto ended = uncommitted_.extract(batch.producer_id());
  if (!ended) return;
  uncommitted_count_ -= ended.mapped().size();
  const std::optional<EndTransactionMarker> marker = read_end_transaction_marker(batch);
  if (marker && marker->type == ControlRecordType::ABORT) return;
  for (const auto& [key, needs_successor] : ended.mapped()) apply(key, needs_successor);
}

}  // namespace quokka
