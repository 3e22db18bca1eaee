// The operations of tiered storage that depend on the role of a replica.
#pragma once

#include <optional>

#include "broker/replica/partition.h"
#include "broker/replica/role_state.h"

namespace quokka {

// The state of a replica and its log, taken in one hold of the partition lock.
struct TierFacts : RoleState {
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
  explicit PartitionTier(Partition& partition) : partition_(partition), shared_(*partition.log()) {}

  // Any thread may call these.
  bool has_work() const;
  TierFacts facts() const;
  Status check_leading(LeaderEpoch epoch) const;
  // It also accepts a deferred leader.
  Status check_elected(LeaderEpoch epoch) const;
  // True for a deferred leader whose time limit has passed.
  bool is_overdue() const { return role().is_overdue; }
  // Changes the record of a tiered log, and decides again whether its config is in conflict.
  void update_record(const std::function<void(TierRecord&)>& change);

  // Runs on a pool thread. It does nothing unless is_overdue().
  void lead_if_overdue();
  // Runs on a pool thread. Discards a deferred leader's records, so that its log continues after
  // `remote`.
  Status restart_after(LeaderEpoch epoch, const RemotePrefix& remote, LogUpkeep& upkeep,
                       Loop& clock);
  // Runs on a pool thread. Makes a deferred leader lead.
  Status resume_leading(LeaderEpoch epoch);

 private:
  RoleState role() const;

  Partition& partition_;
  PartitionLog& shared_;
};

}  // namespace quokka
