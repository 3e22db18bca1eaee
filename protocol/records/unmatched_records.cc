#include "protocol/records/unmatched_records.h"

#include <algorithm>

#include "protocol/records/control_record.h"

namespace quokka {

void UnmatchedRecords::on_record(const BatchView& batch, KeyHash key, bool is_tombstone,
                                 bool is_unmatched) {
  if (is_final_) return;
  if (batch.is_control()) return on_marker(batch);
  // Compaction has applied a tombstone with a delete horizon, and may remove it at any time.
  const bool needs_successor = is_unmatched && !(is_tombstone && batch.delete_horizon_ms());
  const Update update{batch.next_offset(), needs_successor, is_unmatched};
  if (!key) {
    is_final_ = needs_successor;
  } else if (!batch.is_transactional()) {
    apply(*key, update);
  } else if (needs_successor || awaits_successor(*key) ||
             uncommitted_.contains(batch.producer_id())) {
    if (uncommitted_[batch.producer_id()].insert_or_assign(*key, update).second)
      ++uncommitted_count_;
  }
  if (keys_.size() + uncommitted_count_ > keys_max_) is_final_ = true;
}

bool UnmatchedRecords::lacks_marker() const {
  const auto is_unmatched = [](const auto& update) { return update.second.is_unmatched; };
  return std::ranges::any_of(uncommitted_, [&](const auto& transaction) {
    return std::ranges::any_of(transaction.second, is_unmatched);
  });
}

bool UnmatchedRecords::lacks_successor(size_t key, Offset offset) const {
  const auto found = keys_.find(key);
  return found != keys_.end() && offset < found->second;
}

bool UnmatchedRecords::awaits_successor(size_t key) const {
  return keys_.contains(key) || std::ranges::any_of(uncommitted_, [key](const auto& transaction) {
           const auto found = transaction.second.find(key);
           return found != transaction.second.end() && found->second.needs_successor;
         });
}

void UnmatchedRecords::apply(size_t key, Update update) {
  // A transaction can commit after a later record with the same key.
  for (auto& [producer, updates] : uncommitted_)
    if (const auto open = updates.find(key);
        open != updates.end() && open->second.batch_end < update.batch_end)
      open->second.needs_successor = false;
  if (const auto known = keys_.find(key); known != keys_.end() && known->second > update.batch_end)
    return;
  if (update.needs_successor)
    keys_[key] = update.batch_end;
  else
    keys_.erase(key);
}

void UnmatchedRecords::on_marker(const BatchView& batch) {
  const auto ended = uncommitted_.extract(batch.producer_id());
  if (!ended) return;
  uncommitted_count_ -= ended.mapped().size();
  const std::optional<EndTransactionMarker> marker = read_end_transaction_marker(batch);
  if (marker && marker->type == ControlRecordType::ABORT) return;
  for (const auto& [key, update] : ended.mapped()) apply(key, update);
}

}  // namespace quokka
