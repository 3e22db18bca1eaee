// The local segments of a tiered partition: when they roll and when they are deleted.
#pragma once

#include "broker/remote/manifest_rules.h"
#include "broker/remote/tier_context.h"
#include "broker/replica/partition_tier.h"

namespace quokka {

manifest_rules::Retention local_retention_of(const LogConfig& config);

// Applies local.retention.ms, local.retention.bytes and quokka.remote.segment.ms to one replica. It
// sends no request to the store. TieredPartition owns it, and calls it on one pool thread at a
// time.
class LocalRetention {
 public:
  LocalRetention(TierContext& context, const Partition& partition)
      : context_(context), partition_(partition) {}

  // Rolls the active segment if its records have been only local for too long, or if it has been
  // idle for the local retention time.
  Status roll_if_due(bool is_leader);
  // The end of the oldest segments that exceed the local retention. If there are none, it is the
  // base offset of the first segment.
  Offset expired_end(const TierFacts& facts) const;
  // Deletes the first few of `facts.segments` that end at or below `end`. The caller has proved
  // that they are uploaded.
  Status remove_below(const TierFacts& facts, Offset end);

 private:
  // A removed segment keeps its descriptor and indexes for as long as the caller holds the facts.
  static constexpr size_t kRemovalsMax = 16;

  Result<RemovedSegments> remove(const SegmentPtr& segment);

  TierContext& context_;
  const Partition& partition_;
  Offset active_base_;        // of the active segment that had records at the last look
  int64_t active_since_ = 0;  // a wall time before which it had none
  int64_t last_look_ = -1;
};

}  // namespace quokka
