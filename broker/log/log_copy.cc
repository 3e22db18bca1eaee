#include "broker/log/log_copy.h"

#include <algorithm>
#include <vector>

#include "protocol/base/guard.h"
#include "protocol/records/record_batch.h"

namespace quokka {

namespace {

// Returns the offset up to which both logs have the same batches, judging by their leader epochs.
// Returns the start of the copy if that offset cannot be determined.
Offset shared_end(const Log& copy, const Log& original) {
  Offset end = copy.log_end();
  LeaderEpoch epoch = copy.epochs().latest();
  while (epoch.value >= 0) {
    const EpochEnd there = original.reader().end_of_epoch(epoch);
    if (there.epoch == epoch) return std::min(end, there.end_offset);
    if (there.epoch.value < 0) break;
    const EpochEnd here = copy.reader().end_of_epoch(there.epoch);
    end = std::min(end, here.end_offset);
    epoch = here.epoch;
  }
  return copy.log_start();
}

}  // namespace

LogCopy::Original LogCopy::look_at(const Log& original) {
  return {original.config(), original.log_start(), original.log_end(), original.high_watermark(),
          original.compaction().first_dirty()};
}

void LogCopy::follow_truncation(Log& original) {
  const Log& copy = future_->log();
  if (const auto end = original.truncation().take_truncation(); end && guard_on("H70 a"))
    cut_ = std::min(*end, cut_.value_or(*end));
  if (!std::exchange(is_compared_, true))
    cut_ = std::min(shared_end(copy, original), cut_.value_or(copy.log_end()));
  const Offset start = local_log_start(original);
  const bool may_have_fallen = start < std::exchange(original_start_, start);
  const bool lacks_recalled =
      may_have_fallen && local_log_start(copy) > std::max(start, copy.log_start());
  if (copy.log_end() < start || lacks_recalled) cut_ = Offset(-1);
  if (cut_ && *cut_ >= copy.log_end()) cut_.reset();
}

Result<LogCopy::Outcome> LogCopy::step(WallTime now) {
  Log& copy = future_->log();
  Original original;
  std::optional<ReadPlan> plan;
  SegmentPtr first_local;
  {
    MutexLock lock(*original_->mutex);
    Log& log = *original_->log;
    if (log.files().fenced())
      return Error{ErrorCode::KAFKA_STORAGE_ERROR,
                   "the log of " + original_->partition.str() + " is closed"};
    follow_truncation(log);
    original = look_at(log);
    first_local = log.local().list().front();
    if (cut_ && log.log_start() < local_log_start(log)) original.remote = remote_prefix_of(log);
    if (!cut_) {
      auto planned = log.reader().plan_read({.offset = copy.log_end(),
                                             .end = log.log_end(),
                                             .bytes_max = kStepBytes,
                                             .min_one_message = true});
      if (!planned) return planned.error();
      plan = *std::move(planned);
    }
  }
  if (copy.config() != original.config) copy.set_config(original.config);
  if (original.remote) {
    const Status status = add_active_producers(*original.remote, *first_local);
    if (status.code() == ErrorCode::OFFSET_NOT_AVAILABLE) return Outcome::going_on;
    if (!status) return status.error();
  }
  if (cut_) {
    if (auto status = truncate(original, now); !status) return status.error();
    return Outcome::truncated;
  }
  if (copy.log_end() == original.log_end) return Outcome::caught_up;
  if (auto status = append(*plan, original, now); !status) return status.error();
  return copy.log_end() == original.log_end ? Outcome::caught_up : Outcome::going_on;
}

Status LogCopy::truncate(const Original& original, WallTime now) {
  Log& copy = future_->log();
  Status status;
  if (*cut_ > local_log_start(copy)) {
    status = copy.truncation().truncate_to(*cut_, now);
  } else if (original.remote) {
    status = copy.truncation().restart_after(*original.remote, now);
  } else {
    status = copy.truncation().truncate_fully_and_start_at(original.log_start, now);
  }
  if (status) cut_.reset();
  return status;
}

Status LogCopy::append(const ReadPlan& plan, const Original& original, WallTime now) {
  Log& copy = future_->log();
  const auto read = plan.run();
  // If the original was truncated in the meantime, the next step truncates the copy.
  if (!read)
    return read.code() == ErrorCode::NOT_LEADER_OR_FOLLOWER ? Status() : Status(read.error());
  if (read->slice.length == 0) return copy.skip_to(original.log_end, now);
  std::vector<uint8_t> bytes(static_cast<size_t>(read->slice.length));
  const auto got = read->slice.file->read_at(bytes, read->slice.position);
  if (!got) return got.code() == ErrorCode::NOT_LEADER_OR_FOLLOWER ? Status() : Status(got.error());
  const Bytes batches = Bytes(bytes).first(*got);
  BatchCursor cursor(batches);
  while (const auto batch = cursor.next()) {
    if (batch->crc_is_valid()) continue;
    return Error{ErrorCode::CORRUPT_MESSAGE,
                 "the batch at offset " + std::to_string(batch->base_offset().value) + " in " +
                     read->slice.file->path() + " is damaged: its CRC is wrong"};
  }
  if (copy.log_start() == copy.log_end()) {
    // The log start offset may lie inside a batch (DeleteRecords).
    if (read->base_offset < copy.log_end())
      if (auto status = copy.truncation().truncate_fully_and_start_at(read->base_offset, now);
          !status)
        return status;
    copy.compaction().set_first_dirty(original.first_dirty);
  } else if (read->base_offset < copy.log_end()) {
    cut_ = read->base_offset;
    return {};
  }
  const auto appended = copy.append_as_follower(batches, now);
  if (!appended) return appended.error();
  copied_bytes_ += static_cast<int64_t>(batches.size());
  unflushed_bytes_ += static_cast<int64_t>(batches.size());
  copy.set_high_watermark(original.high_watermark);
  return copy.retention().raise_log_start(std::min(original.log_start, copy.high_watermark()));
}

Status LogCopy::flush() {
  Log& copy = future_->log();
  unflushed_bytes_ = 0;
  auto flush = copy.flusher().begin_flush();
  if (!flush) return {};
  const Status status = flush->run();
  copy.flusher().end_flush(*std::move(flush), status);
  for (const SegmentPtr& segment : *copy.local().segments()) segment->drop_if_idle();
  return status;
}

Result<bool> LogCopy::finish(Log& original, WallTime now) {
  Log& copy = future_->log();
  follow_truncation(original);
  if (cut_) return false;
  if (copy.log_end() < original.log_end()) {
    auto plan = original.reader().plan_read({.offset = copy.log_end(),
                                             .end = original.log_end(),
                                             .bytes_max = kRestBytes,
                                             .min_one_message = true});
    if (!plan) return plan.error();
    if (auto status = append(*plan, look_at(original), now); !status) return status.error();
  }
  return !cut_ && copy.log_end() == original.log_end() &&
         (!guard_on("H70 b") || copy.local().recovery_point() >= original.local().recovery_point());
}

}  // namespace quokka
