#include "broker/link/mirror_log.h"

#include <algorithm>
#include <array>

#include "broker/replica/partition_tier.h"
#include "broker/replica/replica_control.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/log.h"
#include "protocol/records/control_record.h"
#include "protocol/records/producer_boundary.h"

namespace quokka::links {
namespace {

Status append_to(Log& log, Bytes batches, WallTime now) {
  const Result<AppendResult> appended = log.append_as_follower(batches, now);
  return appended ? Status() : appended.error();
}

// Followers can only copy batches, so control batches take the last offsets before `end`. There are
// two, because recovery may take a gap before a log's last batch for a flipped bit in its offset.
Status fill(Log& log, Offset end, LeaderEpoch epoch, int64_t timestamp_ms, WallTime now) {
  std::vector<uint8_t> batches;
  for (Offset at = std::max(log.log_end(), end + -2); at < end; at = at.next()) {
    const ProducerBoundary reset = build_producer_boundary({}, at, epoch, timestamp_ms);
    batches.insert(batches.end(), reset.batches.begin(), reset.batches.end());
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
bool extend_backwards(Seal& seal, const Partition& replica, WallTime promoted_at) {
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
  return {replica.control().role_state(shared),
          log.config(),
          log.log_start(),
          std::max(log.log_start(), log.local().start_offset()),
          log.high_watermark(),
          log.log_end(),
          log.producers().oldest_open_transaction().has_value(),
          log.local().active().modified(),
          log.local().active().largest_timestamp()};
}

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
    if (log.log_end() > from) return role_has_changed(replica_->name());
    const std::optional<BatchView> first = BatchCursor(batches).next();
    // Searches by time skip both timestamps. After 0, the first record rolls the segment, so that
    // segment.ms counts from it. Records without timestamps would not, and would expire with the 0.
    const bool rolls = log.log_end() == Offset(0) && first && first->max_timestamp_ms() >= 0;
    const Status filled = fill(log, first ? std::min(from, first->base_offset()) : from, epoch_,
                               rolls ? 0 : kNoTimestamp, now);
    return filled ? append_to(log, batches, now) : filled;
  });
}

Result<Seal> MirrorLog::seal(WallTime promoted_at, WallTime now) const {
  Seal seal;
  bool may_have_begun = false;
  const TopicPartition& name = replica_->name();
  const auto append_boundary = [&](Log& log) {
    std::vector<UnendedTransaction> open;
    for (const ProducerEntry& each : log.producers().entries()) {
      if (each.open_transaction_start.value < 0) continue;
      open.push_back({each.producer_id, each.producer_epoch, each.open_transaction_start, true,
                      std::max(0, each.coordinator_epoch)});
      seal.aborted.push_back(
          {name.partition.value, each.producer_id.value, each.open_transaction_start.value});
    }
    seal.at = log.log_end();
    const int64_t newest_ms = log.local().active().largest_timestamp();
    may_have_begun = newest_ms < 0 || newest_ms >= promoted_at.ms;
    const ProducerBoundary boundary =
        build_producer_boundary(open, seal.at, epoch_, promoted_at.ms);
    seal.end = boundary.end;
    return append_to(log, boundary.batches, now);
  };
  const Status status =
      replica_->append_mirrored(epoch_, Partition::Mirrored::control_batches, append_boundary);
  if (!status) return status.error();
  while (may_have_begun) may_have_begun = extend_backwards(seal, *replica_, promoted_at);
  std::ranges::sort(seal.aborted, {}, &ForcedAbort::first_offset);
  for (const ForcedAbort& each : seal.aborted)
    log_warn(
        "Aborted the transaction of producer {} that began at offset {} of {}: the mirror is "
        "promoted, and has not copied its outcome",
        each.producer_id, each.first_offset, name);
  return seal;
}

Result<std::optional<BatchPrint>> MirrorLog::print_at(Offset offset) const {
  const Result<LogRead> read = find_batch(*replica_, offset, false);
  if (!read) return read.error();
  std::array<uint8_t, kBatchHeaderBytes> header{};
  if (read->slice.length < std::ssize(header)) return std::optional<BatchPrint>();
  if (const Status status = read_slice(read->slice, header); !status) return status.error();
  return BatchView(header).is_v2() ? std::optional(print_of(header)) : std::nullopt;
}

Result<Offset> MirrorLog::plan_truncation(Offset offset) const {
  const Partition::State state = replica_->state();
  if (!state.is_leader || state.leader_epoch != epoch_) return role_has_changed(replica_->name());
  // The controller grants the next leader epoch only while all replicas are online.
  if (state.in_sync < state.replicas)
    return Error{ErrorCode::NOT_ENOUGH_REPLICAS,
                 "Its extra records can be set aside only while all its replicas are in sync."};
  const PartitionLog& shared = *replica_->log();
  const StateLock lock(*shared.mutex);
  Log& log = *shared.log;
  const std::optional<TierRecord>& tier = log.tiering().mark().record();
  if (log.config()->remote_storage_enable &&
      offset < std::max(log.local().active().base_offset(), tier ? tier->remote_end : Offset(0)))
    return invalid_request(
        "Its extra records may be in remote storage. Bring them back with `quokka remote recall`, "
        "which ends the tiering of the topic, and run the command again.");
  // Compaction may have removed earlier records in favor of those that go now.
  const Offset compacted =
      std::max(log.compaction().first_dirty().value_or(Offset(0)), log.compaction().purged().end());
  return offset < compacted || offset <= log.log_start() ? Offset(0) : offset;
}

Status MirrorLog::set_aside(Offset offset, Offset end, LogDirectories& directories,
                            WallTime now) const {
  const TopicPartition& name = replica_->name();
  const PartitionLogPtr& shared = replica_->log();
  const Result<Offset> cut = plan_truncation(offset);
  if (!cut) return cut.error();
  const MirrorFacts before = facts_of(*replica_);
  if (before.log_end != end) return role_has_changed(name);
  const Result<std::string> path =
      before.local_start < before.log_end
          ? directories.logs().set_aside(name, StrayReason::mirror_diverged,
                                         std::max(*cut, before.local_start))
          : Result<std::string>("");
  if (!path) return path.error();
  if (facts_of(*replica_).log_end != end ||
      !replica_->control().step_down(kNoLeader, epoch_.next()))
    return role_has_changed(name);
  {
    const auto pending = shared->health()->activity().compound.begin();
    const MutexLock lock(*shared->mutex);
    Log& log = *shared->log;
    if (!replica_->control().role_state(*shared).is(RoleState::Role::none, epoch_) ||
        log.log_end() != end)
      return role_has_changed(name);
    const Status status = *cut == Offset(0)
                              ? log.truncation().truncate_fully_and_start_at(*cut, now)
                              : log.truncation().truncate_to(*cut, now);
    if (!status) return status;
  }
  if (!path->empty())
    log_warn(
        "Truncated the mirror {} from offset {} to {} on an operator's command, because it differs "
        "from its source",
        name, before.log_end, *cut);
  return directories.upkeep().finish_truncation(shared);
}

}  // namespace quokka::links
