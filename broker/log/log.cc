// State, appends, flush and close. Reads are planned in log_plan.cc, truncation and retention are in log_cut.cc, opening is in log_loader.cc.
#include "broker/log/log.h"

#include <algorithm>
#include <iterator>

#include "broker/log/log_names.h"
#include "broker/log/producer_batches.h"
#include "broker/producer/producer_snapshot.h"
#include "protocol/base/guard.h"

namespace quokka {

Log::Log(Disk& disk, Opening opening)
    : disk_(disk),
      partition_(std::move(opening.partition)),
      health_(std::move(opening.health)),
      jitter_draw_(opening.jitter_draw),
      is_elsewhere_(opening.is_elsewhere),
      place_(std::make_shared<LogPlace>(std::move(opening.directory), std::move(opening.open_segments))),
      config_(std::move(opening.config)),
      producers_({config_->producers_max, config_->producer_id_expiration_ms}),
      first_dirty_(opening.first_dirty) {}

Log::~Log() = default;

void Log::set_config(LogConfigPtr config) {
  config_ = std::move(config);
  producers_.set_limits({config_->producers_max, config_->producer_id_expiration_ms});
}

void Log::set_high_watermark(Offset high_watermark) {
  high_watermark_ = std::clamp(high_watermark, log_start_, std::max(log_start_, log_end()));
  producers_.on_high_watermark(high_watermark_);
}

Offset Log::last_stable_offset() const {
  const auto unstable = producers_.first_unstable_offset(high_watermark_);
  if (!guard_on("A7 a") || !unstable) return high_watermark_;
  return std::min(high_watermark_, std::max(*unstable, log_start_));
}

Status Log::refuse_if_fenced() const {
  if (health_->offline())
    return Error{ErrorCode::KAFKA_STORAGE_ERROR, "log directory " + health_->path() + " is offline: " + health_->reason()};
  if (fenced_) return Error{ErrorCode::KAFKA_STORAGE_ERROR, "the log of " + partition_.str() + " is closed for appends"};
  return {};
}

Error Log::fail(const Error& error) {
  fenced_ = true;
  if (error.code == kOutOfDescriptors)
    health_->want_descriptors();
  else if (guard_on("H61 b"))
    health_->fail(error.message);
  return {ErrorCode::KAFKA_STORAGE_ERROR, error.message};
}

Error Log::refuse(const Error& error) {
  if (error.code != kOutOfDescriptors) return fail(error);
  health_->want_descriptors();
  return {ErrorCode::KAFKA_STORAGE_ERROR, error.message};
}

Result<AppendResult> Log::append_as_leader(BatchToAppend& batch, LeaderEpoch leader_epoch, AppendOrigin origin, WallTime now,
                                           TransactionGuard guard) {
  AppendRun run;
  Result<AppendResult> result = add_as_leader(batch, leader_epoch, origin, now, guard, run);
  if (!result) return result;
  if (auto status = write(run, now); !status) return status.error();
  return result;
}

Result<AppendResult> Log::add_as_leader(BatchToAppend& batch, LeaderEpoch leader_epoch, AppendOrigin origin, WallTime now, TransactionGuard guard,
                                        AppendRun& run) {
  if (auto status = refuse_if_fenced(); !status) return status.error();
  const BatchView view = batch.view();
  AppendResult result;
  result.log_start = log_start_;
  if (view.has_producer_id() && !run.is_continued_by(view)) {
    // What the log knows of the producer must include the batches before this one.
    if (auto status = write(run, now); !status) return status.error();
    if (view.is_control()) {
      if (const auto marker = transaction_marker(view))
        if (auto status = producers_.check(*marker); !status) return status.error();
    } else {
      auto verdict = producers_.check(producer_batch(view), origin, guard);
      if (!verdict) return verdict.error();
      if (const auto& known = verdict->duplicate_of) {
        result.base_offset = known->base_offset();
        result.last_offset = known->last_offset;
        result.log_append_time = known->timestamp;
        result.log_end = log_end();
        result.duplicate = true;
        return result;
      }
    }
  }
  const auto bytes = static_cast<int64_t>(view.size());
  if (bytes > config_->segment_bytes)
    return Error{ErrorCode::RECORD_LIST_TOO_LARGE, "a batch of " + std::to_string(bytes) + " bytes does not fit into a segment of " +
                                                       std::to_string(config_->segment_bytes) + " (segment.bytes) of " + partition_.str()};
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
  if (auto status = roll_at(fits ? log_end() : base, now); !status) return status.error();
  return true;
}

Result<AppendResult> Log::append_as_follower(Bytes batches, WallTime now) {
  if (auto status = refuse_if_fenced(); !status) return status.error();
  AppendResult result;
  result.log_start = log_start_;
  Offset next = log_end();
  AppendRun run;
  BatchCursor cursor(batches);
  while (const auto batch = cursor.next()) {
    if (batch->base_offset() < next || batch->last_offset() < batch->base_offset()) {
      // What came before it is good and stays.
      if (auto status = write(run, now); !status) return status.error();
      return Error{ErrorCode::OFFSET_OUT_OF_RANGE, "the leader of " + partition_.str() + " sent offset " +
                                                       std::to_string(batch->base_offset().value) + ", which is below the log end offset " +
                                                       std::to_string(next.value)};
    }
    auto rolled = make_room(*batch, batch->base_offset(), batch->last_offset(), now, run);
    if (!rolled) return rolled.error();
    result.rolled = result.rolled || *rolled;
    run.add(*batch);
    if (result.base_offset.value < 0) result.base_offset = batch->base_offset();
    next = batch->next_offset();
  }
  if (auto status = write(run, now); !status) return status.error();
  if (cursor.stop() == BatchCursor::Stop::CORRUPT)
    return Error{ErrorCode::CORRUPT_MESSAGE, "the leader of " + partition_.str() + " sent an invalid record batch: " + std::string(cursor.why())};
  result.last_offset = Offset(next.value - 1);
  result.log_end = log_end();
  return result;
}

// segment.bytes, segment.ms (or max.compaction.lag.ms) by the timestamps of batches (by the wall clock where they have none), full indexes, and
// offsets that no longer fit 32 bits relative to the segment's base.
bool Log::must_roll(const AppendRun::Extent& extent, WallTime now) const {
  if (guard_on("H64 a") && extent.last_offset - active_.base_offset() > INT32_MAX) return true;
  if (active_.bytes() == 0 && extent.batches == 1) return false;
  if (active_.bytes() + extent.bytes > config_->segment_bytes) return true;
  if (active_.indexes_full(config_->segment_index_bytes)) return true;
  const int64_t jitter_max = std::min(config_->segment_jitter_ms, config_->segment_ms);
  const int64_t jitter = jitter_max <= 0 ? 0 : static_cast<int64_t>(jitter_draw_ % static_cast<uint64_t>(jitter_max));
  const int64_t first = active_.first_timestamp().value_or(extent.first_timestamp);
  const int64_t waited = first >= 0 ? extent.max_timestamp - first : now.ms - active_.created().ms;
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
  if (auto status = active_.file()->write_parts_at(parts, active_.bytes()); !status) return guard_on("H61 a") ? refuse(status.error()) : status.error();
  // From here on nothing can fail: the end moves with the bytes, and producer state and epochs with it.
  files_dirty_ = true;
  std::optional<BatchView> batch;
  for (const Bytes part : parts) {
    BatchCursor cursor(part);
    while (const auto behind = cursor.next()) {
      if (batch) note_batch(*batch, behind->leader_epoch());
      batch = behind;
    }
  }
  if (batch) note_batch(*batch, {});
  active_.set_modified(now);
  return {};
}

void Log::note_batch(const BatchView& batch, LeaderEpoch behind) {
  active_.on_written({batch.base_offset(), batch.last_offset(), static_cast<int32_t>(batch.size()), batch.max_timestamp_ms()},
                     config_->index_interval_bytes);
  epochs_.on_batch(batch, behind);
  const auto completed = apply_to_producers(batch, producers_);
  if (completed && completed->aborted)
    active_.on_aborted({completed->producer_id, completed->first_offset, completed->last_offset, completed->last_stable_offset});
}

Status Log::roll(WallTime now) {
  if (auto status = refuse_if_fenced(); !status) return status.error();
  if (active_.bytes() == 0) return {};
  return roll_at(log_end(), now);
}

// The active segment is sealed and a new one begins at `base`. What has to be durable of it follows with the next flush.
Status Log::roll_at(Offset base, WallTime now) {
  auto file = open_segment(base);
  if (!file) return refuse(file.error());
  if (active_.bytes() == 0) {
    // Nothing was ever written here; the file makes way for one whose base fits.
    const SegmentPtr empty = active_.segment();
    segments_.pop_back();
    empty->mark_stale();
    if (auto status = remove_files(*empty); !status) return fail(status.error());
    return start_segment(base, *std::move(file), now);
  }
  active_.finish_time_index();
  if (auto status = active_.release_reserved(); !status) return fail(status.error());
  auto sealed = active_.segment()->with_same_file();
  sealed->set_sealed(active_.seal(base, now), std::make_shared<const SegmentIndexes>(active_.indexes()));
  segments_.replace_back(sealed);
  changes_.add_sealed(std::move(sealed));
  changes_.add_snapshot({segment_file_name(base, ".snapshot"), encode_producer_snapshot(producers_.entries())});
  return start_segment(base, *std::move(file), now);
}

// A file of that name may be left over from a crash: it is emptied.
Result<std::shared_ptr<File>> Log::open_segment(Offset base) {
  return place_->open_segments().open(disk_, file_path(segment_file_name(base, ".log")),
                                      guard_on("H64 c") ? Disk::Open::create_empty : Disk::Open::create);
}

Status Log::start_segment(Offset base, std::shared_ptr<File> file, WallTime now) {
  auto segment = std::make_shared<Segment>(disk_, place_, base);
  for (const char* suffix : {".index", ".timeindex", ".txnindex"})
    if (auto status = guard_on("H64 d") ? disk_.remove(segment->path(suffix)) : Status(); !status) return fail(status.error());
  segment->lazy_file()->adopt(std::move(file));
  segments_.push_back(segment);
  active_.reset(segment, segment->lazy_file(), 0, base, {});
  active_.set_created(now);
  active_.set_modified(now);
  if (config_->preallocate) active_.reserve_all(config_->segment_bytes);
  changes_.on_names_changed();
  files_dirty_ = true;
  return {};
}

Status Log::skip_to(Offset offset, WallTime now) {
  if (auto status = refuse_if_fenced(); !status) return status;
  return offset > log_end() ? roll_at(offset, now) : Status();
}

void Log::take_over(Log& original) {
  config_ = original.config_;
  epochs_ = original.epochs_;
  epochs_.restore_checkpoint();
  // A copy does not know producers whose batches are gone, nor what verifications are under way.
  producers_ = std::exchange(original.producers_, ProducerStates());
  producers_loaded_at_ = original.producers_loaded_at_;
  if (log_end() > Offset(0)) changes_.add_snapshot({segment_file_name(log_end(), ".snapshot"), encode_producer_snapshot(producers_.entries())});
  log_start_ = original.log_start_;
  high_watermark_ = original.high_watermark_;
  // What was compacted when the copy began is so in the copy, unless the original was truncated below it since.
  first_dirty_ = first_dirty_ && original.first_dirty_ ? std::min(first_dirty_, original.first_dirty_) : std::nullopt;
  if (original.topic_ && original.topic_ != topic_) adopt_topic(*original.topic_);
}

std::optional<Flush> Log::begin_flush() {
  if (changes_.flushing() || fenced() || fully_flushed()) return std::nullopt;
  Flush flush(disk_, directory());
  flush.end_ = log_end();
  flush.active_ = active_.segment();
  flush.epochs_ = epochs_.take_checkpoint();
  if (changes_.topic_changed()) flush.topic_ = encode_partition_metadata(*topic_);
  flush.runs_alone_ = is_elsewhere_ || has_unsynced_batches();
  changes_.begin_flush(flush);
  return flush;
}

void Log::end_flush(Flush flush, const Status& status) {
  const std::optional<Offset> cut = changes_.end_flush();
  // If the log was truncated meanwhile, the flush may have written snapshots of batches that are gone.
  for (const PendingFile& snapshot : flush.snapshots_) {
    if (!guard_on("H8 c") || !cut || snapshot_offset(snapshot) <= *cut) continue;
    if (const Status removed = disk_.remove(file_path(snapshot.name)); !removed) return static_cast<void>(fail(removed.error()));
  }
  if (!guard_on("H66 a") || status.ok()) {
    if (!cut) changes_.set_recovery_point(std::max(changes_.recovery_point(), flush.end_));
    return;
  }
  if (status.code() != kOutOfDescriptors) {
    (void)fail(status.error());
    return;
  }
  // No sync has failed, so the next flush may try again.
  health_->want_descriptors();
  if (flush.epochs_) epochs_.restore_checkpoint();
  changes_.restore(std::move(flush), /*with_snapshots=*/!cut);
}

Status Log::close() {
  if (auto status = refuse_if_fenced(); !status) return status;
  // Every rolled segment and the active one's batches.
  if (auto flush = begin_flush()) {
    const Status status = flush->run();
    end_flush(*std::move(flush), status);
    if (!status) return Error{ErrorCode::KAFKA_STORAGE_ERROR, status.error().message};
  }
  auto last = begin_close();
  if (!last) return last.error();
  return *last ? end_close((*last)->run()) : Status();
}

Result<std::optional<Flush>> Log::begin_close() {
  if (auto status = refuse_if_fenced(); !status) return status.error();
  if (!files_dirty_) return std::optional<Flush>();
  active_.finish_time_index();
  if (auto status = active_.release_reserved(); !status) return fail(status.error());
  Flush last(disk_, directory());
  auto sealed = active_.segment()->with_same_file();
  sealed->set_sealed(active_.seal(log_end(), {}), std::make_shared<const SegmentIndexes>(active_.indexes()));
  last.sealed_.push_back(std::move(sealed));
  if (log_end() > Offset(0)) last.snapshots_.push_back({segment_file_name(log_end(), ".snapshot"), encode_producer_snapshot(producers_.entries())});
  last.sync_directory_ = true;
  last.runs_alone_ = is_elsewhere_ || changes_.recovery_point() < log_end();
  return std::optional(std::move(last));
}

Status Log::end_close(const Status& written) {
  if (!written) return refuse(written.error());
  files_dirty_ = false;
  return {};
}

Status Log::set_topic(const PartitionMetadata& topic) {
  if (guard_on("H28 a") && topic_ && topic_->topic_id != topic.topic_id)
    return Error{ErrorCode::INCONSISTENT_TOPIC_ID, "the log of " + partition_.str() + " in " + directory() + " belongs to topic id " +
                                                       topic_->topic_id.str() + ", not " + topic.topic_id.str()};
  if (topic_) {
    // A log of an older version, or of Kafka, learns when its topic was created.
    if (topic.topic_created >= 0 && topic_->topic_created != topic.topic_created) adopt_topic(topic);
    return {};
  }
  if (auto status = disk_.replace_file(file_path("partition.metadata"), bytes_of(encode_partition_metadata(topic))); !status)
    return refuse(status.error());
  topic_ = topic;
  return {};
}

// Not durable at once: thousands of logs may be told in one request. After a crash the log is told again.
void Log::adopt_topic(const PartitionMetadata& topic) {
  topic_ = topic;
  changes_.on_topic_changed();
}

}  // namespace quokka
