#include "broker/log/local_log.h"

#include <algorithm>
#include <utility>

#include "broker/log/batch_scanner.h"
#include "broker/log/log_names.h"
#include "broker/producer/producer_snapshot.h"
#include "protocol/base/guard.h"

namespace quokka {

namespace {

constexpr const char* kSegmentSuffixes[] = {".log", ".index", ".timeindex", ".txnindex"};

}  // namespace

Status LocalLog::roll_at(Offset base, const ProducerStates& producers, WallTime now) {
  auto file = files_.while_blocking([&] { return open_segment(base); });
  if (!file) return files_.refuse(file.error());
  if (active_.bytes() == 0) {
    // The active segment is empty, so a segment with the right base offset replaces it.
    const SegmentPtr empty = active_.segment();
    segments_.pop_back();
    empty->mark_stale();
    if (auto status = remove_files(*empty); !status) return files_.fail(status.error());
    return start_segment(base, *std::move(file), now);
  }
  active_.finish_time_index();
  if (auto status = files_.while_blocking([&] { return active_.release_reserved(); }); !status)
    return files_.fail(status.error());
  auto sealed = active_.segment()->with_same_file();
  sealed->set_sealed(active_.seal(base, now),
                     std::make_shared<const SegmentIndexes>(active_.indexes()));
  segments_.replace_back(sealed);
  changes_.add_sealed(std::move(sealed));
  changes_.add_snapshot(
      {segment_file_name(base, ".snapshot"), encode_producer_snapshot(producers.entries())});
  return start_segment(base, *std::move(file), now);
}

Result<std::shared_ptr<File>> LocalLog::open_segment(Offset base) {
  auto file = files_.place()->open_segments().open(
      files_.disk(), files_.path_of(segment_file_name(base, ".log")),
      guard_on("H64 c") ? Disk::Open::create_empty : Disk::Open::create);
  if (!file || !guard_on("H64 d")) return file;
  for (const char* suffix : {".index", ".timeindex", ".txnindex"})
    if (auto status = files_.disk().remove(files_.path_of(segment_file_name(base, suffix)));
        !status)
      return status.error();
  return file;
}

Status LocalLog::start_segment(Offset base, std::shared_ptr<File> file, WallTime now) {
  auto segment = std::make_shared<Segment>(files_.disk(), files_.place(), base);
  segment->lazy_file()->adopt(std::move(file));
  segments_.push_back(segment);
  active_.reset(segment, segment->lazy_file(), 0, base, {});
  active_.set_created(now);
  active_.set_modified(now);
  changes_.on_names_changed();
  changes_.on_active_changed();
  if (!config_->preallocate) return {};
  return files_.while_blocking([this, bytes = config_->segment_bytes] {
    active_.reserve_all(bytes);
    return Status();
  });
}

Status LocalLog::adopt(SegmentPtr old, int64_t bytes, Offset next_offset, SegmentIndexes indexes) {
  auto file = old->file();
  if (!file) return file.error();
  auto segment = old->with_same_file();
  segments_.replace_back(segment);
  const int64_t tail =
      indexes.offsets.entries().empty() ? 0 : indexes.offsets.entries().back().position;
  active_.reset(segment, *file, bytes, next_offset, std::move(indexes));
  BatchScanner scanner(*file, tail, bytes, 64 << 10);
  while (const auto batch = scanner.next())
    active_.on_found({batch->base_offset(), batch->last_offset(),
                      static_cast<int32_t>(batch->size()), batch->max_timestamp_ms()},
                     scanner.position());
  if (scanner.stop() == BatchScanner::Stop::failed) return scanner.error();
  if (scanner.stop() != BatchScanner::Stop::end)
    return Error{ErrorCode::CORRUPT_MESSAGE,
                 (*file)->path() + " does not end with a whole record batch"};
  active_.set_end(bytes, std::max(next_offset, active_.next_offset()));
  BatchScanner first(*file, 0, bytes, 4 << 10);
  if (const auto batch = first.next()) active_.set_first_timestamp(batch->max_timestamp_ms());
  changes_.on_active_changed();
  return {};
}

Result<RemovedSegments> LocalLog::remove_oldest(size_t count) {
  RemovedSegments removed;
  const std::shared_ptr<const SegmentList> before = segments_.list();
  segments_.pop_front(count);
  for (size_t i = 0; i < count; ++i) {
    const Segment& segment = *(*before)[i];
    removed.bytes += segment.seal()->bytes;
    ++removed.segments;
    segment.mark_removed();
    if (auto status = rename_deleted(segment, removed); !status) return files_.fail(status.error());
  }
  changes_.drop_removed_segments();
  changes_.on_names_changed();
  return removed;
}

Status LocalLog::drop_last_segment() {
  const SegmentPtr dropped = segments_.back();
  segments_.pop_back();
  return remove_durably(*dropped);
}

Status LocalLog::remove_durably(const Segment& segment) {
  segment.mark_stale();
  if (auto status = remove_files(segment); !status) return files_.fail(status.error());
  // Without this fsync, a power failure could bring the segment back below the recovery point, but
  // without the segments before it.
  if (auto status = guard_on("H71 c") ? files_.disk().sync_directory(files_.directory()) : Status();
      !status)
    return files_.fail(status.error());
  return {};
}

Status LocalLog::remove_files(const Segment& segment) {
  segment.lazy_file()->retire();
  for (const char* suffix : kSegmentSuffixes)
    if (auto status = files_.disk().remove(segment.path(suffix)); !status) return status;
  changes_.on_names_changed();
  return {};
}

Status LocalLog::rename_deleted(const Segment& segment, RemovedSegments& removed,
                                bool with_snapshot) {
  segment.lazy_file()->retire();
  for (const std::string_view suffix : {".log", ".index", ".timeindex", ".txnindex", ".snapshot"}) {
    if (suffix == ".snapshot" && !with_snapshot) continue;
    // A concurrent flush may write the indexes of a removed segment. It deletes them again.
    if (auto status = rename_deleted(segment.path(suffix), removed); !status) return status;
  }
  return {};
}

Status LocalLog::rename_deleted(const std::string& path, RemovedSegments& removed) {
  const auto renamed = files_.disk().rename_if_present(path, path + ".deleted");
  if (renamed.code() == kOutOfSpace) return files_.disk().remove(path);
  if (!renamed) return renamed.error();
  if (*renamed) removed.paths.push_back(path + ".deleted");
  return {};
}

Status LocalLog::remove_snapshots_above(Offset end) {
  changes_.drop_snapshots_above(end);
  auto entries = files_.disk().list(files_.directory());
  if (!entries) return files_.fail(entries.error());
  for (const DirectoryEntry& entry : *entries) {
    const auto offset = parse_segment_file_name(entry.name, ".snapshot");
    if (!offset || *offset <= end) continue;
    if (auto status = files_.disk().remove(files_.path_of(entry.name)); !status)
      return files_.fail(status.error());
  }
  return {};
}

}  // namespace quokka
