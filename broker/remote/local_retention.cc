#include "broker/remote/local_retention.h"

#include <algorithm>

#include "broker/remote/manifest_rules.h"
#include "protocol/base/log.h"

namespace quokka {

manifest_rules::Retention local_retention_of(const LogConfig& config) {
  const auto or_total = [](int64_t local, int64_t total) { return local == -2 ? total : local; };
  return {or_total(config.local_retention_ms, config.retention_ms),
          or_total(config.local_retention_bytes, config.retention_bytes)};
}

Status LocalRetention::roll_if_due(bool is_leader) {
  const WallTime now = context_.loop.wall_now();
  const int64_t last_look = std::exchange(last_look_, now.ms);
  PartitionLog& shared = *partition_.log();
  {
    const MutexLock lock(*shared.mutex);
    const ActiveSegment& active = shared.log->local().active();
    if (active.bytes() == 0) return {};
    if (std::exchange(active_base_, active.base_offset()) != active.base_offset()) {
      // Producers may set old timestamps, so these count only if there was no earlier look.
      const int64_t stored = std::min(active.modified().ms, active.first_timestamp().value_or(0));
      active_since_ = last_look >= 0 ? last_look : std::max<int64_t>(0, stored);
    }
    const LogConfig& config = *shared.log->config();
    const int64_t age_max = std::min(config.segment_ms, context_.settings.segment_ms);
    const bool is_overdue = is_leader && now.ms - active_since_ >= age_max;
    if (!is_overdue && !local_retention_of(config).has_expired(active.modified().ms, -1, now))
      return {};
    if (Status rolled = shared.log->roll(now); !rolled) return rolled;
  }
  const Result<Offset> flushed = context_.directories.upkeep().flush(partition_.log());
  return flushed ? Status() : flushed.error();
}

Offset LocalRetention::expired_end(const TierFacts& facts) const {
  const manifest_rules::Retention retention = local_retention_of(*facts.config);
  const WallTime now = context_.loop.wall_now();
  int64_t bytes = facts.local_bytes;
  for (const SegmentPtr& segment : *facts.segments) {
    // The flush that persists a segment also writes the producer snapshot at its end.
    if (!segment->sealed() || !segment->persisted()) return segment->base_offset();
    const Segment::Seal& seal = *segment->seal();
    bytes -= seal.bytes;
    // A timestamp in the future must not keep the segment on the disk.
    const Result<int64_t> largest = segment->largest_timestamp();
    const int64_t time =
        largest && *largest >= 0 ? std::min(*largest, seal.modified_ms) : seal.modified_ms;
    if (seal.next_offset > facts.recovery_point || !retention.has_expired(time, bytes, now))
      return segment->base_offset();
  }
  return facts.segments->back()->base_offset();
}

Result<RemovedSegments> LocalRetention::remove(const SegmentPtr& segment) {
  PartitionLog& shared = *partition_.log();
  std::shared_ptr<Log> log;
  Result<RemovedSegments> removed = RemovedSegments();
  {
    const MutexLock lock(*shared.mutex);
    log = shared.log;
    if (is_copying(*log->config())) removed = log->tiering().remove_uploaded(segment);
  }
  if (!removed || removed->segments == 0) return removed;
  const Status synced = log->files().disk().sync_directory(log->files().directory());
  const MutexLock lock(*shared.mutex);
  if (shared.log != log) return removed;
  const Status status = log->tiering().finish_removal(*segment, synced, *removed);
  if (!status) return status.error();
  return removed;
}

Status LocalRetention::remove_below(const TierFacts& facts, Offset end) {
  RemovedSegments all;
  Status status;
  for (const SegmentPtr& segment : *facts.segments) {
    if (!segment->sealed() || segment->seal()->next_offset > end) break;
    if (all.segments == kRemovalsMax) break;
    // Reads that were planned before the removal must still find the file and its indexes.
    const Status pinned = segment->pin();
    const Result<RemovedSegments> removed = pinned ? remove(segment) : pinned.error();
    if (!removed) status = removed.error();
    if (!removed || removed->segments == 0) {
      segment->unpin();
      break;
    }
    all.paths.insert(all.paths.end(), removed->paths.begin(), removed->paths.end());
    all.bytes += removed->bytes;
    ++all.segments;
  }
  if (all.segments == 0) return status;
  log_info(
      "Deleted {} local segments of {} with {} bytes that are in remote storage; the local log "
      "start offset is {} now",
      all.segments, partition_.name(), all.bytes, (*facts.segments)[all.segments]->base_offset());
  context_.directories.logs().remove_later(std::move(all.paths),
                                           Duration::millis(facts.config->file_delete_delay_ms));
  return status;
}

}  // namespace quokka
