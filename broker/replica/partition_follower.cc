#include "broker/replica/partition_follower.h"

#include <algorithm>

#include <fmt/core.h>

#include "broker/replica/group_commit.h"
#include "broker/replica/replica_space.h"
#include "protocol/base/guard.h"
#include "protocol/base/log.h"
#include "protocol/records/record_batch.h"
#include "protocol/records/visit_records.h"

namespace quokka {

namespace {

// Keeps damage from the leader's disk or from the network out of this log.
Status check_batches(const TopicPartition& name, Bytes batches) {
  BatchCursor cursor(batches);
  while (const auto batch = cursor.next()) {
    if (!batch->crc_is_valid())
      return Error{ErrorCode::CORRUPT_MESSAGE, name.str() + ": the batch at offset " +
                                                   std::to_string(batch->base_offset().value) +
                                                   " from the leader has a wrong CRC"};
  }
  if (cursor.stop() == BatchCursor::Stop::CORRUPT)
    return Error{ErrorCode::CORRUPT_MESSAGE,
                 name.str() + ": records from the leader: " + std::string(cursor.why())};
  return {};
}

// Message formats 0 and 1 store no count.
int64_t count_records(const BatchView& batch) {
  if (batch.is_v2()) return batch.records_count();
  if (!batch.is_compressed()) return 1;
  DecompressionScratch scratch;
  std::vector<uint8_t> plain;
  int64_t count = 0;
  visit_records(batch, {}, scratch, plain, [&](const auto&) { return ++count > 0; });
  return count;
}

// The offset from which the truncation would remove committed records. That happens only after an
// unclean leader election, or when ZooKeeper has lost data.
std::optional<Offset> committed_records_cut(const Follower::Effects& effects, const Log& log) {
  if (log.high_watermark() <= local_log_start(log)) return std::nullopt;
  if (effects.truncate_fully_and_start_at)
    return *effects.truncate_fully_and_start_at < log.log_end() ? std::optional(log.log_start())
                                                                : std::nullopt;
  return effects.truncate_to && *effects.truncate_to < log.high_watermark() ? effects.truncate_to
                                                                            : std::nullopt;
}

// The offset from which the truncation would remove uncommitted records that acks=1 has covered.
std::optional<Offset> acknowledged_records_cut(const Follower::Effects& effects, const Log& log,
                                               Offset acknowledged_end) {
  const std::optional<Offset> cut =
      effects.truncate_fully_and_start_at ? log.high_watermark() : effects.truncate_to;
  return cut && *cut < acknowledged_end ? cut : std::nullopt;
}

// Compaction has removed records in favor of later ones. If those are truncated, as after an
// unclean election, only the leader still has the latest values.
Follower::Effects whole_if_compacted(const Follower::Effects& effects, const Log& log) {
  const Offset compacted =
      std::max(log.compaction().first_dirty().value_or(Offset(0)), log.compaction().purged().end());
  if (!effects.truncate_to || *effects.truncate_to >= std::min(compacted, log.log_end()))
    return effects;
  return {std::nullopt, Offset(0)};
}

// True if the whole ISR may have failed since the last record of this log was written. This replica
// may then have led alone for a long time, with acks=1 records above its high watermark.
bool follows_outage(LeaderEpoch outage_epoch, const Log& log) {
  const LeaderEpoch last = log.epochs().latest();
  return last.value >= 0 && outage_epoch > last;
}

}  // namespace

void sync_cleared_records(LogDirectories& directories,
                          const std::vector<PartitionLogPtr>& were_recreated) {
  std::vector<ReplicaKey> keys;
  for (const PartitionLogPtr& log : were_recreated) {
    StateLock lock(*log->mutex);
    if (log->integrity != LogIntegrity::recreated) keys.push_back(replica_key(*log->log));
  }
  for (const DirectoryHealthPtr& health : directories.directories()) {
    if (health->activity().condition != DiskCondition::responsive) continue;
    for (const ReplicaKey& key : keys)
      if (!directories.logs().directory_of(health).replicas().sync(key)) break;
  }
}

PartitionFollower::PartitionFollower(const TopicPartition& name, const PartitionLogPtr& log,
                                     Follower* const& following, ParkedRequests& parked,
                                     LogDirectories& directories, Loop& clock)
    : name_(name),
      log_(log),
      directories_(directories),
      clock_(clock),
      following_(following),
      parked_(parked) {}

std::optional<FetchFrom> PartitionFollower::fetch_from() const {
  StateLock lock(*log_->mutex);
  const Log& log = *log_->log;
  if (!following_ || log.files().fenced() || log.files().health()->hangs() ||
      (guard_on("durable follower") && is_unsynced(log)))
    return std::nullopt;
  const LeaderEpoch last = log.epochs().latest();
  const LeaderEpoch leader_epoch = following_->leader_epoch();
  const bool forgot_epochs = following_->forgot_epochs();
  // Records that were copied from the leader in this epoch need no comparison with its log. The
  // comparison could even fail: if ZooKeeper was rebuilt, the older epochs there may not ascend.
  const bool is_copy = guard_on("H21 f") && following_->end_is_leaders() && last != leader_epoch;
  return FetchFrom{leader_epoch,
                   log.log_end(),
                   forgot_epochs || is_copy ? LeaderEpoch() : last,
                   log.log_start(),
                   (last.value < 0 || forgot_epochs) && log.log_end() > log.high_watermark(),
                   replica_level(name_, log.files().health()->space().level()),
                   has_doubtful_start(*following_, log)};
}

// A log without records and epochs may have diverged from its leader's below its own start. It
// would then lack the leader's records in between, and they would be lost when this replica leads.
bool PartitionFollower::has_doubtful_start(const Follower& follower, const Log& log) const {
  const LeaderEpoch epoch = follower.leader_epoch();
  return !is_in_isr_ && matched_epoch_.load() != epoch && start_checked_in_.load() != epoch &&
         log.log_start().value > 0 && log.log_start() == log.log_end() &&
         log.epochs().latest().value < 0;
}

bool PartitionFollower::await_sync(AckCallback done) {
  StateLock lock(*log_->mutex);
  const LogFiles& files = log_->log->files();
  if (!following_ || files.fenced()) return false;
  if (!is_unsynced(*log_->log) && !files.health()->hangs()) return false;
  parked_.park_until_flushed({log_->log->log_end(), ParkedRequests::kNever, std::move(done)});
  return true;
}

void PartitionFollower::on_in_sync() {
  is_in_isr_ = true;
  {
    StateLock lock(*log_->mutex);
    Log& log = *log_->log;
    // A higher offset was learned from an earlier leader, whose records this log does not have.
    log.compaction().purged().limit_to(log.log_end());
    purge_detector_.reset();
  }
  if (log_->integrity == LogIntegrity::recreated) was_recreated_ = true;
  if (log_->integrity.exchange(LogIntegrity::intact) == LogIntegrity::intact) return;
  directories_.upkeep().store_record_soon(log_);
  end_outdated_log();
}

void PartitionFollower::on_disk_recovered() {
  ReleasedRequests released;
  {
    StateLock lock(*log_->mutex);
    // Only the fetcher can be parked on a follower. It is safe to wake, because it checks again
    // whether the log is flushed.
    const Offset end = log_->log->log_end();
    if (following_) parked_.release_flushed(end, end, released);
  }
  released.notify();
  if (log_->integrity == LogIntegrity::intact) end_outdated_log();
}

Status PartitionFollower::store_integrity() {
  if (log_->integrity == LogIntegrity::recreated) return directories_.upkeep().store_record(log_);
  if (!was_recreated_) return {};
  if (Status status = directories_.upkeep().store_record(log_); !status) return status;
  sync_cleared_records(directories_, {log_});
  was_recreated_ = false;
  return {};
}

void PartitionFollower::prepare_append(LeaderEpoch sent_under, Bytes batches,
                                       Offset leader_high_watermark) {
  if (log_->integrity != LogIntegrity::recreated) return;
  Offset last;
  for (BatchCursor cursor(batches); const auto batch = cursor.next();) last = batch->last_offset();
  if (last.value < leader_high_watermark.value - 1 || !check_batches(name_, batches)) return;
  {
    StateLock lock(*log_->mutex);
    if (!check_epoch(sent_under)) return;
    was_recreated_ = true;
    LogIntegrity expected = LogIntegrity::recreated;
    log_->integrity.compare_exchange_strong(expected, LogIntegrity::unverified);
  }
  directories_.upkeep().store_record_soon(log_);
}

Status PartitionFollower::refuse_if_hanging() const {
  const DirectoryHealthPtr health = log_->health();
  if (!health->hangs()) return {};
  return Error{ErrorCode::KAFKA_STORAGE_ERROR, "log directory " + health->path() + " hangs"};
}

void PartitionFollower::end_outdated_log() {
  if (log_->health()->hangs()) return;
  std::string outdated;
  bool is_replaced = false;
  {
    StateLock lock(*log_->mutex);
    outdated = std::exchange(outdated_log_, {});
    // A replica can be elected before it learns that it has joined the ISR.
    is_replaced = (following_ || has_caught_up_) && outage_epoch_.load() <= outdated_in_;
  }
  if (outdated.empty()) return;
  if (!is_replaced) {
    return log_warn(
        "Keeping the outdated log of {} in {}: the leader failed during the new copy, so the "
        "partition may lack some of its records",
        name_, outdated);
  }
  const int64_t restore_mark = directories_.deletion_hold().restore_mark();
  if (!keeps_everything()) return directories_.strays().remove(*log_->health(), {name_, outdated});
  directories_.strays().remove_unless_restored({name_, outdated}, restore_mark);
}

Offset PartitionFollower::log_end() const {
  StateLock lock(*log_->mutex);
  return log_->log->log_end();
}

bool PartitionFollower::begin_before_the_end(Bytes batches) const {
  const auto first = BatchCursor(batches).next();
  StateLock lock(*log_->mutex);
  const Offset end = log_->log->log_end();
  return first && first->base_offset() < end && first->last_offset() >= end;
}

bool PartitionFollower::detect_missed_purge(PurgeSource source, Bytes batches,
                                            Offset leader_high_watermark) {
  PurgeDetector::Response response{source.leader, {}, {}};
  {
    StateLock lock(*log_->mutex);
    const Log& log = *log_->log;
    response.from = response.end = log.log_end();
    // A log that has reached the high watermark may be in the ISR, and misses no compaction.
    if (!log.config()->cleanup_compact || log.log_end() >= leader_high_watermark) {
      purge_detector_.reset();
      return false;
    }
  }
  response.reports_purges = source.reports_purges || source.purged_end.value > 0;
  for (BatchCursor cursor(batches); const auto batch = cursor.next();) {
    const int64_t offsets = batch->next_offset() - std::min(response.end, batch->base_offset());
    if (!source.reports_purges)
      response.missing_offsets += std::max<int64_t>(0, offsets - count_records(*batch));
    response.end = batch->next_offset();
  }
  response.high_watermark = leader_high_watermark;
  // A corrupt batch can look like a gap in the offsets. append_fetched() rejects that batch.
  if (response.missing_offsets > 0 && !check_batches(name_, batches)) return false;

  StateLock lock(*log_->mutex);
  const Log& log = *log_->log;
  const Offset purged_end = log.compaction().purged().end();
  // A producer may have dated a record in the future.
  const int64_t newest =
      std::min(log.local().active().largest_timestamp(), log.local().active().modified().ms);
  const int64_t retention_ms = std::min(log.config()->delete_retention_ms, INT64_MAX / 1000);
  const bool must_copy = purge_detector_.must_copy_again(
      response,
      {.is_empty = log.log_start() == log.log_end(),
       .is_unfinished_copy = log_->integrity == LogIntegrity::recreated &&
                             purged_end > log.log_end() && source.purged_end.value <= 0,
       // The retention may have been lower before the last change of the config.
       .is_recent = newest > std::max<int64_t>(0, log.config()->changed_ms) &&
                    std::abs(clock_.wall_now().ms - newest) < retention_ms,
       .delete_retention = Duration::millis(retention_ms)},
      clock_.now());
  // This replica may lead later, and must then report the gaps as purges. The high watermark also
  // covers the gaps of the next responses, which saves an fsync for each.
  const bool has_unreported_gaps = response.missing_offsets > 0 && !response.reports_purges;
  // A copy that may have missed a purge is stored as recreated, with a purged offset beyond its log
  // end offset. After a restart, it then still counts as unfinished.
  const bool has_doubts = purge_detector_.has_doubts();
  if (has_doubts) log_->integrity = LogIntegrity::recreated;
  const bool raises =
      !must_copy && (has_unreported_gaps || has_doubts) && response.end >= purged_end;
  assumed_purged_end_ = raises ? leader_high_watermark : Offset(0);
  return must_copy;
}

Result<Offset> PartitionFollower::batch_base(Offset offset) const {
  std::optional<ReadPlan> plan;
  {
    MutexLock lock(*log_->mutex);
    auto planned = log_->log->reader().plan_read(
        {.offset = offset, .end = log_->log->log_end(), .bytes_max = 1, .min_one_message = true});
    if (!planned) return planned.error();
    plan = *std::move(planned);
  }
  const auto read = plan->run();
  if (!read) return read.error();
  return read->base_offset;
}

Result<Follower::AroundTheEnd> PartitionFollower::look_around_the_end(Offset leaders_base) const {
  const auto [log_start, log_end] = [&] {
    MutexLock lock(*log_->mutex);
    return std::pair(local_log_start(*log_->log), log_->log->log_end());
  }();
  if (log_start == log_end) return Follower::AroundTheEnd{leaders_base, log_end, true};
  const auto own = batch_base(std::max(leaders_base, log_start));
  if (!own) return own.error();
  const auto last = batch_base(Offset(log_end.value - 1));
  if (!last) return last.error();
  if (*last <= log_start) return Follower::AroundTheEnd{leaders_base, *own, true};
  const auto before = batch_base(Offset(last->value - 1));
  if (!before) return before.error();
  return Follower::AroundTheEnd{leaders_base, *own, *before < *last};
}

Status PartitionFollower::append_around_the_end(LeaderEpoch sent_under, Bytes batches,
                                                Offset leader_high_watermark,
                                                Offset leader_log_start, Offset leader_purged_end) {
  // The CRC covers the length of the batch in offsets, so at most one batch of the log is at stake.
  if (const Status status = check_batches(name_, batches); !status) return status;
  const auto first = BatchCursor(batches).next();
  if (!first) return {};
  const Offset base = first->base_offset();
  const auto around = look_around_the_end(base);
  if (!around) return around.error();
  bool refused = false;
  const Status cut = truncate(sent_under, [&](const Follower& follower, const Log& log) {
    const auto effects = follower.on_batch_around_the_end(
        *around, {log.log_start(), log.log_end(), log.high_watermark(), {}});
    refused = effects.refused;
    return effects;
  });
  if (refused) {
    return Error{
        ErrorCode::CORRUPT_MESSAGE,
        fmt::format(
            "{}: the leader sends offsets {} to {} as one batch, and this replica's committed "
            "records end inside it, at {}. One of the two logs is damaged, and neither is "
            "truncated: if it is this one, stop this broker and delete the partition's directory, "
            "which is then copied again from the leader; if it is the leader's, make another "
            "replica the leader first",
            name_.str(), base.value, first->last_offset().value, log_end().value)};
  }
  if (!cut || log_end() != base) return cut;
  return append_fetched(sent_under, batches, leader_high_watermark, leader_log_start,
                        leader_purged_end);
}

Status PartitionFollower::append_fetched(LeaderEpoch sent_under, Bytes batches,
                                         Offset leader_high_watermark, Offset leader_log_start,
                                         Offset leader_purged_end) {
  if (batches.empty()) return on_empty_fetch(sent_under, leader_high_watermark, leader_log_start);
  prepare_append(sent_under, batches, leader_high_watermark);
  Status status = check_batches(name_, batches);
  if (status) status = store_integrity();
  const Offset purged_end = std::max(leader_purged_end, assumed_purged_end_.load());
  if (status && purged_end.value > 0 && guard_on("E6")) {
    status = directories_.upkeep().record_purge(log_, purged_end);
    if (status) assumed_purged_end_ = Offset(0);
  }
  if (!status) return status;
  bool flush = false;
  ReleasedRequests released;
  {
    const auto pending = log_->begin_append();
    MutexLock lock(*log_->mutex);
    if (status = check_epoch(sent_under); !status) return status;
    const Result<AppendResult> result = log_->log->append_as_follower(batches, clock_.wall_now());
    // A failed append keeps the batches before the rejected one, and they need their flush too.
    flush = claim_flush(*log_);
    // The replica may have been stopped during the write.
    status = result ? check_epoch(sent_under) : Status(result.error());
    if (status) {
      following_->on_appended();
      status = follow_offsets(leader_high_watermark, leader_log_start, released);
    }
  }
  if (flush) directories_.upkeep().flush_soon(log_);
  released.notify();
  return status;
}

Status PartitionFollower::on_empty_fetch(LeaderEpoch sent_under, Offset leader_high_watermark,
                                         Offset leader_log_start) {
  Status status;
  ReleasedRequests released;
  {
    StateLock lock(*log_->mutex);
    status = check_epoch(sent_under);
    if (status) status = follow_offsets(leader_high_watermark, leader_log_start, released);
  }
  released.notify();
  return status;
}

Status PartitionFollower::check_epoch(LeaderEpoch sent_under) const {
  if (following_ && (!guard_on("H7 a") || following_->accepts(sent_under))) return {};
  return Error{ErrorCode::FENCED_LEADER_EPOCH,
               name_.str() + ": the leader changed while the fetch was in flight"};
}

Status PartitionFollower::follow_offsets(Offset leader_high_watermark, Offset leader_log_start,
                                         ReleasedRequests& released) {
  Log& log = *log_->log;
  following_->on_leaders_high_watermark(leader_high_watermark);
  matched_epoch_ = following_->leader_epoch();
  if (leader_high_watermark >= log_->acks.end) log_->acks = {};
  has_caught_up_ = log.log_end() >= leader_high_watermark;
  const Offset high_watermark = Follower::high_watermark(leader_high_watermark, log.log_end());
  if (high_watermark > log.high_watermark()) {
    log.set_high_watermark(high_watermark);
    parked_.release_consumers(released);
  }
  following_->on_log_start_due(std::min(leader_log_start, log.high_watermark()));
  return follow_log_start();
}

Status PartitionFollower::follow_log_start() {
  Log& log = *log_->log;
  const bool is_due = following_ && following_->due_log_start() > log.log_start() &&
                      !log.tiering().mark().is_disputed();
  // The leader may not have noticed a restore of ZooKeeper, and applied the backup's retention.
  has_held_log_start_ = is_due && keeps_everything();
  if (!is_due || has_held_log_start_) return {};
  return log.retention().raise_log_start(following_->due_log_start());
}

void PartitionFollower::apply_held_log_start() {
  if (!has_held_log_start_ || keeps_everything()) return;
  StateLock lock(*log_->mutex);
  (void)follow_log_start();
}

template <class Truncation>
Status PartitionFollower::keep_committed(Truncation decide) {
  if (Status status = refuse_if_hanging(); !status) return status;
  std::optional<Offset> from;
  StrayReason reason = StrayReason::committed_truncated;
  const int64_t restore_mark = directories_.deletion_hold().restore_mark();
  {
    MutexLock lock(*log_->mutex);
    if (!following_) return {};
    const Follower::Effects effects = decide(*following_, *log_->log);
    const Log& log = *log_->log;
    from = committed_records_cut(effects, log);
    if (!from && effects.truncate_to && follows_outage(outage_epoch_, log)) {
      from = effects.truncate_to;
      reason = StrayReason::tail_after_outage;
    } else if (!from) {
      from = acknowledged_records_cut(effects, log, log_->acks.end);
      reason = from ? StrayReason::acknowledged_tail : StrayReason::tail_after_restore;
      if (keeps_everything())
        from = effects.truncate_fully_and_start_at ? local_log_start(log) : effects.truncate_to;
    }
    if (!guard_on("H1 b") || !from || std::max(*from, local_log_start(log)) >= log.log_end())
      return {};
  }
  const Result<std::string> path = directories_.logs().set_aside(name_, reason, from);
  if (!path) return path.error();
  if (reason == StrayReason::tail_after_restore)
    directories_.strays().remove_unless_restored({name_, *path}, restore_mark);
  return {};
}

template <class Truncation>
Status PartitionFollower::truncate(LeaderEpoch sent_under, Truncation decide) {
  if (const Status kept = keep_committed(decide); !kept) return kept;
  return truncate_without_copy(sent_under, decide);
}

template <class Truncation>
Status PartitionFollower::truncate_without_copy(LeaderEpoch sent_under, Truncation decide) {
  if (Status status = refuse_if_hanging(); !status) return status;
  const auto pending = log_->health()->activity().compound.begin();
  {
    MutexLock lock(*log_->mutex);
    if (following_ && following_->accepts(sent_under)) {
      const Follower::Effects effects = decide(*following_, *log_->log);
      if (effects.truncate_fully_and_start_at && committed_records_cut(effects, *log_->log))
        log_->integrity = LogIntegrity::recreated;
    }
  }
  if (Status status = store_integrity(); !status) return status;
  {
    MutexLock lock(*log_->mutex);
    if (!following_ || (guard_on("H7 b") && !following_->accepts(sent_under)))
      return Error{ErrorCode::FENCED_LEADER_EPOCH,
                   name_.str() + ": the leader changed while the fetch was in flight"};
    Log& log = *log_->log;
    const Follower::Effects effects = decide(*following_, log);
    following_->on_truncated();
    has_caught_up_ = false;
    const WallTime now = clock_.wall_now();
    Status status;
    if (effects.truncate_fully_and_start_at) {
      if (committed_records_cut(effects, log)) log_->integrity = LogIntegrity::recreated;
      status =
          log.truncation().truncate_fully_and_start_at(*effects.truncate_fully_and_start_at, now);
    } else if (effects.truncate_to) {
      status = log.truncation().truncate_to(*effects.truncate_to, now);
    }
    if (!status) return status;
    log_->acks.end = std::min(log_->acks.end, log.log_end());
  }
  return directories_.upkeep().finish_truncation(log_);
}

template <class Truncation>
Status PartitionFollower::truncate_uncompacted(LeaderEpoch sent_under, Truncation decide) {
  const auto widened = [&](const Follower& follower, const Log& log) {
    return whole_if_compacted(decide(follower, log), log);
  };
  // The leader has the records before the cut, so they need no copy if the disk is short of room.
  const Status kept =
      keeps_everything() || has_room_for_copy() ? keep_committed(widened) : keep_committed(decide);
  return kept ? truncate_without_copy(sent_under, widened) : kept;
}

Status PartitionFollower::truncate_diverging(LeaderEpoch sent_under, EpochEnd leader,
                                             Offset leader_start) {
  const auto decide = [&](const Follower& follower, const Log& log) {
    return follower.on_diverging(leader, {log.log_start(), log.log_end(), log.high_watermark(),
                                          log.reader().end_of_epoch(leader.epoch)});
  };
  // Retention moves the start of the leader's first epoch, so the logs may diverge before it. After
  // an unclean election, the records in between exist only here, and must be set aside too.
  bool may_diverge_earlier = leader.end_offset.value > 0 && leader.end_offset <= leader_start;
  {
    StateLock lock(*log_->mutex);
    may_diverge_earlier = may_diverge_earlier && follows_outage(outage_epoch_, *log_->log) &&
                          local_log_start(*log_->log) < leader.end_offset;
  }
  if (!may_diverge_earlier) return truncate_uncompacted(sent_under, decide);
  const auto everything = [](const Follower&, const Log& log) {
    return Follower::Effects{local_log_start(log), {}};
  };
  const Status kept = has_room_for_copy()
                          ? keep_committed(everything)
                          : Error{ErrorCode::KAFKA_STORAGE_ERROR,
                                  "the free space is less than twice the size of the log"};
  if (!kept)
    return Error{
        kept.code(),
        "this replica may have records that its leader never had, and cannot set them aside: " +
            kept.error().message +
            ". It stays out of the ISR. Correct that, or stop the broker and move the partition's "
            "directory out of the log directory"};
  return truncate_without_copy(sent_under, [&](const Follower& follower, const Log& log) {
    return whole_if_compacted(decide(follower, log), log);
  });
}

bool PartitionFollower::has_room_for_copy() const {
  int64_t bytes = 0;
  Disk* disk = nullptr;
  {
    StateLock lock(*log_->mutex);
    bytes = log_->log->local().size_bytes();
    disk = &log_->log->files().disk();
  }
  const Result<DiskSpace> space = disk->space(log_->health()->path());
  const int64_t reserve = log_->health()->space().status().reserve_bytes;
  return space && (space->free_bytes - reserve) / 2 > bytes;
}

// The leader may fail for good during the new copy, and the old log is then all that is left.
Status PartitionFollower::keep_outdated_log(LeaderEpoch sent_under, bool is_required) {
  {
    StateLock lock(*log_->mutex);
    if (!outdated_log_.empty()) return {};  // the log is an unfinished new copy
  }
  const Result<std::string> path =
      has_room_for_copy()
          ? directories_.logs().set_aside(name_, StrayReason::outdated_copy, Offset(0))
          : Error{ErrorCode::KAFKA_STORAGE_ERROR, "the disk has too little free space"};
  if (!path) {
    if (is_required || keeps_everything()) return path.error();
    log_warn("Keeping no copy of the outdated log of {}: {}", name_, path.error().message);
    return {};
  }
  StateLock lock(*log_->mutex);
  outdated_log_ = *path;
  outdated_in_ = sent_under;
  return {};
}

Status PartitionFollower::copy_again(LeaderEpoch sent_under) {
  log_warn(
      "Replicating {} again from its start: the log ends at offset {}, and the leader's compaction "
      "may have removed later tombstones or transaction markers. This happens when a replica is "
      "away for longer than delete.retention.ms. If it repeats, raise that config above the time "
      "that the copy takes",
      name_, log_end());
  if (Status kept = keep_outdated_log(sent_under, false); !kept) return kept;
  return truncate_without_copy(sent_under, [&](const Follower&, const Log&) {
    log_->integrity = LogIntegrity::recreated;
    return Follower::Effects{std::nullopt, Offset(0)};
  });
}

Status PartitionFollower::copy_again_if_room(LeaderEpoch sent_under) {
  bool is_partial_copy = false;  // Such a log has no records of its own.
  {
    StateLock lock(*log_->mutex);
    is_partial_copy = log_->integrity == LogIntegrity::recreated &&
                      (purge_detector_.has_doubts() ||
                       log_->log->compaction().purged().end() > log_->log->log_end());
  }
  const Status kept = is_partial_copy ? Status() : keep_outdated_log(sent_under, true);
  if (kept) return copy_again(sent_under);
  return Error{kept.code(),
               "this replica may have missed tombstones or transaction markers, and cannot keep "
               "its old log during a new copy: " +
                   kept.error().message +
                   ". It stays out of the ISR. Free twice its size on the disk, or move it to "
                   "another broker"};
}

Status PartitionFollower::truncate_out_of_range(LeaderEpoch sent_under, Offset leader_start,
                                                Offset leader_end) {
  const auto decide = [&](const Follower& follower, const Log& log) {
    if (follower.accepts(sent_under) && has_doubtful_start(follower, log) &&
        leader_start < log.log_start()) {
      log_->integrity = LogIntegrity::recreated;
      return Follower::Effects{std::nullopt, leader_start};
    }
    return follower.on_out_of_range(leader_start, leader_end,
                                    {log.log_start(), log.log_end(), log.high_watermark(), {}});
  };
  Status status = truncate_uncompacted(sent_under, decide);
  const StateLock lock(*log_->mutex);
  if (status && log_->log->log_start() <= leader_start) start_checked_in_ = sent_under;
  return status;
}

Status PartitionFollower::restart_after(LeaderEpoch sent_under, const RemotePrefix& remote) {
  const Status kept = keep_committed([&](const Follower& follower, const Log& log) {
    const bool discards = follower.accepts(sent_under) && remote.end > log.log_end() &&
                          log.config()->remote_storage_enable;
    return discards ? Follower::Effects{std::nullopt, remote.end} : Follower::Effects();
  });
  if (!kept) return kept;
  if (Status status = store_integrity(); !status) return status;
  const auto pending = log_->health()->activity().compound.begin();
  {
    MutexLock lock(*log_->mutex);
    while (log_->log->flusher().flushing()) log_->await_flush_event();
    if (Status status = check_epoch(sent_under); !status) return status;
    Log& log = *log_->log;
    if (remote.end <= log.log_end()) return {};  // the leader has recalled the records meanwhile
    if (!log.config()->remote_storage_enable)
      return invalid_config("the leader uses tiered storage, but it is not enabled on this broker");
    following_->on_truncated();
    has_caught_up_ = false;
    if (Status status = log.truncation().restart_after(remote, clock_.wall_now()); !status)
      return status;
  }
  log_info("Replicating {} from offset {}: the records from offset {} on are in remote storage",
           name_, remote.end, remote.log_start);
  return directories_.upkeep().finish_truncation(log_);
}

Status PartitionFollower::truncate_without_epochs(LeaderEpoch sent_under) {
  return truncate(sent_under, [&](const Follower& follower, const Log& log) {
    return follower.on_no_epochs({log.log_start(), log.log_end(), log.high_watermark(), {}});
  });
}

}  // namespace quokka
