// What a log has changed since its last flush, and the recovery point, below which everything is on the device. Owned by LocalLog and guarded by the
// lock of its partition.
//
// A flush takes the changes along and runs outside the lock, while the log changes further. If the log is truncated meanwhile, the flush does not
// raise the recovery point.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <vector>

#include "broker/log/flush.h"
#include "broker/log/segment.h"
#include "protocol/base/ids.h"

namespace quokka {

class UnsyncedChanges {
 public:
  Offset recovery_point() const { return recovery_point_; }
  void set_recovery_point(Offset offset) {
    if (offset < recovery_point_) signal();
    recovery_point_ = offset;
  }
  // Every change that needs a flush sets this flag, which may be read without the lock.
  void set_signal(std::shared_ptr<std::atomic<bool>> flag) {
    signal_ = std::move(flag);
    signal();
  }
  void signal() {
    if (signal_) signal_->store(true, std::memory_order_relaxed);
  }
  bool flushing() const { return flushing_; }
  // No flush is running, and none is needed.
  bool none(Offset log_end) const;
  // Files have to be written, or their names synced.
  bool has_files() const { return !sealed_.empty() || !snapshots_.empty() || topic_changed_ || tier_mark_changed_ || names_changed_; }

  // --- Changes
  // A sealed segment whose batches are not synced and whose indexes are not written.
  void add_sealed(SegmentPtr segment) {
    sealed_.push_back(std::move(segment));
    signal();
  }
  bool has_sealed() const { return !sealed_.empty(); }
  // A snapshot of the producers that is not written.
  void add_snapshot(PendingFile snapshot) {
    snapshots_.push_back(std::move(snapshot));
    signal();
  }
  const std::vector<PendingFile>& snapshots() const { return snapshots_; }
  // Files were created, renamed or removed.
  void on_names_changed() {
    names_changed_ = true;
    signal();
  }
  // partition.metadata has to be written again.
  void on_topic_changed() {
    topic_changed_ = true;
    signal();
  }
  bool topic_changed() const { return topic_changed_; }
  // The file of TierMark has to be written again.
  void on_tier_mark_changed() {
    tier_mark_changed_ = true;
    signal();
  }
  bool tier_mark_changed() const { return tier_mark_changed_; }
  // The active segment has changed, so closing the log has to write its indexes and a producer snapshot.
  void on_active_changed() {
    closed_ = false;
    signal();
  }
  void on_closed() { closed_ = true; }
  bool closed() const { return closed_; }

  // --- Truncation and retention
  // The log is truncated to `end`. Called before the files change, and once more if the log ends lower.
  void on_truncated(Offset end);
  // Forgets segments that have left the log.
  void drop_removed_segments();
  // Forgets snapshots above `end`.
  void drop_snapshots_above(Offset end);
  // Forgets all segments and snapshots.
  void clear();

  // --- Flush, one at a time
  void begin_flush(Flush& flush);
  // Returns the lowest end of a truncation since begin_flush().
  std::optional<Offset> end_flush();
  // All that the flush has not written is due again.
  void restore(Flush flush, bool with_snapshots);

 private:
  std::shared_ptr<std::atomic<bool>> signal_;
  Offset recovery_point_{0};
  std::vector<SegmentPtr> sealed_;
  std::vector<PendingFile> snapshots_;
  bool names_changed_ = false;
  bool topic_changed_ = false;
  bool tier_mark_changed_ = false;
  bool closed_ = false;
  bool flushing_ = false;
  std::optional<Offset> truncated_to_;  // see end_flush()
};

// The offset in the name of a snapshot of the producers.
Offset snapshot_offset(const PendingFile& snapshot);

}  // namespace quokka
