// The operations of a link on the log of a mirrored partition.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/replica/partition.h"
#include "broker/replica/role_state.h"
#include "coord/link/orders.h"
#include "coord/link/source_batches.h"

namespace quokka::links {

// The state of a replica and its log, taken in one hold of the partition lock.
struct MirrorFacts {
  RoleState role;
  LogConfigPtr config;
  Offset log_start, local_start, high_watermark, log_end;
  bool has_open_transactions = false;
  WallTime modified;
  int64_t largest_timestamp = -1;  // in the active segment
  // The whole log is committed, the ISR is large enough, and no member has a longer log.
  bool is_replicated = false;
  // Every follower in the ISR has fetched in this leader epoch without diverging.
  bool has_checked_followers = false;
  bool is_under_min_isr = false;
  bool has_transactions = false;  // see ProducerStates::has_seen_transactions
  Offset compacted_end{0};        // Compaction may have removed records below it.
};
MirrorFacts facts_of(Partition& replica);

struct Seal {
  Offset at, end;  // of the producer boundary, which may be empty
  std::vector<ForcedAbort> aborted;
  // The caller must request the next era, and seal the log again in that leader epoch.
  bool needs_era = false;
};

// The result of MirrorLog::set_aside().
struct TailCopy {
  Offset from;  // The log can be truncated to it.
  Offset end;
  std::string path;  // of the stray directory, or empty if no local segment has these records
};

// A view of a replica that this broker leads in one leader epoch. Its methods fail once that has
// ended. After a seal, only a view that is made later can append or truncate. Any thread may hold a
// copy.
class MirrorLog {
 public:
  MirrorLog(PartitionPtr replica, LeaderEpoch epoch)
      : replica_(std::move(replica)), epoch_(epoch), seals_(replica_->log()->seals) {}

  const PartitionPtr& replica() const { return replica_; }
  LeaderEpoch epoch() const { return epoch_; }

  // Returns the log start offset, which does not pass the high watermark.
  Offset raise_start(Offset offset) const;

  // Fails if set_aside() would, for a reason that this broker knows without I/O.
  Status check_can_set_aside() const;

  // --- These must run as disk work (Loop::run_disk_work).
  // The batches were fetched at `from`, and may be empty. The log skips to that offset if it ends
  // earlier, because the source has no records below it.
  Status append(Offset from, Bytes batches, WallTime now) const;
  // Aborts the open transactions and forgets all producers. Both clusters count producer ids from
  // zero, so a new producer's batches could otherwise pass for duplicates.
  // The boundary has the timestamp `promoted_at`. A later leader recognizes it by that, and reports
  // the same end of the mirrored records and the same aborted transactions.
  // Without `uses_era`, or if no era is left, a control record resets the producers.
  Result<Seal> seal(WallTime promoted_at, WallTime now, bool uses_era) const;

  // --- These run on the pool.
  // See read_local_batches().
  Result<std::vector<uint8_t>> read(Offset from, int32_t bytes_max) const;
  // Copies the records from `offset` on to a stray directory, and maybe earlier ones too. The
  // replica then stops leading, and needs a new leader epoch: an epoch must never have two
  // different records at one offset.
  // It fails unless the log still ends at `end`.
  Result<TailCopy> set_aside(Offset offset, Offset end, LogDirectories& directories) const;
  // Removes the records that set_aside() has copied. Uploaded ones stay in a superseded manifest.
  Status truncate(const TailCopy& copy, LogDirectories& directories, WallTime now) const;
  // Deletes the stray directory of an abandoned attempt, provided that the log is unchanged.
  void discard(const TailCopy& copy, LogDirectories& directories) const;

 private:
  Result<RemotePrefix> truncate_remote(Offset offset, bool is_dry_run) const;
  Status truncate_local(RemotePrefix kept, Offset end, WallTime now) const;
  bool is_sealed() const;

  PartitionPtr replica_;
  LeaderEpoch epoch_;
  uint32_t seals_;
};

}  // namespace quokka::links
