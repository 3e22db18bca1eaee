// Log: what makes it shorter, at the end (truncation) and at the start (retention, DeleteRecords).
#include <algorithm>

#include "broker/log/batch_scanner.h"
#include "broker/log/log.h"
#include "broker/log/log_names.h"
#include "broker/log/producer_batches.h"
#include "broker/producer/producer_snapshot.h"
#include "protocol/base/guard.h"

namespace quokka {

namespace {

constexpr const char* kSegmentSuffixes[] = {".log", ".index", ".timeindex", ".txnindex"};

}  // namespace

Status Log::drop_last_segment() {
  const SegmentPtr dropped = segments_.back();
  segments_.pop_back();
  return remove_durably(*dropped);
}

Status Log::remove_durably(const Segment& segment) {
  segment.mark_stale();
  if (auto status = remove_files(segment); !status) return fail(status.error());
  // Otherwise a power failure could bring this segment back without the ones before it, below the recovery point.
  if (auto status = guard_on("H71 c") ? disk_.sync_directory(directory()) : Status(); !status) return fail(status.error());
  return {};
}

Status Log::remove_files(const Segment& segment) {
  segment.lazy_file()->retire();
  for (const char* suffix : kSegmentSuffixes)
    if (auto status = disk_.remove(segment.path(suffix)); !status) return status;
  changes_.on_names_changed();
  return {};
}

// `old`'s file, `bytes` long, becomes the active segment. What lies above the last index entry is read once more.
Status Log::adopt(SegmentPtr old, int64_t bytes, Offset next_offset, SegmentIndexes indexes) {
  auto file = old->file();
  if (!file) return file.error();
  auto segment = old->with_same_file();
  segments_.replace_back(segment);
  const int64_t tail = indexes.offsets.entries().empty() ? 0 : indexes.offsets.entries().back().position;
  active_.reset(segment, *file, bytes, next_offset, std::move(indexes));
  BatchScanner scanner(*file, tail, bytes, 64 << 10);
  while (const auto batch = scanner.next())
    active_.on_found({batch->base_offset(), batch->last_offset(), static_cast<int32_t>(batch->size()), batch->max_timestamp_ms()}, scanner.position());
  if (scanner.stop() == BatchScanner::Stop::failed) return scanner.error();
  if (scanner.stop() != BatchScanner::Stop::end)
    return Error{ErrorCode::CORRUPT_MESSAGE, (*file)->path() + " does not end with a whole record batch"};
  active_.set_end(bytes, std::max(next_offset, active_.next_offset()));
  BatchScanner first(*file, 0, bytes, 4 << 10);
  if (const auto batch = first.next()) active_.set_first_timestamp(batch->max_timestamp_ms());
  files_dirty_ = true;
  return {};
}

// What a truncation to `offset` will open, and one descriptor more for what it reads: it must not find none half-way.
Status Log::open_segment_of(Offset offset) const {
  const auto above = std::upper_bound(segments_.list()->begin(), segments_.list()->end(), offset,
                                      [](Offset wanted, const SegmentPtr& segment) { return wanted < segment->base_offset(); });
  const Segment& segment = **std::prev(above);
  auto file = segment.file();
  if (!file) return file.error();
  if (segment.sealed())
    if (auto indexes = segment.indexes(); !indexes) return indexes.error();
  auto spare = disk_.open(segment.path(".log"), Disk::Open::read);
  return spare ? Status() : spare.error();
}

Status Log::truncate_to(Offset offset, WallTime now) {
  if (auto status = refuse_if_fenced(); !status) return status;
  if (offset < segments_.front()->base_offset()) return truncate_fully_and_start_at(offset, now);
  if (offset < log_end()) {
    if (auto status = settle_replacement(); !status) return status;
    if (auto status = open_segment_of(offset); !status) return refuse(status.error());
  }
  if (guard_on("H8 a") || offset < log_end()) epochs_.truncate_from_end(offset);
  if (offset >= log_end()) return {};
  note_truncation(offset);
  // From the newest on, so that a crash between two leaves a beginning of the log.
  while (segments_.back()->base_offset() > offset)
    if (auto status = drop_last_segment(); !status) return status;
  const SegmentPtr last = segments_.back();
  SegmentIndexes indexes;
  int64_t bytes = active_.bytes();
  if (last->sealed()) {
    // Makes sure of the entry that is used below.
    if (auto checked = last->position_before(offset); !checked) return fail(checked.error());
    auto loaded = last->indexes();
    if (!loaded) return fail(loaded.error());
    indexes = **loaded;
    bytes = last->seal()->bytes;
  } else {
    indexes = active_.indexes();
  }
  auto file = last->file();
  if (!file) return fail(file.error());
  auto found = find_batch(**file, indexes.offsets.lookup(offset - last->base_offset()), bytes, offset);
  if (!found) return fail(found.error());
  // A batch that holds the offset goes as a whole. The log ends where its batches end, also if `offset` lies in a gap behind them: a restart would
  // see no other end.
  const int64_t position = *found ? (*found)->position : bytes;
  const Offset cut = *found ? std::min(offset, (*found)->base_offset) : offset;
  // After a later roll, recovery would take an old index or snapshot as proof that this segment was synced (segment_gap.h).
  const auto is_indexed = disk_.exists(last->path(".timeindex"));
  if (!is_indexed) return fail(is_indexed.error());
  last->mark_stale();
  if (*is_indexed) {
    if (auto status = remove_snapshots_above(cut); !status) return status;
    if (auto status = disk_.remove(last->path(".timeindex")); !status) return fail(status.error());
    if (auto status = disk_.sync_directory(directory()); !status) return fail(status.error());
  }
  if (auto status = guard_on("H68 c") ? (*file)->truncate(position) : Status(); !status) return fail(status.error());
  indexes.offsets.truncate(cut - last->base_offset());
  indexes.times.truncate(cut - last->base_offset());
  std::erase_if(indexes.aborted, [&](const AbortedEntry& entry) { return entry.last_offset >= cut; });
  if (auto status = adopt(last, position, guard_on("H64 b") ? last->base_offset() : Offset(0), std::move(indexes)); !status)
    return fail(status.error());
  const Offset end = log_end();
  note_truncation(end);
  epochs_.truncate_from_end(end);
  active_.set_created(now);
  active_.set_modified(now);

  changes_.drop_removed_segments();
  changes_.set_recovery_point(std::min(changes_.recovery_point(), end));
  log_start_ = std::min(log_start_, end);
  if (first_dirty_) first_dirty_ = std::min(*first_dirty_, active_.base_offset());
  high_watermark_ = std::min(high_watermark_, end);
  changes_.on_names_changed();
  if (producers_.touches(end) || end < producers_loaded_at_) return rebuild_producers(now);
  return remove_snapshots_above(end);
}

Status Log::truncate_fully_and_start_at(Offset offset, WallTime now) {
  if (auto status = refuse_if_fenced(); !status) return status;
  if (auto spare = disk_.open(segments_.back()->path(".log"), Disk::Open::read); !spare) return refuse(spare.error());
  if (auto status = settle_replacement(); !status) return status;
  note_truncation(Offset(-1));
  while (segments_.size() > 1)
    if (auto status = drop_last_segment(); !status) return status;
  // The list keeps one segment until there is a new one, because a fenced log is still checkpointed.
  if (auto status = remove_durably(*segments_.back()); !status) return status;
  first_dirty_.reset();
  changes_.clear();
  producers_.clear();
  producers_loaded_at_ = offset;
  epochs_.clear();
  log_start_ = offset;
  changes_.set_recovery_point(offset);
  if (guard_on("H20 a")) high_watermark_ = offset;
  if (auto status = remove_snapshots_above(Offset(-1)); !status) return status;
  auto file = open_segment(offset);
  if (!file) return fail(file.error());
  segments_.pop_back();
  return start_segment(offset, *std::move(file), now);
}

void Log::note_truncation(Offset end) {
  changes_.on_truncated(end);
  truncated_to_ = std::min(end, truncated_to_.value_or(end));
}

// `end` -1: all of them.
Status Log::remove_snapshots_above(Offset end) {
  changes_.drop_snapshots_above(end);
  auto entries = disk_.list(directory());
  if (!entries) return fail(entries.error());
  for (const DirectoryEntry& entry : *entries) {
    const auto offset = parse_segment_file_name(entry.name, ".snapshot");
    if (!offset || *offset <= end) continue;
    if (auto status = disk_.remove(file_path(entry.name)); !status) return fail(status.error());
  }
  return {};
}

// From the newest whole snapshot at or below the log end, and the batches behind it.
Status Log::rebuild_producers(WallTime now) {
  if (auto status = remove_snapshots_above(log_end()); !status) return status;
  auto entries = disk_.list(directory());
  if (!entries) return fail(entries.error());
  // Also below the log start: producers are remembered beyond the retention of their batches.
  Offset from = segments_.front()->base_offset();
  producers_.clear();
  // Only a flush may write a pending snapshot, because recovery takes the file as proof that the segment before it was synced.
  Offset pending_offset(-1);
  if (!changes_.snapshots().empty()) {
    const PendingFile& pending = changes_.snapshots().back();
    producers_.load(decode_producer_snapshot(bytes_of(pending.content)).value(), now);
    from = pending_offset = snapshot_offset(pending);
  }
  for (auto entry = entries->rbegin(); entry != entries->rend(); ++entry) {
    const auto offset = parse_segment_file_name(entry->name, ".snapshot");
    if (!offset || *offset > log_end()) continue;  // the flush under way writes it just now
    if (*offset <= pending_offset) break;
    auto content = disk_.read_file(file_path(entry->name));
    if (!content) return fail(content.error());
    auto decoded = decode_producer_snapshot(bytes_of(**content));
    if (!decoded) {
      if (auto status = disk_.remove(file_path(entry->name)); !status) return fail(status.error());
      continue;
    }
    producers_.clear();
    producers_.load(*decoded, now);
    from = *offset;
    break;
  }
  producers_loaded_at_ = from;
  const Status replayed = replay_producers(from, log_end());
  return replayed ? replayed : fail(replayed.error());
}

// Batches in [from, to). A damaged batch below the recovery point is the reader's to report; the rest of its segment tells nothing then.
Status Log::replay_producers(Offset from, Offset to) {
  for (const SegmentPtr& segment : *segments_.list()) {
    if (segment->base_offset() >= to) break;
    const bool active = segment == active_.segment();
    const Offset end = active ? active_.next_offset() : segment->seal()->next_offset;
    if (end <= from) continue;
    const int64_t bytes = active ? active_.bytes() : segment->seal()->bytes;
    int64_t position = 0;
    if (from > segment->base_offset()) {
      if (active) {
        position = active_.position_before(from);
      } else {
        auto before = segment->position_before(from);
        if (!before) return before.error();
        position = *before;
      }
    }
    auto file = segment->file();
    if (!file) return file.error();
    BatchScanner scanner(*file, position, bytes);
    while (const auto batch = scanner.next())
      if (batch->base_offset() >= from && batch->base_offset() < to) (void)apply_to_producers(*batch, producers_);
    if (scanner.stop() == BatchScanner::Stop::failed) return scanner.error();
  }
  // What was decided below the high watermark is decided for good.
  producers_.on_high_watermark(high_watermark_);
  return {};
}

Status Log::raise_log_start(Offset offset) {
  if (offset > high_watermark_)
    return Error{ErrorCode::OFFSET_OUT_OF_RANGE, "the log start offset of " + partition_.str() + " cannot pass its high watermark " +
                                                     std::to_string(high_watermark_.value) + " to " + std::to_string(offset.value)};
  if (offset <= log_start_) return {};
  log_start_ = offset;
  epochs_.truncate_from_start(offset);
  producers_.on_log_start(offset);
  return {};
}

// How many of the oldest segments may go. The active one counts if it holds anything.
size_t Log::expired_segments(WallTime now) const {
  const auto& list = *segments_.list();
  const auto end_of = [&](size_t i) { return i + 1 < list.size() ? list[i + 1]->base_offset() : log_end(); };
  const auto bytes_of_segment = [&](size_t i) { return i + 1 < list.size() ? list[i]->seal()->bytes : active_.bytes(); };
  const auto last_write = [&](size_t i) -> int64_t {
    if (i + 1 == list.size()) return active_.largest_timestamp() >= 0 ? active_.largest_timestamp() : active_.modified().ms;
    const auto largest = list[i]->largest_timestamp();
    if (!largest) return now.ms;  // cannot be read: kept
    return *largest >= 0 ? *largest : list[i]->seal()->modified_ms;
  };
  size_t by_start = 0;
  while (by_start + 1 < list.size() && end_of(by_start) <= log_start_) ++by_start;
  if (!config_->cleanup_delete) return by_start;

  const size_t deletable = active_.bytes() == 0 ? list.size() - 1 : list.size();
  size_t by_time = 0;
  if (config_->retention_ms >= 0)
    while (by_time < deletable && end_of(by_time) <= high_watermark_ && now.ms - last_write(by_time) > config_->retention_ms) ++by_time;
  size_t by_size = 0;
  if (config_->retention_bytes >= 0) {
    int64_t above = size_bytes() - config_->retention_bytes;
    while (by_size < deletable && end_of(by_size) <= high_watermark_ && above - bytes_of_segment(by_size) >= 0) above -= bytes_of_segment(by_size++);
  }
  return std::max({by_start, by_time, by_size});
}

bool Log::raise_log_start_for_retention(WallTime now) {
  const size_t count = fenced() || replacing_ ? 0 : expired_segments(now);
  if (count == 0) return false;
  const Offset start = count < segments_.size() ? (*segments_.list())[count]->base_offset() : log_end();
  return start > log_start_ && raise_log_start(start).ok();
}

Result<RemovedSegments> Log::apply_retention(WallTime now) {
  RemovedSegments removed;
  if (auto status = refuse_if_fenced(); !status) return status.error();
  if (replacing_) return removed;  // it ends within milliseconds
  const size_t count = expired_segments(now);
  if (count == 0) return removed;
  // The log keeps an active segment, an empty one if need be: its name tells where the log ends.
  if (count == segments_.size())
    if (auto status = roll_at(log_end(), now); !status) return status.error();
  const std::shared_ptr<const SegmentList> before = segments_.list();
  segments_.pop_front(count);
  for (size_t i = 0; i < count; ++i) {
    const Segment& segment = *(*before)[i];
    removed.bytes += segment.seal()->bytes;
    ++removed.segments;
    segment.mark_removed();
    if (auto status = rename_deleted(segment, removed); !status) return fail(status.error());
  }
  changes_.drop_removed_segments();
  changes_.on_names_changed();
  if (segments_.front()->base_offset() > log_start_) {
    log_start_ = segments_.front()->base_offset();
    epochs_.truncate_from_start(log_start_);
    if (!guard_on("H45")) producers_.clear();
    producers_.on_log_start(log_start_);
  }
  return removed;
}

// Readers that have the file open go on; it is gone for good after file.delete.delay.ms.
Status Log::rename_deleted(const Segment& segment, RemovedSegments& removed, bool with_snapshot) {
  segment.lazy_file()->retire();
  for (const std::string_view suffix : {".log", ".index", ".timeindex", ".txnindex", ".snapshot"}) {
    if (suffix == ".snapshot" && !with_snapshot) continue;
    const std::string path = segment.path(suffix);
    // A flush that runs beside this writes the indexes of a removed segment and takes them away again.
    const auto renamed = disk_.rename_if_present(path, path + ".deleted");
    if (!renamed) return renamed.error();
    if (*renamed) removed.paths.push_back(path + ".deleted");
  }
  return {};
}

}  // namespace quokka
