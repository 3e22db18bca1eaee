// Bounds the number of segment files that a broker keeps open.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "broker/disk/disk.h"
#include "protocol/base/mutex.h"

namespace quokka {

class SegmentFile;

// Tracks the open segment files of all logs, and closes those that were not used lately when
// there are too many (the clock algorithm). Reads and writes of an open file never come here.
// LogTable creates it and shares it with every log. Any thread may call it.
//
// The bound is exceeded only by files that a cleaner has pinned and by system calls in progress.
class OpenSegments {
 public:
  explicit OpenSegments(size_t files_max) : files_max_(files_max) {}
  OpenSegments(const OpenSegments&) = delete;
  OpenSegments& operator=(const OpenSegments&) = delete;

  // Segments get half of the process's limit. The rest is for connections and small files.
  static size_t share_of(int64_t open_files_max);

  size_t count() const EXCLUDES(mutex_);
  // Opens a file. If the process has no descriptor left, it closes segments and tries again.
  Result<std::shared_ptr<File>> open(Disk& disk, const std::string& path, Disk::Open mode);
  // Closes an eighth of the open files, because something else needs descriptors.
  void relieve_shortage() EXCLUDES(mutex_);

 private:
  friend class SegmentFile;

  uint64_t next_id() { return ++last_id_; }
  void add(uint64_t id, std::weak_ptr<const SegmentFile> file) EXCLUDES(mutex_);
  void remove(uint64_t id) EXCLUDES(mutex_);
  // The caller must not hold the lock of any SegmentFile.
  void enforce_bound() EXCLUDES(mutex_) { close_down_to(files_max_); }
  void close_down_to(size_t files) EXCLUDES(mutex_);

  const size_t files_max_;
  std::atomic<uint64_t> last_id_{0};

  mutable Mutex mutex_;  // No other lock is taken under it.
  std::map<uint64_t, std::weak_ptr<const SegmentFile>> files_ GUARDED_BY(mutex_);
  uint64_t hand_ GUARDED_BY(mutex_) = 0;  // The id of the file that the clock visited last.
};

}  // namespace quokka
