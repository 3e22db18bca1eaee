// The current location of a log's files. The directory is renamed when the log is deleted, and when
// a future log replaces its original. Readers that still hold segments use this class to open their
// files at the new location.
#pragma once

#include <memory>
#include <string>

#include "broker/disk/disk.h"
#include "broker/log/directory_health.h"
#include "broker/log/open_segments.h"
#include "protocol/base/mutex.h"

namespace quokka {

// Any thread may call it. A log shares it with its segments.
class LogPlace {
 public:
  // Without `open_segments` the number of open files has no bound.
  explicit LogPlace(std::string directory, std::shared_ptr<OpenSegments> open_segments = nullptr)
      : open_segments_(open_segments ? std::move(open_segments)
                                     : std::make_shared<OpenSegments>(SIZE_MAX)),
        directory_(std::move(directory)) {}

  OpenSegments& open_segments() const { return *open_segments_; }
  // Called when the log is loaded. Until then a failed read takes only this log offline, not its
  // log directory.
  void report_read_errors_to(DirectoryHealthPtr health) EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    health_ = std::move(health);
  }
  // Takes the log directory offline after an I/O error, so that other replicas take over.
  void on_read_error(const Error& error) const EXCLUDES(mutex_);

  std::string directory() const EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    return directory_;
  }
  // The rename is not durable until the parent directory is fsynced. After an error the location is
  // unchanged.
  Status rename(Disk& disk, const std::string& to) EXCLUDES(mutex_) {
    // The lock covers the rename, because a reader that misses a file calls directory() again and
    // must then get the new name.
    MutexLock lock(mutex_);
    if (auto status = disk.rename(directory_, to); !status) return status;
    directory_ = to;
    return {};
  }
  // Runs `look`, which accesses files in the directory. Runs it again if the directory was renamed
  // in the meantime, because a file that was not found may exist under the new name.
  template <class Look>
  auto look(Look look) const EXCLUDES(mutex_) {
    while (true) {
      const std::string before = directory();
      auto found = look();
      if (directory() == before) return found;
    }
  }

 private:
  const std::shared_ptr<OpenSegments> open_segments_;
  mutable Mutex mutex_;  // No other lock is taken under it.
  DirectoryHealthPtr health_ GUARDED_BY(mutex_);
  std::string directory_ GUARDED_BY(mutex_);
};

}  // namespace quokka
