// Whether one entry of log.dirs may still be used. After an I/O error it is offline until the next start: what a failed sync dropped never comes
// back, so a retry that succeeds proves nothing. An open that found no descriptor or memory says nothing about the disk and is no such error,
// and neither is a full disk (DirectorySpace).
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "broker/log/deletion_hold.h"
#include "broker/log/directory_space.h"
#include "broker/log/disk_activity.h"
#include "protocol/base/mutex.h"

namespace quokka {

// Any thread.
class DirectoryHealth {
 public:
  explicit DirectoryHealth(std::string path) : path_(std::move(path)) {}

  const std::string& path() const { return path_; }
  DirectorySpace& space() { return space_; }
  DiskActivity& activity() { return activity_; }
  // LogDirectories sets it before any log is loaded.
  void set_deletion_hold(const DeletionHold& hold) { deletion_hold_ = &hold; }
  const DeletionHold& deletion_hold() const { return *deletion_hold_; }
  bool hangs() const { return activity_.condition == DiskCondition::hanging; }
  bool offline() const { return offline_.load(std::memory_order_acquire); }
  // The first reason is kept. Logs of the directory refuse appends from now on; LogUpkeep reports it within a second.
  void fail(const std::string& reason) EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    if (offline_.load(std::memory_order_relaxed)) return;
    reason_ = reason;
    offline_.store(true, std::memory_order_release);
  }
  // An open found no descriptor (kOutOfDescriptors): LogUpkeep gives back those that nobody uses.
  void want_descriptors() { wants_descriptors_.store(true, std::memory_order_relaxed); }
  bool take_wants_descriptors() { return wants_descriptors_.exchange(false, std::memory_order_relaxed); }
  // LogUpkeep::finish_truncation has failed for a log of this directory, and is to be tried again.
  void want_truncations_synced() { wants_truncations_synced_ = true; }
  bool take_wants_truncations_synced() { return wants_truncations_synced_.exchange(false); }
  // Marks the high watermark checkpoint of this directory as outdated. Every event loop calls this, so it reads the flag first: a write would
  // invalidate the cache line on the other CPUs.
  void on_high_watermark_change() {
    if (!has_high_watermark_change_) has_high_watermark_change_ = true;
  }
  bool take_high_watermark_change() { return has_high_watermark_change_.exchange(false); }
  // Returns true if the error is a lack of descriptors or of space, which may pass, and arranges for relief.
  bool note_shortage(const Error& error) {
    if (error.code == kOutOfDescriptors) want_descriptors();
    if (error.code == kOutOfSpace) space_.on_failed_write(error);
    return error.code == kOutOfDescriptors || error.code == kOutOfSpace;
  }
  std::string reason() const EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    return reason_;
  }

 private:
  const std::string path_;
  DirectorySpace space_{path_};
  DiskActivity activity_;
  std::atomic<bool> offline_{false};
  std::atomic<bool> wants_descriptors_{false};
  std::atomic<bool> wants_truncations_synced_{false};
  std::atomic<bool> has_high_watermark_change_{false};
  mutable Mutex mutex_;  // a leaf: nothing else is taken or waited for inside
  std::string reason_ GUARDED_BY(mutex_);
  const DeletionHold* deletion_hold_ = &kNoDeletionHold;
};

using DirectoryHealthPtr = std::shared_ptr<DirectoryHealth>;

}  // namespace quokka
