#include "broker/log/log.h"

#include <algorithm>

#include "broker/log/batch_place.h"
#include "broker/log/log_names.h"
#include "broker/log/producer_batches.h"
#include "broker/producer/producer_snapshot.h"
#include "protocol/base/guard.h"
#include "protocol/base/per_loop.h"
#include "protocol/records/producer_era.h"

namespace quokka {

Log::Log(Disk& disk, Opening opening)
    : jitter_draw_(opening.jitter_draw),
      config_(with_own_count(std::move(opening.config))),
      files_(disk, std::move(opening.partition), std::move(opening.health),
             std::make_shared<LogPlace>(std::move(opening.directory), std::move(opening.open_segments)), opening.is_elsewhere),
      producers_({config_->producers_max, config_->producer_id_expiration_ms}) {
  compaction_.set_first_dirty(opening.first_dirty);
  // Kafka and earlier releases do not record what they purge, but it lies in the compacted part.
  compaction_.purged().raise_end(opening.first_dirty.value_or(Offset(0)));
}

Log::~Log() = default;

void Log::set_config(LogConfigPtr config) {
  config = tier_mark_.apply(std::move(config), log_start() < local_.start_offset(), files_.health()->deletion_hold());
  if (config != tier_mark_.wanted() && *config == *config_) return;
  if (config_->remote_storage_enable && !config->remote_storage_enable) {
    offsets_.on_deleted_below(local_.start_offset());
    set_high_watermark(high_watermark());  // a checkpointed one may be below the new start
  }
  config_ = with_own_count(std::move(config));
  producers_.set_limits({config_->producers_max, config_->producer_id_expiration_ms});
}

Status Log::refuse_append() const {
  if (has_ended_appends_) return Error{ErrorCode::KAFKA_STORAGE_ERROR, "the log of " + files_.partition().str() + " is closed, because the broker stops"};
  if (truncation_.awaits_sync() && !files_.fenced())
    return Error{ErrorCode::KAFKA_STORAGE_ERROR, "the truncation or recovery of " + files_.partition().str() + " is not durable yet"};
  return files_.refuse_if_fenced();
}

Result<AppendResult> Log::add_as_leader(BatchToAppend& batch, LeaderEpoch leader_epoch, AppendOrigin origin, WallTime now, TransactionGuard guard,
                                        AppendRun& run) {
  if (auto status = refuse_append(); !status) return status.error();
  const BatchView view = batch.view();
  AppendResult result;
  result.log_start = log_start();
  if (view.has_producer_id() && !run.is_continued_by(view)) {
    // What the log knows of the producer must include the batches before this one.
    if (auto status = write(run, now); !status) return status.error();
    if (view.is_control()) {
      if (const auto marker = transaction_marker(view))
        if (auto status = producers_.check(*marker); !status) return status.error();
    } else {
      const bool needs_digest = view.is_transactional() || guard.sender.reuses_sequences();
      auto verdict = producers_.check(producer_batch(view, needs_digest ? digest_of_batch(view) : 0), origin, guard);
      if (!verdict) return verdict.error();
      if (const auto& known = verdict->duplicate_of) {
        result.base_offset = verdict->is_earlier ? Offset() : known->base_offset();
        result.last_offset = known->last_offset;
        result.log_append_time = verdict->is_earlier ? -1 : known->timestamp;
        result.log_end = log_end();
        result.duplicate = true;
        return result;
      }
    }
  }
  const auto bytes = static_cast<int64_t>(view.size());
  if (bytes > config_->segment_bytes)
    return Error{ErrorCode::RECORD_LIST_TOO_LARGE, "a batch of " + std::to_string(bytes) + " bytes does not fit into a segment of " +
                                                       std::to_string(config_->segment_bytes) + " (segment.bytes) of " + files_.partition().str()};
  const Offset base = run.empty() ? log_end() : run.extent().last_offset.next(), last = base + view.last_offset_delta();
  auto rolled = make_room(view, base, last, now, run);
  if (!rolled) return rolled.error();
  result.rolled = *rolled;
  batch.assign(base, leader_epoch);
  run.add(batch.view());
  result.base_offset = base;
  result.last_offset = last;
  result.log_append_time = batch.log_append_time_ms();
  result.log_end = last.next();
  return result;
}

Result<bool> Log::make_room(const BatchView& batch, Offset base, Offset last, WallTime now, AppendRun& run) {
  if (!must_roll(run.extent_with(batch, last), now)) return false;
  // Batches that wait to be written belong to the old segment, so they are written before the log rolls.
  if (auto status = write(run, now); !status) return status.error();
  // A gap that a follower copies goes into the new segment, because recovery takes a gap before an unflushed roll for a lost tail.
  const bool fits = guard_on("H71 b") && last - log_end() <= INT32_MAX;
  if (auto status = local_.roll_at(fits ? log_end() : base, producers_, now); !status) return status.error();
  return true;
}

Result<AppendResult> Log::append_as_follower(Bytes batches, WallTime now) {
  if (auto status = refuse_append(); !status) return status.error();
  AppendResult result;
  result.log_start = log_start();
  Offset next = log_end();
  AppendRun run;
  BatchCursor cursor(batches);
  while (const auto batch = cursor.next()) {
    if (batch->base_offset() < next || batch->last_offset() < batch->base_offset()) {
      // What came before it is good and stays.
      if (auto status = write(run, now); !status) return status.error();
      return Error{ErrorCode::OFFSET_OUT_OF_RANGE, "the leader of " + files_.partition().str() + " sent offset " +
                                                       std::to_string(batch->base_offset().value) + ", which is below the log end offset " +
                                                       std::to_string(next.value)};
    }
    if (batch->base_offset() != next && looks_like_flipped_bit(batch->base_offset(), next))
      if (auto status = mark_gaps(); !status) return status.error();
    auto rolled = make_room(*batch, batch->base_offset(), batch->last_offset(), now, run);
    if (!rolled) return rolled.error();
    result.rolled = result.rolled || *rolled;
    run.add(*batch);
    if (result.base_offset.value < 0) result.base_offset = batch->base_offset();
    next = batch->next_offset();
  }
  if (auto status = write(run, now); !status) return status.error();
  if (cursor.stop() == BatchCursor::Stop::CORRUPT)
    return Error{ErrorCode::CORRUPT_MESSAGE, "the leader of " + files_.partition().str() + " sent an invalid record batch: " + std::string(cursor.why())};
  result.last_offset = Offset(next.value - 1);
  result.log_end = log_end();
  return result;
}

Status Log::mark_gaps() {
  if (has_marked_gaps_ || config_->cleanup_compact || !guard_on("M2")) return {};
  const Status status = files_.while_blocking([this, segments = local_.segments(), synced = local_.recovery_point()]() -> Status {
    // The fsync of the directory also makes recent rolls durable. In a log with gaps, recovery may
    // not notice that the segment before such a roll has lost its tail.
    for (const SegmentPtr& segment : *segments) {
      if (!segment->sealed() || segment->seal()->next_offset <= synced) continue;
      const auto rolled = segment->file();
      if (const Status flushed = rolled ? (*rolled)->sync() : rolled.error(); !flushed) return flushed;
    }
    const auto file = files_.disk().open(files_.path_of(kGapsFile), Disk::Open::create);
    return file ? files_.disk().sync_directory(files_.directory()) : file.error();
  });
  has_marked_gaps_ = status.ok();
  return status ? status : files_.refuse(status.error());
}

void Log::assign_epoch(LeaderEpoch epoch) {
  epochs_.lead(epoch, log_end());
  producers_.enter_era(era_of(epoch), epochs().era_start());
}

// segment.bytes, segment.ms (or max.compaction.lag.ms) by the timestamps of batches (by the wall clock where they have none), full indexes, and
// offsets that no longer fit 32 bits relative to the segment's base.
bool Log::must_roll(const AppendRun::Extent& extent, WallTime now) const {
  if (guard_on("H64 a") && extent.last_offset - local_.active().base_offset() > INT32_MAX) return true;
  if (local_.active().bytes() == 0 && extent.batches == 1) return false;
  if (local_.active().bytes() + extent.bytes > config_->segment_bytes) return true;
  if (local_.active().indexes_full(config_->segment_index_bytes)) return true;
  const int64_t jitter_max = std::min(config_->segment_jitter_ms, config_->segment_ms);
  const int64_t jitter = jitter_max <= 0 ? 0 : static_cast<int64_t>(jitter_draw_ % static_cast<uint64_t>(jitter_max));
  const int64_t first = local_.active().first_timestamp().value_or(extent.first_timestamp);
  const int64_t waited = first >= 0 ? extent.max_timestamp - first : now.ms - local_.active().created().ms;
  return waited > config_->roll_ms() - jitter;
}

Status Log::write(AppendRun& run, WallTime now) {
  if (run.empty()) return run.failure();
  // A write that found no descriptor does not fence the log. Later batches must not take the offsets that were assigned to the failed ones.
  run.on_written(run.failure() ? write_parts(run.parts(), now) : run.failure());
  return run.failure();
}

Status Log::write_parts(std::span<const Bytes> parts, WallTime now) {
  if (!guard_on("H44")) note_batch(*BatchCursor(parts.front()).next(), {});
  const auto write_to_file = [this, parts, &file = *local_.active().file(), at = local_.active().bytes()] {
    const Status status = file.write_parts_at(parts, at);
    int64_t bytes = 0;
    for (const Bytes part : parts) bytes += std::ssize(part);
    files_.health()->space().on_appended(files_.disk(), bytes);
    return status;
  };
  if (auto status = files_.while_blocking(write_to_file); !status)
    return guard_on("H61 a") ? undo_write(status.error()) : status.error();
  // From here on nothing can fail: the end moves with the bytes, and producer state and epochs with it.
  local_.changes().on_active_changed();
  std::optional<BatchView> batch;
  for (const Bytes part : parts) {
    BatchCursor cursor(part);
    while (const auto behind = cursor.next()) {
      if (batch) note_batch(*batch, behind->leader_epoch());
      batch = behind;
    }
  }
  if (batch) note_batch(*batch, {});
  local_.active().set_modified(now);
  return {};
}

// A write that fills the disk can leave whole batches beyond the log end. Other batches will get their offsets in the same leader epoch, so no replica
// would notice if a power failure brought them back. Their removal must therefore be durable before the next append.
Error Log::undo_write(const Error& error) {
  if (error.code != kOutOfSpace || !guard_on("S2")) return files_.refuse(error);
  const Status undone = files_.while_blocking([&file = *local_.active().file(), end = local_.active().bytes()]() -> Status {
    const Result<int64_t> size = file.size();
    if (!size) return size.error();
    if (*size == end) return {};
    const Status truncated = file.truncate(end);
    return truncated ? file.sync() : truncated;
  });
  return undone ? files_.refuse(error) : files_.fail(undone.error());
}

void Log::note_batch(const BatchView& batch, LeaderEpoch behind) {
  local_.active().on_written({batch.base_offset(), batch.last_offset(), static_cast<int32_t>(batch.size()), batch.max_timestamp_ms()},
                     config_->index_interval_bytes);
  const int32_t era_before = era_of(epochs().latest());
  epochs_.on_batch(batch, behind);
  if (const int32_t era = era_of(epochs().latest()); era > era_before) producers_.enter_era(era, epochs().era_start());
  const auto completed = apply_to_producers(batch, producers_);
  if (completed && completed->aborted)
    local_.active().on_aborted({completed->producer_id, completed->first_offset, completed->last_offset, completed->last_stable_offset});
}

Status Log::roll(WallTime now) {
  if (auto status = files_.refuse_if_fenced(); !status) return status.error();
  if (local_.active().bytes() == 0) return {};
  return local_.roll_at(log_end(), producers_, now);
}

Status Log::skip_to(Offset offset, WallTime now) {
  if (auto status = files_.refuse_if_fenced(); !status) return status;
  return offset > log_end() ? local_.roll_at(offset, producers_, now) : Status();
}

void Log::take_over(Log& original) {
  config_ = original.config_;
  tier_mark_.take_over(original.tier_mark_);
  epochs_.take_over(original.epochs_);
  // A copy does not know producers whose batches are gone, nor what verifications are under way.
  producers_ = std::exchange(original.producers_, ProducerStates());
  producer_recovery_.set_loaded_at(original.producer_recovery_.loaded_at());
  if (log_end() > Offset(0))
    local_.changes().add_snapshot({segment_file_name(log_end(), ".snapshot"), encode_producer_snapshot(producers_.entries())});
  offsets_.take_over(original.offsets_);
  // What was compacted when the copy began is so in the copy, unless the original was truncated below it since.
  const std::optional<Offset> here = compaction_.first_dirty(), there = original.compaction_.first_dirty();
  compaction_.set_first_dirty(here && there ? std::min(here, there) : std::nullopt);
  compaction_.purged() = original.compaction_.purged();
  if (const auto& metadata = original.topic_.metadata(); metadata && metadata != topic_.metadata()) topic_.adopt(*metadata);
}

}  // namespace quokka
