#include "broker/log/flush.h"

#include "broker/log/tier_mark.h"
#include "protocol/base/guard.h"

namespace quokka {

namespace {

// From so many logs on, a sync of the file system costs less than those of their files.
constexpr size_t kTogetherFrom = 32;

}  // namespace

Status Flush::write_file(const std::string& path, Bytes content) const {
  auto file = disk_->open(path, content.empty() ? Disk::Open::create : Disk::Open::create_empty);
  if (!file) return file.error();
  if (content.empty()) {
    // Of a new empty file the name is enough; old content must not come back after a power loss.
    auto bytes = (*file)->size();
    if (!bytes) return bytes.error();
    if (*bytes == 0) return {};
    if (auto status = (*file)->truncate(0); !status) return status;
  } else if (auto status = (*file)->write_at(content, 0); !status) {
    // An empty index is rebuilt, but part of one could pass for the whole.
    if (status.code() == kOutOfSpace)
      if (auto emptied = (*file)->truncate(0); !emptied) return emptied;
    return status;
  }
  if (unsynced_ == nullptr) return (*file)->sync();
  unsynced_->push_back(path);
  return {};
}

Status Flush::sync_batches(const Segment& segment) const { return batches_synced_ ? Status() : segment.lazy_file()->sync(); }

void Flush::on_file_system_synced() {
  batches_synced_ = true;
  runs_alone_ = !sealed_.empty();
}

Status Flush::write_snapshots() const {
  for (const PendingFile& snapshot : snapshots_)
    if (auto status = write_file(directory_ + "/" + snapshot.name, bytes_of(snapshot.content)); !status) return status;
  return {};
}

std::vector<Flush::Replacement> Flush::replacements() const {
  std::vector<Replacement> all;
  if (topic_) all.push_back({directory_ + "/partition.metadata", *topic_});
  if (tier_mark_) all.push_back({directory_ + "/" + std::string(TierMark::kFile), *tier_mark_});
  if (epochs_) all.push_back({directory_ + "/leader-epoch-checkpoint", *epochs_});
  return all;
}

Status Flush::run() {
  // Recovery takes the indexes and the snapshot of a roll as proof that no segment is missing there (segment_gap.h).
  if (guard_on("H57 a") && active_ && !sealed_.empty() && !batches_synced_)
    if (auto status = disk_->sync_directory(directory_); !status) return status;
  for (const SegmentPtr& segment : sealed_) {
    if (segment->stale() || segment->removed()) continue;
    if (auto status = sync_batches(*segment); !status) return status;
    if (auto status = write_indexes(*segment); !status) return status;
  }
  if (active_)
    if (auto status = sync_batches(*active_); !status) return status;
  if (auto status = write_snapshots(); !status) return status;
  for (const Replacement& each : replacements())
    if (auto status = disk_->replace_file(each.path, bytes_of(each.content)); !status) return status;
  if (epochs_) return {};  // replace_file has synced the directory
  if (guard_on("H57 a") && sync_directory_) return disk_->sync_directory(directory_);
  return {};
}

std::vector<Status> Flush::run_all(Disk& disk, const std::string& log_directory, const std::vector<Flush*>& flushes) {
  std::vector<Status> results(flushes.size());
  std::vector<size_t> together;
  for (size_t i = 0; i < flushes.size(); ++i)
    if (!flushes[i]->runs_alone_ && !flushes[i]->is_elsewhere_) together.push_back(i);
  if (together.size() < kTogetherFrom) together.clear();
  for (size_t i = 0, joined = 0; i < flushes.size(); ++i) {
    if (joined < together.size() && together[joined] == i)
      ++joined;
    else
      results[i] = flushes[i]->run();
  }
  if (together.empty()) return results;
  const auto sync_after = [&](auto step) {
    return disk.sync_all_after(log_directory, [&](std::vector<std::string>& changed) -> Status {
      for (const size_t i : together)
        if (Status status = (flushes[i]->*step)(changed); !status) return status;
      return {};
    });
  };
  // A new file replaces the old one only when its content is durable, so that one of the two is whole after a crash.
  Status status = sync_after(&Flush::write_unsynced);
  if (status) status = sync_after(&Flush::rename_written);
  for (const size_t i : together) results[i] = status;
  return results;
}

Status Flush::write_unsynced(std::vector<std::string>& changed) {
  unsynced_ = &changed;
  for (const SegmentPtr& segment : sealed_)
    if (auto status = write_indexes(*segment); !status) return status;
  if (auto status = write_snapshots(); !status) return status;
  for (const Replacement& each : replacements()) {
    const auto file = disk_->open(each.path + ".tmp", Disk::Open::create_empty);
    if (!file) return file.error();
    if (auto status = (*file)->write_at(bytes_of(each.content), 0); !status) return status;
    changed.push_back(each.path + ".tmp");
  }
  return {};
}

Status Flush::rename_written(std::vector<std::string>& changed) const {
  changed.push_back(directory_);
  for (const Replacement& each : replacements())
    if (auto status = disk_->rename(each.path + ".tmp", each.path); !status) return status;
  return {};
}

Status Flush::write_indexes(const Segment& segment) {
  auto indexes = segment.indexes();
  if (!indexes) return indexes.error();
  if (auto status = write_file(segment.path(".index"), bytes_of((*indexes)->offsets.encode())); !status && guard_on("H67")) return status;
  if (auto status = write_file(segment.path(".timeindex"), bytes_of((*indexes)->times.encode())); !status && guard_on("H67")) return status;
  const auto& aborted = (*indexes)->aborted;
  const Status written =
      aborted.empty() ? disk_->remove(segment.path(".txnindex")) : write_file(segment.path(".txnindex"), bytes_of(encode_txn_index(aborted)));
  if (guard_on("H61 c") && !written) return written;
  sync_directory_ = true;
  if (segment.stale() || segment.removed()) {
    // Deleted meanwhile: its other files are renamed or gone, these are nobody's.
    for (const char* suffix : {".index", ".timeindex", ".txnindex"})
      if (auto status = disk_->remove(segment.path(suffix)); !status) return status;
  }
  // Last: from here on the cleaner may put another segment with files of the same names in its place.
  segment.set_persisted();
  return {};
}

}  // namespace quokka
