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
    // It was elected with an empty log, as after a restore or the loss of its disk. It serves no
    // requests until resume_leading(), because new records would reuse the offsets of remote ones.
    deferred_leader,
  };

  Role role = Role::none;
  LeaderEpoch leader_epoch;
  LogConfigPtr config;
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

  // Any thread may call these five.
  bool has_work() const;
  TierFacts facts() const;
  Status check_leading(LeaderEpoch epoch) const;
  // It also accepts a deferred leader.
  Status check_elected(LeaderEpoch epoch) const;
  // Raises the log start offset, at most to the high watermark.
  Status raise_log_start(LeaderEpoch epoch, Offset offset);
  // Runs on a pool thread. The log continues after `remote`, if that is set.
  Status resume_leading(LeaderEpoch epoch, const std::optional<RemotePrefix>& remote);

 private:
  Error fenced() const;

  Partition& partition_;
};

}  // namespace quokka
