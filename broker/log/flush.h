// Writes and syncs what a log has changed, so that its recovery point may rise. LogFlusher::begin_flush prepares it under the lock of the partition,
// run() performs it outside the lock, and LogFlusher::end_flush takes the result.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/disk/disk.h"
#include "broker/log/segment.h"
#include "protocol/base/ids.h"

namespace quokka {

// A small file of a log whose content is final.
struct PendingFile {
  std::string name;
  std::string content;
};

class Flush {
 public:
  Flush(Flush&&) = default;
  Flush& operator=(Flush&&) = default;

  // Any thread, without the lock. Waits for the device. Batches are synced before the files that describe them. Not to be repeated after an error.
  Status run();
  // The same for many logs in `log_directory`. If dozens of them have only small files to write, these share two syncs of the file system, and what
  // fails has failed for all of them. Returns the result of each flush.
  static std::vector<Status> run_all(Disk& disk, const std::string& log_directory, const std::vector<Flush*>& flushes);
  // Everything below this offset is on the device when run() has succeeded.
  Offset end() const { return end_; }

  // True if a sync of the log directory's file system does not reach this log.
  bool is_elsewhere() const { return is_elsewhere_; }
  void set_elsewhere() { is_elsewhere_ = true; }
  // The file system was synced after this flush began, so the batches and the names of the segments are durable. The flush is complete unless it
  // has files to write, which run() or run_all() then does.
  void on_file_system_synced();
  bool has_files_to_write() const { return !sealed_.empty() || !snapshots_.empty() || epochs_ || topic_ || tier_mark_; }

 private:
  friend class LogFlusher;
  friend class UnsyncedChanges;
  Flush(Disk& disk, std::string directory) : disk_(&disk), directory_(std::move(directory)) {}

  struct Replacement {
    std::string path;
    const std::string& content;
  };

  Status sync_batches(const Segment& segment) const;
  Status write_indexes(const Segment& segment);
  Status write_file(const std::string& path, Bytes content) const;
  Status write_snapshots() const;
  // Small files that take the place of others.
  std::vector<Replacement> replacements() const;
  // The two steps of run_all(). Whoever calls them syncs the file system after each.
  Status write_unsynced(std::vector<std::string>& changed);
  Status rename_written(std::vector<std::string>& changed) const;

  Disk* disk_;
  std::string directory_;
  Offset end_;
  std::vector<SegmentPtr> sealed_;  // sync their batches and write their indexes
  SegmentPtr active_;               // sync its batches
  std::vector<PendingFile> snapshots_;
  std::optional<std::string> epochs_;  // new content of leader-epoch-checkpoint
  std::optional<std::string> topic_;   // new content of partition.metadata
  std::optional<std::string> tier_mark_;  // new content of TierMark::kFile
  bool sync_directory_ = false;
  bool is_elsewhere_ = false;
  bool runs_alone_ = true;  // batches are to be synced, or a segment has rolled
  bool batches_synced_ = false;
  std::vector<std::string>* unsynced_ = nullptr;  // collects the written files while run_all() is about to sync the file system
};

}  // namespace quokka
