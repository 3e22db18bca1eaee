// Changes the log of a partition that this broker follows: it appends the leader's batches, and
// truncates where the Follower core decides.
//
// A Partition owns it and assigns the role; both use the lock of the log. The partition's replica
// fetcher calls it, on its event loop unless a method names the pool. It sends no requests.
#pragma once

#include <atomic>
#include <optional>
#include <string>
#include <vector>

#include "broker/log/log_directories.h"
#include "broker/replica/follower.h"
#include "broker/replica/parked_requests.h"
#include "broker/replica/purge_detector.h"
#include "protocol/base/loop.h"
#include "protocol/base/mutex.h"

namespace quokka {

// The position of a follower's next fetch.
struct FetchFrom {
  LeaderEpoch leader_epoch;
  Offset offset;
  LeaderEpoch last_fetched_epoch;  // -1 if the leader need not compare it
  Offset log_start;
  // The log has uncommitted records and no leader epochs that can be compared. Call
  // truncate_without_epochs before the first fetch.
  bool has_no_epochs = false;
  SpaceLevel space = SpaceLevel::ample;  // see replica_level()
  // Pass the leader's offsets to truncate_out_of_range before the next fetch.
  bool has_doubtful_start = false;
};

// Blocks until no log directory has these logs as recreated, except those logs that still are.
// LogTable::expect_recreated has put their records into all directories. A timer repeats the write
// for a directory that is slow or full.
void sync_cleared_records(LogDirectories& directories,
                          const std::vector<PartitionLogPtr>& were_recreated);

// `sent_under` is the leader epoch of the fetch request. If the role has changed since then, a
// method leaves the log unchanged and returns FENCED_LEADER_EPOCH.
class PartitionFollower {
 public:
  // `following` is null unless this broker follows. All arguments must outlive this object.
  PartitionFollower(const TopicPartition& name, const PartitionLogPtr& log,
                    Follower* const& following, ParkedRequests& parked, LogDirectories& directories,
                    Loop& clock);
  PartitionFollower(const PartitionFollower&) = delete;
  PartitionFollower& operator=(const PartitionFollower&) = delete;

  // nullopt unless this broker follows and the log is online. With flush.messages=1 it is also
  // nullopt until the log is flushed, because a fetch acknowledges all records before its offset.
  // It is nullopt while the disk hangs, because a truncation would block all users of the lock.
  std::optional<FetchFrom> fetch_from() const EXCLUDES(*log_->mutex);
  // True if fetch_from waits for the disk. `done` is then called on any thread, when the wait may
  // have ended.
  bool await_sync(AckCallback done) EXCLUDES(*log_->mutex);
  Offset log_end() const EXCLUDES(*log_->mutex);
  // True if the log reached the high watermark in the last response of any leader.
  bool has_caught_up() const { return has_caught_up_; }
  // Returns the latest leader epoch in which a leader has found no divergence in this log, or -1.
  LeaderEpoch matched_epoch() const { return matched_epoch_; }
  // Clears `recreated` if `batches` reach the leader's high watermark: the next fetch can put this
  // replica into the ISR, and elections must rely on its log from then on. append_fetched does this
  // too, and waits for the disk. Call it first for a whole response, so that one write serves all.
  void prepare_append(LeaderEpoch sent_under, Bytes batches, Offset leader_high_watermark)
      EXCLUDES(*log_->mutex);
  // Unless `batches` is empty, it may block and must run as disk work (Loop::run_disk_work).
  // Other errors: CORRUPT_MESSAGE, OFFSET_OUT_OF_RANGE, KAFKA_STORAGE_ERROR.
  Status append_fetched(LeaderEpoch sent_under, Bytes batches, Offset leader_high_watermark,
                        Offset leader_log_start, Offset leader_purged_end = Offset(0))
      EXCLUDES(*log_->mutex);
  // True if the first batch begins before the log end offset and reaches beyond it. Such batches
  // go to append_around_the_end.
  bool begin_before_the_end(Bytes batches) const EXCLUDES(*log_->mutex);
  // Call it before the append of each response. True if the batches must be dropped in favor of
  // copy_again_if_room. See PurgeDetector.
  struct PurgeSource {
    BrokerId leader;
    bool reports_purges = false;  // according to the metadata
    Offset purged_end{0};         // from the response
  };
  bool detect_missed_purge(PurgeSource source, Bytes batches, Offset leader_high_watermark)
      EXCLUDES(*log_->mutex);

  // Pool. Takes these facts from a role, before the partition takes that role.
  void expect_role(LeaderEpoch outage_epoch, bool is_in_isr) {
    is_in_isr_ = is_in_isr;
    outage_epoch_ = outage_epoch;
  }
  // Pool. The controller reports this replica in the ISR of a leader, so its log lacks nothing.
  void on_in_sync() EXCLUDES(*log_->mutex);
  // Pool. A log directory has ceased to hang. Wakes the fetcher.
  void on_disk_recovered() EXCLUDES(*log_->mutex);
  // Pool, periodically. Follows a log start offset that arrived during the deletion hold, because a
  // fetch session does not repeat it for an idle partition.
  void apply_held_log_start() EXCLUDES(*log_->mutex);

  // --- Pool threads only: these methods truncate and wait for the fsync.
  // Truncates the log before the first batch, then appends. If the truncation leaves a gap, nothing
  // is appended and the gap is fetched first. Also returns CORRUPT_MESSAGE if one of the two logs
  // is damaged and it is not clear which.
  Status append_around_the_end(LeaderEpoch sent_under, Bytes batches, Offset leader_high_watermark,
                               Offset leader_log_start, Offset leader_purged_end = Offset(0))
      EXCLUDES(*log_->mutex);
  // For a log that has records and no leader epoch, or epochs above the leader's.
  Status truncate_without_epochs(LeaderEpoch sent_under) EXCLUDES(*log_->mutex);
  // `leader_start` is the leader's log start offset, or -1 if it is unknown.
  Status truncate_diverging(LeaderEpoch sent_under, EpochEnd leader, Offset leader_start = {})
      EXCLUDES(*log_->mutex);
  Status truncate_out_of_range(LeaderEpoch sent_under, Offset leader_start, Offset leader_end)
      EXCLUDES(*log_->mutex);
  // Empties a compacted log that can no longer become equivalent to the leader's. If the disk has
  // room, the old records stay in a stray directory until this replica is in sync again.
  Status copy_again(LeaderEpoch sent_under) EXCLUDES(*log_->mutex);
  // A suspicion is no reason to delete the old records, so this fails if they cannot be kept.
  Status copy_again_if_room(LeaderEpoch sent_under) EXCLUDES(*log_->mutex);
  // Discards the local records, which end before those that the leader has locally.
  Status restart_after(LeaderEpoch sent_under, const RemotePrefix& remote) EXCLUDES(*log_->mutex);

 private:
  // The log must not change before quokka-replicas shows whether it is recreated.
  Status store_integrity() EXCLUDES(*log_->mutex);
  Status refuse_if_hanging() const;
  bool has_doubtful_start(const Follower& follower, const Log& log) const;
  Status on_empty_fetch(LeaderEpoch sent_under, Offset leader_high_watermark,
                        Offset leader_log_start) EXCLUDES(*log_->mutex);
  // Returns FENCED_LEADER_EPOCH unless this broker still follows in the leader epoch of the fetch.
  Status check_epoch(LeaderEpoch sent_under) const REQUIRES(*log_->mutex);
  // Raises the high watermark and the log start offset to the leader's, as far as this log reaches.
  Status follow_offsets(Offset leader_high_watermark, Offset leader_log_start,
                        ReleasedRequests& released) REQUIRES(*log_->mutex);
  Status follow_log_start() REQUIRES(*log_->mutex);
  // These two read the log on the pool, while only their caller can change it. batch_base returns
  // the base offset of the batch that holds `offset`, or of the next batch.
  Result<Offset> batch_base(Offset offset) const EXCLUDES(*log_->mutex);
  Result<Follower::AroundTheEnd> look_around_the_end(Offset leaders_base) const
      EXCLUDES(*log_->mutex);
  // Copies the records that the truncation would remove, if they are committed or acknowledged, the
  // partition has been offline, or the deletion hold is active.
  template <class Truncation>
  Status keep_committed(Truncation decide) EXCLUDES(*log_->mutex);
  template <class Truncation>
  Status truncate(LeaderEpoch sent_under, Truncation decide) EXCLUDES(*log_->mutex);
  template <class Truncation>
  Status truncate_without_copy(LeaderEpoch sent_under, Truncation decide) EXCLUDES(*log_->mutex);
  // Like truncate(), but it empties the log instead of cutting into its compacted part.
  template <class Truncation>
  Status truncate_uncompacted(LeaderEpoch sent_under, Truncation decide) EXCLUDES(*log_->mutex);
  bool keeps_everything() const { return directories_.deletion_hold().is_active(); }
  bool has_room_for_copy() const EXCLUDES(*log_->mutex);
  Status keep_outdated_log(LeaderEpoch sent_under, bool is_required) EXCLUDES(*log_->mutex);
  void end_outdated_log() EXCLUDES(*log_->mutex);

  const TopicPartition& name_;
  const PartitionLogPtr& log_;
  LogDirectories& directories_;
  Loop& clock_;
  std::atomic<bool> has_caught_up_{false}, is_in_isr_{true};
  std::atomic<LeaderEpoch> start_checked_in_{LeaderEpoch()};
  std::atomic<bool> has_held_log_start_{false};  // It changes under the lock.
  std::atomic<bool> was_recreated_{false};       // The disk may still have the log as recreated.
  std::atomic<Offset> assumed_purged_end_{Offset(0)};  // The next append stores it.
  std::atomic<LeaderEpoch> outage_epoch_{LeaderEpoch()}, matched_epoch_{LeaderEpoch()};

  Follower* const& following_ GUARDED_BY(*log_->mutex);
  ParkedRequests& parked_ GUARDED_BY(*log_->mutex);
  PurgeDetector purge_detector_ GUARDED_BY(*log_->mutex);
  std::string outdated_log_ GUARDED_BY(*log_->mutex);  // the stray directory of copy_again()
  LeaderEpoch outdated_in_ GUARDED_BY(*log_->mutex);   // the leader epoch in which it was made
};

}  // namespace quokka
