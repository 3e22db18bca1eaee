#include "broker/link/mirror_log.h"

#include <algorithm>

#include "broker/log/record_copy.h"
#include "broker/replica/partition_tier.h"
#include "broker/replica/replica_control.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/guard.h"
#include "protocol/base/log.h"
#include "protocol/records/batch_builder.h"
#include "protocol/records/control_record.h"
#include "protocol/records/producer_boundary.h"
#include "protocol/records/producer_era.h"

namespace quokka::links {
namespace {

// No coordinator has this epoch, so it tells the markers of a promotion from those of the source.
constexpr int32_t kPromotionCoordinatorEpoch = -1;

Offset compacted_end_of(const Log& log) {
  return std::max(log.compaction().first_dirty().value_or(Offset(0)),
                  log.compaction().purged().end());
}

// Producers outlive the retention of their batches, so even a log without records can have some.
bool has_begun_afresh(const Log& log, LeaderEpoch epoch) {
  return log.producers().empty() &&
         (log.log_start() == log.log_end() ||
          (era_of(epoch) > 0 && log.epochs().era_start() == log.log_end()));
}

Status append_to(Log& log, Bytes batches, WallTime now) {
  const Result<AppendResult> appended = log.append_as_follower(batches, now);
  return appended ? Status() : appended.error();
}

std::vector<UnendedTransaction> open_transactions_of(const Log& log) {
  std::vector<UnendedTransaction> open;
  for (const ProducerEntry& each : log.producers().entries())
    if (each.open_transaction_start.value >= 0)
      open.push_back({each.producer_id, each.producer_epoch, each.open_transaction_start, true,
                      kPromotionCoordinatorEpoch});
  return open;
}

// Followers can only copy batches, so empty ones, as compaction leaves them, take the last offsets
// before `end`. There are two, because release 0.4.0 may take a gap before a log's last batch for a
// flipped bit in its offset.
Status fill(Log& log, Offset end, LeaderEpoch epoch, int64_t timestamp_ms, WallTime now) {
  std::vector<uint8_t> batches;
  Offset at = std::max(log.log_end(), end + -2);
  // The markers of open transactions may be skipped. Their records are deleted by now.
  if (at < end && log.producers().oldest_open_transaction()) {
    std::vector<UnendedTransaction> open = open_transactions_of(log);
    const bool lacks_room = std::ssize(open) > end - log.log_end();
    if (lacks_room) open.resize(static_cast<size_t>(end - log.log_end() - 1));
    ProducerBoundary boundary =
        build_producer_boundary(open, log.log_end(), epoch, timestamp_ms, lacks_room);
    batches = std::move(boundary.batches);
    at = std::max(at, boundary.end);
  }
  for (; at < end; at = at.next()) {
    const std::vector<uint8_t> empty =
        BatchBuilder({.base_offset = at, .leader_epoch = epoch, .log_append_time_ms = timestamp_ms})
            .build();
    batches.insert(batches.end(), empty.begin(), empty.end());
  }
  return batches.empty() ? Status() : append_to(log, batches, now);
}

// Finds the first batch that ends above `offset`.
Result<LogRead> find_batch(const Partition& replica, Offset offset, bool lists_aborted) {
  const PartitionLog& shared = *replica.log();
  const Result<ReadPlan> plan = [&] {
    const StateLock lock(*shared.mutex);
    return shared.log->reader().plan_read({.offset = offset,
                                           .end = shared.log->log_end(),
                                           .bytes_max = 1,
                                           .min_one_message = true,
                                           .aborted_transactions = lists_aborted});
  }();
  return plan ? plan->run() : plan.error();
}

// Adds the batch before the seal to it, if an earlier leader wrote that batch for the same
// promotion. Only the report depends on this, so a read error does not fail the promotion.
bool extend_backwards(Seal& seal, const Partition& replica, WallTime promoted_at, bool uses_era) {
  constexpr int64_t kControlBatchBytesMax = 256;
  const Offset offset(seal.at.value - 1);
  const Result<LogRead> read = find_batch(replica, offset, true);
  if (!read || read->base_offset != offset || read->slice.length > kControlBatchBytesMax)
    return false;
  std::vector<uint8_t> bytes(static_cast<size_t>(read->slice.length));
  if (bytes.empty() || !read_slice(read->slice, bytes)) return false;
  const std::optional<BatchView> batch = BatchCursor(bytes).next();
  if (!batch || !batch->is_v2() || !batch->is_control() ||
      batch->max_timestamp_ms() != promoted_at.ms)
    return false;
  if (!is_producer_reset(*batch)) {
    // The markers of release 0.4.0, which has no eras, can be recognized only by their timestamp.
    if (uses_era && guard_on("M6") &&
        read_end_transaction_marker(*batch) !=
            EndTransactionMarker{ControlRecordType::ABORT, kPromotionCoordinatorEpoch})
      return false;
    const auto aborted = std::ranges::find_if(read->aborted, [&](const AbortedTransaction& each) {
      return each.producer_id == batch->producer_id() && each.first_offset < offset;
    });
    if (aborted == read->aborted.end()) return false;
    seal.aborted.push_back(
        {replica.name().partition.value, aborted->producer_id.value, aborted->first_offset.value});
  }
  seal.at = offset;
  return true;
}

}  // namespace

MirrorFacts facts_of(Partition& replica) {
  const PartitionLog& shared = *replica.log();
  const StateLock lock(*shared.mutex);
  const Log& log = *shared.log;
  const RoleState role = replica.control().role_state(shared);
  return {role,
          log.config(),
          log.log_start(),
          std::max(log.log_start(), log.local().start_offset()),
          log.high_watermark(),
          log.log_end(),
          log.producers().oldest_open_transaction().has_value(),
          log.local().active().modified(),
          log.local().active().largest_timestamp(),
          role.isr_end == log.log_end() && log.high_watermark() == log.log_end() &&
              !role.is_under_min_isr,
          role.isr_end.value >= 0,
          role.is_under_min_isr,
          log.producers().has_seen_transactions(),
          compacted_end_of(log)};
}

bool MirrorLog::is_sealed() const { return guard_on("M7") && replica_->log()->seals != seals_; }

Offset MirrorLog::raise_start(Offset offset) const {
  if (!replica_->control().raise_log_start(epoch_, offset)) return {};
  const MirrorFacts facts = facts_of(*replica_);
  // Tiered storage deletes remote records only below an offset that was requested or has expired.
  if (facts.config->remote_storage_enable)
    PartitionTier(*replica_).update_record([&](TierRecord& record) {
      record.requested_start = std::max(record.requested_start, std::min(offset, facts.log_start));
    });
  return facts.log_start;
}

Status MirrorLog::append(Offset from, Bytes batches, WallTime now) const {
  return replica_->append_mirrored(epoch_, Partition::Mirrored::records, [&](Log& log) -> Status {
    if (log.log_end() > from || is_sealed()) return role_has_changed(replica_->name());
    const std::optional<BatchView> first = BatchCursor(batches).next();
    // Searches by time skip both timestamps. After 0, the first record rolls the segment, so that
    // segment.ms counts from it. Records without timestamps would not, and would expire with the 0.
    const bool rolls = log.log_end() == Offset(0) && first && first->max_timestamp_ms() >= 0;
    const Status filled = fill(log, first ? std::min(from, first->base_offset()) : from, epoch_,
                               rolls ? 0 : kNoTimestamp, now);
    return filled ? append_to(log, batches, now) : filled;
  });
}

Result<Seal> MirrorLog::seal(WallTime promoted_at, WallTime now, bool uses_era) const {
  Seal seal;
  bool may_have_begun = false;
  const TopicPartition& name = replica_->name();
  const auto append_boundary = [&](Log& log) {
    ++replica_->log()->seals;
    const std::vector<UnendedTransaction> open = open_transactions_of(log);
    for (const UnendedTransaction& each : open)
      seal.aborted.push_back(
          {name.partition.value, each.producer_id.value, each.first_offset.value});
    seal.at = log.log_end();
    const int64_t newest_ms = log.local().active().largest_timestamp();
    may_have_begun = newest_ms < 0 || newest_ms >= promoted_at.ms;
    const bool is_reset = uses_era && has_begun_afresh(log, epoch_);
    seal.needs_era = uses_era && !is_reset && one_era_later(epoch_);
    const ProducerBoundary boundary = build_producer_boundary(open, seal.at, epoch_, promoted_at.ms,
                                                              !is_reset && !seal.needs_era);
    seal.end = boundary.end;
    return append_to(log, boundary.batches, now);
  };
  const Status status =
      replica_->append_mirrored(epoch_, Partition::Mirrored::control_batches, append_boundary);
  if (!status) return status.error();
  for (const ForcedAbort& each : seal.aborted)
    log_warn(
        "Aborted the transaction of producer {} that began at offset {} of {}: the mirror is "
        "promoted, and has not copied its outcome",
        each.producer_id, each.first_offset, name);
  while (may_have_begun) may_have_begun = extend_backwards(seal, *replica_, promoted_at, uses_era);
  std::ranges::sort(seal.aborted, {}, &ForcedAbort::first_offset);
  const MirrorFacts facts = facts_of(*replica_);
  for (ForcedAbort& each : seal.aborted)
    each.may_be_visible =
        facts.log_start < facts.local_start && each.first_offset < facts.local_start.value;
  return seal;
}

Result<std::vector<uint8_t>> MirrorLog::read(Offset from, int32_t bytes_max) const {
  return read_local_batches(*replica_->log(), from, bytes_max);
}

Status MirrorLog::check_can_set_aside() const {
  const Partition::State state = replica_->state();
  if (!state.is_leader || state.leader_epoch != epoch_) return role_has_changed(replica_->name());
  // The controller grants the next leader epoch only while all replicas are online.
  if (state.in_sync < state.replicas)
    return Error{ErrorCode::NOT_ENOUGH_REPLICAS,
                 "Its extra records can be set aside only while all its replicas are in sync."};
  return {};
}

Result<RemotePrefix> MirrorLog::truncate_remote(Offset offset, bool is_dry_run) const {
  PartitionLog::RemoteTruncation truncate;
  {
    const PartitionLog& shared = *replica_->log();
    const StateLock lock(*shared.mutex);
    if (!shared.log->config()->remote_storage_enable || !guard_on("M4 manifest"))
      return RemotePrefix{{}, offset, {}, {}};
    truncate = shared.truncate_remote;
  }
  if (truncate) return truncate(epoch_, offset, is_dry_run);
  return Error{ErrorCode::LEADER_NOT_AVAILABLE,
               "Its extra records may be in remote storage, which its leader does not use yet."};
}

Status MirrorLog::truncate_local(RemotePrefix kept, Offset end, WallTime now) const {
  PartitionLog& shared = *replica_->log();
  const auto pending = shared.health()->activity().compound.begin();
  const MutexLock lock(*shared.mutex);
  const auto ends_in_remote_log = [&]() REQUIRES(*shared.mutex) {
    return shared.log->log_start() < kept.end && kept.end < local_log_start(*shared.log);
  };
  while (ends_in_remote_log() && shared.log->flusher().flushing()) shared.await_flush_event();
  Log& log = *shared.log;
  if (!replica_->control().role_state(shared).is(RoleState::Role::none, epoch_) ||
      log.log_end() != end || is_sealed())
    return role_has_changed(replica_->name());
  if (std::optional<TierRecord> record = log.tiering().mark().record()) {
    record->remote_end = std::min(record->remote_end, kept.end);
    record->requested_start = std::min(record->requested_start, kept.end);
    log.tiering().mark().set_record(record);
  }
  if (kept.end == Offset(0)) return log.truncation().truncate_fully_and_start_at(kept.end, now);
  if (!ends_in_remote_log()) return log.truncation().truncate_to(kept.end, now);
  kept.log_start = log.log_start();
  kept.epochs = log.epochs();
  kept.epochs.truncate_from_end(kept.end);
  return log.truncation().restart_after(kept, now);
}

Result<TailCopy> MirrorLog::set_aside(Offset offset, Offset end,
                                      LogDirectories& directories) const {
  const TopicPartition& name = replica_->name();
  const auto has_changed = [&] { return facts_of(*replica_).log_end != end || is_sealed(); };
  if (const Status possible = check_can_set_aside(); !possible) return possible.error();
  const MirrorFacts facts = facts_of(*replica_);
  // Compaction may have removed earlier records in favor of those that go now.
  const Offset cut = offset < facts.compacted_end || offset <= facts.log_start ? Offset(0) : offset;
  const Result<RemotePrefix> kept = truncate_remote(cut, /*is_dry_run=*/true);
  if (!kept) return kept.error();
  if (has_changed()) return role_has_changed(name);
  TailCopy copy{cut, end, {}};
  if (const Offset local_start = facts_of(*replica_).local_start; local_start < end) {
    const Result<std::string> path = directories.logs().set_aside(
        name, StrayReason::mirror_diverged, std::max(kept->end, local_start));
    if (!path) return path.error();
    copy.path = *path;
  }
  if (has_changed() || !replica_->control().step_down(kNoLeader, epoch_.next()))
    return role_has_changed(name);
  return copy;
}

void MirrorLog::discard(const TailCopy& copy, LogDirectories& directories) const {
  const MirrorFacts facts = facts_of(*replica_);
  if (!copy.path.empty() && facts.role.is(RoleState::Role::none, epoch_) &&
      facts.log_end == copy.end)
    directories.strays().remove(*replica_->log()->health(), {replica_->name(), copy.path});
}

Status MirrorLog::truncate(const TailCopy& copy, LogDirectories& directories, WallTime now) const {
  const bool has_records = facts_of(*replica_).log_start < copy.end;
  // The remote log comes first, because a leader with a shorter log would continue after it.
  const Result<RemotePrefix> kept = truncate_remote(copy.from, /*is_dry_run=*/false);
  if (!kept) return kept.error();
  if (Status status = truncate_local(*kept, copy.end, now); !status) return status;
  if (has_records)
    log_warn(
        "Truncated the mirror {} from offset {} to {} on an operator's command, because it differs "
        "from its source or lacks its oldest records",
        replica_->name(), copy.end, kept->end);
  return directories.upkeep().finish_truncation(replica_->log());
}

}  // namespace quokka::links
