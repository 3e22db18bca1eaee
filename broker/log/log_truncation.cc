#include "broker/log/log_truncation.h"

#include <algorithm>
#include <iterator>

#include "broker/log/batch_scanner.h"
#include "broker/log/log_names.h"
#include "broker/producer/producer_snapshot.h"
#include "protocol/base/guard.h"

namespace quokka {
namespace {

// A full truncation cannot be undone halfway. The old segment stays open until the new one exists,
// so its removal frees nothing in time. A log that has just written its state may have used the
// last blocks, and some file systems need a few more to rename and create files.
bool has_room_to_restart(const DiskSpace& space, bool has_written_state) {
  constexpr int64_t kSpareBytes = 1 << 20;
  if (space.total_inodes > 0 && space.free_inodes == 0) return false;
  return !has_written_state || space.total_bytes == 0 || space.free_bytes >= kSpareBytes;
}

}  // namespace

Status LogTruncation::truncate_to(Offset offset, WallTime now) {
  if (auto status = files_.refuse_if_fenced(); !status) return status;
  // A tiered log keeps its log start offset, and the leader then describes the remote records.
  if (offset < local_.start_offset())
    return truncate_fully_and_start_at(std::min(offset, offsets_.log_start()), now);
  if (offset < local_.end_offset()) {
    if (auto status = compaction_.settle_replacement(); !status) return status;
    if (auto status = open_segment_of(offset); !status) return files_.refuse(status.error());
  }
  if (guard_on("H8 a") || offset < local_.end_offset()) epochs_.truncate_from_end(offset);
  if (offset >= local_.end_offset()) return {};
  note_truncation(offset);
  // Delete the newest segment first, so that a crash leaves a prefix of the log.
  while (local_.list().back()->base_offset() > offset)
    if (auto status = local_.drop_last_segment(); !status) return status;
  if (auto status = truncate_last_segment(offset); !status) return status;
  const Offset end = local_.end_offset();
  note_truncation(end);
  epochs_.truncate_from_end(end);
  local_.active().set_created(now);
  local_.active().set_modified(now);

  local_.changes().drop_removed_segments();
  local_.changes().set_recovery_point(std::min(local_.changes().recovery_point(), end));
  offsets_.on_truncated(end);
  compaction_.purged().limit_to(end);
  if (const auto first_dirty = compaction_.first_dirty())
    compaction_.set_first_dirty(std::min(*first_dirty, local_.active().base_offset()));
  local_.changes().on_names_changed();
  return producers_.on_truncated(end, now);
}

Status LogTruncation::truncate_last_segment(Offset offset) {
  const SegmentPtr last = local_.list().back();
  SegmentIndexes indexes;
  int64_t bytes = local_.active().bytes();
  if (last->sealed()) {
    // This verifies the index entry that is used below.
    if (auto checked = last->position_before(offset); !checked) return files_.fail(checked.error());
    auto loaded = last->indexes();
    if (!loaded) return files_.fail(loaded.error());
    indexes = **loaded;
    bytes = last->seal()->bytes;
  } else {
    indexes = local_.active().indexes();
  }
  auto file = last->file();
  if (!file) return files_.fail(file.error());
  auto found =
      find_batch(**file, indexes.offsets.lookup(offset - last->base_offset()), bytes, offset);
  if (!found) return files_.fail(found.error());
  // A batch that contains the offset is removed whole. The log ends where its batches end, even if
  // `offset` lies in a gap after them, because a restart would find that end.
  const int64_t position = *found ? (*found)->position : bytes;
  const Offset cut = *found ? std::min(offset, (*found)->base_offset) : offset;
  // After a later roll, recovery would take an old index or snapshot as proof that this segment was
  // synced (segment_gap.h).
  const auto is_indexed = files_.disk().exists(last->path(".timeindex"));
  if (!is_indexed) return files_.fail(is_indexed.error());
  last->mark_stale();
  if (*is_indexed) {
    if (auto status = local_.remove_snapshots_above(cut); !status) return status;
    if (auto status = files_.disk().remove(last->path(".timeindex")); !status)
      return files_.fail(status.error());
    if (auto status = files_.disk().sync_directory(files_.directory()); !status)
      return files_.fail(status.error());
  }
  if (auto status = guard_on("H68 c") ? (*file)->truncate(position) : Status(); !status)
    return files_.fail(status.error());
  indexes.offsets.truncate(cut - last->base_offset());
  indexes.times.truncate(cut - last->base_offset());
  std::erase_if(indexes.aborted,
                [&](const AbortedEntry& entry) { return entry.last_offset >= cut; });
  if (auto status = local_.adopt(
          last, position, guard_on("H64 b") ? last->base_offset() : Offset(0), std::move(indexes));
      !status)
    return files_.fail(status.error());
  return {};
}

Status LogTruncation::truncate_fully_and_start_at(Offset offset, WallTime now,
                                                  const std::function<Status()>& write_state) {
  if (auto status = files_.refuse_if_fenced(); !status) return status;
  if (auto spare = files_.disk().open(local_.list().back()->path(".log"), Disk::Open::read); !spare)
    return files_.refuse(spare.error());
  if (const auto space = files_.disk().space(files_.directory());
      space && !has_room_to_restart(*space, write_state != nullptr))
    return files_.refuse({kOutOfSpace, files_.directory() + ": no room for a new segment"});
  if (auto status = compaction_.settle_replacement(); !status) return status;
  note_truncation(Offset(-1));
  while (local_.segment_count() > 1)
    if (auto status = local_.drop_last_segment(); !status) return status;
  // The list keeps one segment until there is a new one, because a fenced log is still
  // checkpointed.
  if (auto status = local_.remove_durably(*local_.list().back()); !status) return status;
  compaction_.set_first_dirty(std::nullopt);
  compaction_.purged().limit_to(Offset(0));
  local_.changes().clear();
  producers_.on_restarted_at(offset);
  epochs_.clear();
  offsets_.on_restarted_at(offset);
  local_.changes().set_recovery_point(offset);
  if (auto status = local_.remove_snapshots_above(Offset(-1)); !status) return status;
  if (auto status = write_state ? write_state() : Status(); !status)
    return files_.fail(status.error());
  auto file = local_.open_segment(offset);
  if (!file) return files_.fail(file.error());
  local_.assign({});
  return local_.start_segment(offset, *std::move(file), now);
}

Status LogTruncation::restart_after(const RemotePrefix& prefix, WallTime now) {
  Disk& disk = files_.disk();
  if (Status status = files_.refuse_if_fenced(); !status) return status;
  // No batch can restore this state after a crash. It is written before any segment is removed, so
  // that a full disk leaves the log as it was.
  const std::pair<std::string, std::string> state[] = {
      {files_.path_of("leader-epoch-checkpoint"), prefix.epochs.encode()},
      {files_.path_of(segment_file_name(prefix.end, ".snapshot")),
       encode_producer_snapshot(prefix.producers)}};
  const auto write = [&]() -> Status {
    for (const auto& [path, content] : state) {
      const auto file = disk.open(path + ".tmp", Disk::Open::create_empty);
      Status written = file ? (*file)->write_at(bytes_of(content), 0) : file.error();
      if (written) written = (*file)->sync();
      if (!written) return files_.refuse(written.error());
    }
    return {};
  };
  const auto install = [&] {
    Status installed;
    for (const auto& [path, content] : state) {
      if (installed) installed = disk.rename(path + ".tmp", path);
      if (installed) installed = disk.sync_directory(files_.directory());
    }
    return installed;
  };
  Status status = write();
  if (status) status = truncate_fully_and_start_at(prefix.end, now, install);
  if (!status && !files_.fenced()) {
    for (const auto& [path, content] : state) (void)disk.remove(path + ".tmp");
    return status;
  }
  // Even a log that has failed is checkpointed, and a log start offset that is too high would
  // delete the remote records.
  offsets_.load_log_start(std::min(prefix.log_start, offsets_.log_start()));
  if (!status) return status;
  epochs_.load(prefix.epochs, true);
  producers_.load(prefix.producers, now);
  return {};
}

Status LogTruncation::open_segment_of(Offset offset) const {
  const auto above = std::upper_bound(
      local_.list().begin(), local_.list().end(), offset,
      [](Offset wanted, const SegmentPtr& segment) { return wanted < segment->base_offset(); });
  const Segment& segment = **std::prev(above);
  auto file = segment.file();
  if (!file) return file.error();
  if (segment.sealed())
    if (auto indexes = segment.indexes(); !indexes) return indexes.error();
  auto spare = files_.disk().open(segment.path(".log"), Disk::Open::read);
  return spare ? Status() : spare.error();
}

void LogTruncation::note_truncation(Offset end) {
  local_.changes().on_truncated(end);
  truncated_to_ = std::min(end, truncated_to_.value_or(end));
}

}  // namespace quokka
