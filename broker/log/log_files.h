// The location of the files of one log, and the handling of I/O errors on them.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "broker/disk/disk.h"
#include "broker/log/directory_health.h"
#include "broker/log/log_place.h"
#include "broker/log/partition_mutex.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"

namespace quokka {

// Knows the directory of a log and whether the log may still be changed. Log owns it, and all parts
// of the log report their I/O errors here. The location is available on any thread; fencing and
// error handling need the partition lock.
//
// After an I/O error the log is fenced: every further change fails with KAFKA_STORAGE_ERROR, and
// the whole log directory is offline (DirectoryHealth) until the broker restarts. An operation that
// runs out of file descriptors (kOutOfDescriptors) before it has changed anything also fails with
// KAFKA_STORAGE_ERROR, but may be retried. If that happens halfway, only this log is fenced.
// An operation that finds the disk full (kOutOfSpace) may be retried too, unless it fails halfway.
class LogFiles {
 public:
  LogFiles(Disk& disk, TopicPartition partition, DirectoryHealthPtr health,
           std::shared_ptr<LogPlace> place, bool is_elsewhere)
      : disk_(disk),
        partition_(std::move(partition)),
        health_(std::move(health)),
        place_(std::move(place)),
        is_elsewhere_(is_elsewhere) {}

  Disk& disk() const { return disk_; }
  const TopicPartition& partition() const { return partition_; }
  const DirectoryHealthPtr& health() const { return health_; }
  const std::shared_ptr<LogPlace>& place() const { return place_; }
  std::string directory() const { return place_->directory(); }
  std::string path_of(std::string_view name) const { return directory() + "/" + std::string(name); }
  // True if the log is on another file system than its log directory.
  bool is_elsewhere() const { return is_elsewhere_; }

  void set_mutex(std::shared_ptr<PartitionMutex> mutex) { mutex_ = std::move(mutex); }
  // See PartitionMutex::while_blocking.
  template <class Call>
  auto while_blocking(Call call) {
    return mutex_ ? mutex_->while_blocking(call) : call();
  }

  bool fenced() const { return fenced_ || health_->offline(); }
  void fence() { fenced_ = true; }
  Status refuse_if_fenced() const;
  // Fences the log and takes its log directory offline, because the state of the files is unknown.
  // Returns the error for the caller.
  Error fail(const Error& error);
  // Like fail(), for an operation that has not changed anything yet. Running out of space or
  // file descriptors then fails only that operation.
  Error refuse(const Error& error);

 private:
  Disk& disk_;
  const TopicPartition partition_;
  const DirectoryHealthPtr health_;
  const std::shared_ptr<LogPlace> place_;
  const bool is_elsewhere_;
  std::shared_ptr<PartitionMutex> mutex_;  // nullptr until a PartitionLog owns the log
  bool fenced_ = false;
};

}  // namespace quokka
