#include "broker/log/unsynced_changes.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "broker/log/log_names.h"
#include "protocol/base/guard.h"

namespace quokka {

bool UnsyncedChanges::none(Offset log_end) const {
  return !flushing_ && recovery_point_ >= log_end && !has_files();
}

void UnsyncedChanges::on_truncated(Offset end) {
  if (flushing_) truncated_to_ = std::min(end, truncated_to_.value_or(end));
}

void UnsyncedChanges::drop_removed_segments() {
  std::erase_if(sealed_, [](const SegmentPtr& segment) { return segment->stale() || segment->removed(); });
}

void UnsyncedChanges::drop_snapshots_above(Offset end) {
  std::erase_if(snapshots_, [&](const PendingFile& snapshot) { return snapshot_offset(snapshot) > end; });
}

void UnsyncedChanges::clear() {
  sealed_.clear();
  snapshots_.clear();
}

void UnsyncedChanges::begin_flush(Flush& flush) {
  flush.sealed_.swap(sealed_);
  flush.snapshots_.swap(snapshots_);
  flush.sync_directory_ = names_changed_ || !flush.snapshots_.empty();
  topic_changed_ = tier_mark_changed_ = false;
  if (guard_on("H57 b")) names_changed_ = false;
  flushing_ = true;
  truncated_to_.reset();
}

std::optional<Offset> UnsyncedChanges::end_flush() {
  flushing_ = false;
  return truncated_to_;
}

void UnsyncedChanges::restore(Flush flush, bool with_snapshots) {
  // A segment whose files are written is left out: a cleaner may have replaced it since.
  std::erase_if(flush.sealed_, [](const SegmentPtr& segment) { return segment->stale() || segment->removed() || segment->persisted(); });
  sealed_.insert(sealed_.begin(), flush.sealed_.begin(), flush.sealed_.end());
  if (with_snapshots)
    snapshots_.insert(snapshots_.begin(), std::make_move_iterator(flush.snapshots_.begin()), std::make_move_iterator(flush.snapshots_.end()));
  topic_changed_ = topic_changed_ || flush.topic_.has_value();
  tier_mark_changed_ = tier_mark_changed_ || flush.tier_mark_.has_value();
  names_changed_ = true;
}

Offset snapshot_offset(const PendingFile& snapshot) { return parse_segment_file_name(snapshot.name, ".snapshot").value_or(Offset(-1)); }

}  // namespace quokka
