// Where the files of a log are. The directory is renamed when the log is deleted, or when it takes
// the place of the log that it was copied from. Readers that hold segments of the log meanwhile
// find a file that they open later at its new place.
#pragma once

#include <memory>
#include <string>

#include "broker/disk/disk.h"
#include "broker/log/directory_health.h"
#include "broker/log/open_segments.h"
#include "protocol/base/mutex.h"

namespace quokka {

// Any thread. A log shares it with its segments.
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
  // Not durable before the directory above is synced. After an error the files are where they were.
  Status rename(Disk& disk, const std::string& to) EXCLUDES(mutex_) {
    // Whoever did not find a file asks for the directory again, and must not be told the old one.
    MutexLock lock(mutex_);
    if (auto status = disk.rename(directory_, to); !status) return status;
    directory_ = to;
    return {};
  }
  // Looks for files in the directory, and does it again if the directory was renamed meanwhile: a
  // file that is not found may be elsewhere.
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
  mutable Mutex mutex_;  // a leaf
  DirectoryHealthPtr health_ GUARDED_BY(mutex_);
  std::string directory_ GUARDED_BY(mutex_);
};

}  // namespace quokka
