#include "broker/group/loaded_transactions.h"

#include <algorithm>

#include "protocol/base/sender.h"

namespace quokka {
namespace {

bool can_still_arrive(WallTime committed_at, WallTime now) {
  return committed_at.ms >= now.ms - kRequestDelayMax.to_millis();
}

}  // namespace

void LoadedTransactions::apply(const StoredGroupRecord& record, ProducerId transaction,
                               WallTime now) {
  if (!record.partition) return;
  const WallTime committed_at{record.offset ? record.offset->commit_timestamp_ms : 0};
  // Only in a transaction is the commit time always that of a broker's clock.
  const bool is_transactional = record.offset && transaction.value >= 0;
  if (is_transactional && std::exchange(has_gap_, false)) complete_since_ = committed_at;
  const bool counts = is_transactional && !is_loaded_ && can_still_arrive(committed_at, now);
  if (!counts && offsets_.empty()) return;
  const std::pair key{record.group, *record.partition};
  const auto found = counts ? offsets_.try_emplace(key).first : offsets_.find(key);
  if (found == offsets_.end()) return;
  Offsets& known = found->second;
  known.transaction = is_transactional ? transaction : ProducerId();
  if (!is_transactional) return;
  known.offset = record.offset->offset;
  known.metadata = record.offset->metadata;
  if (counts) known.highest = std::max(known.highest, known.offset);
}

bool LoadedTransactions::is_harmless(const OffsetCommit& commit, WallTime now) const {
  const bool is_complete = !has_gap_ && !can_still_arrive(complete_since_, now);
  bool changes_nothing = true;
  for (const OffsetCommit::Partition& each : commit.partitions) {
    const auto found = offsets_.find({commit.group, each.partition});
    const Offsets* known = found == offsets_.end() ? nullptr : &found->second;
    if (is_complete && (known == nullptr || each.record.offset > known->highest)) return true;
    changes_nothing = changes_nothing && known != nullptr && commit.transaction &&
                      known->transaction == commit.transaction->producer &&
                      known->offset == each.record.offset &&
                      known->metadata == each.record.metadata;
  }
  return changes_nothing;
}

}  // namespace quokka
