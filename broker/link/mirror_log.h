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
};
MirrorFacts facts_of(Partition& replica);

struct Seal {
  Offset at, end;  // of the producer boundary
  std::vector<ForcedAbort> aborted;
};

// A view of a replica that this broker leads in one leader epoch. Its methods fail once that has
// ended. Any thread may hold a copy.
class MirrorLog {
 public:
  MirrorLog(PartitionPtr replica, LeaderEpoch epoch)
      : replica_(std::move(replica)), epoch_(epoch) {}

  const PartitionPtr& replica() const { return replica_; }
  LeaderEpoch epoch() const { return epoch_; }

  // Returns the log start offset, which does not pass the high watermark.
  Offset raise_start(Offset offset) const;

  // --- These must run as disk work (Loop::run_disk_work).
  // The batches were fetched at `from`, and may be empty. The log skips to that offset if it ends
  // earlier, because the source has no records below it.
  Status append(Offset from, Bytes batches, WallTime now) const;
  // Aborts the open transactions and forgets all producers. Both clusters count producer ids from
  // zero, so a new producer's batches could otherwise pass for duplicates.
  // The boundary has the timestamp `promoted_at`. A later leader recognizes it by that, and reports
  // the same end of the mirrored records and the same aborted transactions.
  Result<Seal> seal(WallTime promoted_at, WallTime now) const;

  // --- These run on the pool.
  // Returns the first batch that ends above `offset`.
  Result<std::optional<BatchPrint>> print_at(Offset offset) const;
  // Copies the records from `offset` on to a stray directory, and removes them. The replica stops
  // leading before that, also if it then fails, and needs a new leader epoch: an epoch must never
  // have two different records at one offset.
  // It fails unless the log still ends at `end`, as after a promotion.
  Status set_aside(Offset offset, Offset end, LogDirectories& directories, WallTime now) const;

 private:
  // Returns the offset to which the log can be truncated, which may be lower.
  Result<Offset> plan_truncation(Offset offset) const;

  PartitionPtr replica_;
  LeaderEpoch epoch_;
};

}  // namespace quokka::links
