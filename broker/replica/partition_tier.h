// The operations of tiered storage that depend on the role of a replica.
#pragma once

#include <optional>

#include "broker/log/log_tiering.h"
#include "broker/replica/partition.h"

namespace quokka {

// The state of a replica and its log, taken in one hold of the partition lock.
struct TierFacts {
  enum class Role {
    none,
    follower,
    leader,
    // Its log may be shorter than the remote one, as after a restore or the loss of its disk. It
    // serves no requests until resume_leading(), because new records would reuse remote offsets.
    deferred_leader,
  };

  Role role = Role::none;
  LeaderEpoch leader_epoch;
  // A deferred leader may lead without an answer from the store from this time on.
  std::optional<MonoTime> deferred_until;
  LogConfigPtr config;
  ConfigConflict conflict = ConfigConflict::none;
  TierRecord record;
  Offset log_start, local_start, last_stable_offset, high_watermark, recovery_point, log_end;
  std::vector<EpochStart> epochs;
  std::shared_ptr<const SegmentList> segments;
  int64_t local_bytes = 0;
};

// A short-lived view of a Partition. A method with a leader epoch returns FENCED_LEADER_EPOCH if
// the replica no longer has the role of that epoch.
class PartitionTier {
 public:
  explicit PartitionTier(Partition& partition) : partition_(partition) {}

  // Any thread may call these.
  bool has_work() const;
  TierFacts facts() const;
  Status check_leading(LeaderEpoch epoch) const;
  // It also accepts a deferred leader.
  Status check_elected(LeaderEpoch epoch) const;
  // Raises the log start offset, at most to the high watermark.
  Status raise_log_start(LeaderEpoch epoch, Offset offset);
  // Makes a deferred leader wait for resume_leading() without a time limit.
  Status insist_on_waiting(LeaderEpoch epoch);
  // True for a deferred leader whose time limit has passed.
  bool is_overdue() const;
  // Changes the record of a tiered log, and decides again whether its config is in conflict.
  void update_record(const std::function<void(TierRecord&)>& change);

  // Runs on a pool thread. It does nothing unless is_overdue().
  void lead_if_overdue();
  // Runs on a pool thread. The log continues after `remote`, if that is set.
  Status resume_leading(LeaderEpoch epoch, const std::optional<RemotePrefix>& remote);

 private:
  Error fenced() const;

  Partition& partition_;
};

}  // namespace quokka
