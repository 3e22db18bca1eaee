// The .log file of a segment, which holds a descriptor only while OpenSegments allows it.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "broker/disk/disk.h"
#include "broker/log/log_place.h"
#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"

namespace quokka {

// Opens the file when an operation needs it, and reports failed reads to the log directory. Every
// read of records passes through this class, so no reader has to report errors itself.
//
// All Segment objects for one file share it, and so do the slices of fetch responses. It must be
// owned by a shared_ptr. Any thread may call it.
//
// Besides the errors of File, an operation on a closed file can fail with kOutOfDescriptors, or
// with NOT_LEADER_OR_FOLLOWER if the file is retired. Nothing was read or written in these cases.
class SegmentFile final : public File, public std::enable_shared_from_this<SegmentFile> {
 public:
  SegmentFile(Disk& disk, std::shared_ptr<const LogPlace> place, Offset base_offset);
  ~SegmentFile() override;
  SegmentFile(const SegmentFile&) = delete;
  SegmentFile& operator=(const SegmentFile&) = delete;

  // Takes over a file that the caller has just created.
  void adopt(std::shared_ptr<File> file) const { install(std::move(file)); }
  Status ensure_open() const;
  // Closes the file unless it is pinned or retired.
  void close_if_possible() const EXCLUDES(mutex_);
  // A pinned file is not closed.
  void set_pinned(bool pinned) const EXCLUDES(mutex_);
  // Must be called before the file is renamed or removed. The file is never opened again, since
  // its name may belong to another file by then. It serves reads for as long as it stays open.
  void retire() const { retired_ = true; }
  bool retired() const { return retired_; }
  // Takes a failed read of any file of the segment, and returns the error for the reader. The log
  // directory goes offline unless a shortage of descriptors or the retirement explains the error.
  Error on_failed_lookup(const Error& error) const;

  // The path at the time of construction. It is meant for messages.
  const std::string& path() const override { return path_; }
  // Indicates only whether the file is open now. Use borrow_fd() for a system call.
  int fd() const override { return borrow_fd().fd; }
  BorrowedFd borrow_fd() const override;
  Result<int64_t> size() const override;
  Result<size_t> read_at(MutableBytes into, int64_t position) const override;
  // A closed file counts as not cached, so that the pool opens it.
  bool is_cached(int64_t position, int64_t length) const override;
  bool read_cached(MutableBytes into, int64_t position) const override;
  void read_ahead(int64_t position, int64_t length) const override;
  void forget_cached(int64_t position, int64_t length) const override;
  void start_writeback(int64_t position, int64_t length) const override;
  Status write_at(Bytes bytes, int64_t position) override;
  Status write_parts_at(std::span<const Bytes> parts, int64_t position) override;
  Status truncate(int64_t size) override;
  void preallocate(int64_t position, int64_t length) override;
  Status set_modified(WallTime when) override;
  // Succeeds without a sync if the file is retired and closed, since it has left the log.
  Status sync() override;

 private:
  friend class OpenSegments;

  // The number of visits of the clock that a file survives after it was used. Written files stay
  // longer, so that they are normally synced through the descriptor that wrote them. Linux reports
  // a writeback error to a later descriptor too, but only while the inode stays in memory.
  static constexpr size_t kChancesAfterRead = 1;
  static constexpr size_t kChancesMax = 3;

  // Returns nullptr if the file is closed.
  std::shared_ptr<File> current(size_t chances = kChancesAfterRead) const EXCLUDES(mutex_);
  Result<std::shared_ptr<File>> opened(size_t chances = kChancesAfterRead) const EXCLUDES(mutex_);
  std::shared_ptr<File> install(std::shared_ptr<File> file) const EXCLUDES(mutex_);
  void on_visit() const EXCLUDES(mutex_);
  // The caller destroys the result after it has released the lock, since a close may block.
  std::shared_ptr<File> release() const REQUIRES(mutex_);
  Error retired_error() const;

  Disk& disk_;
  const std::shared_ptr<const LogPlace> place_;
  const Offset base_offset_;
  const std::string path_;
  const uint64_t id_;  // The key in OpenSegments.
  mutable std::atomic<bool> retired_{false};

  mutable Mutex mutex_;  // Only the lock of OpenSegments is taken under it.
  mutable std::shared_ptr<File> file_ GUARDED_BY(mutex_);
  mutable size_t chances_ GUARDED_BY(mutex_) = 0;
  mutable bool pinned_ GUARDED_BY(mutex_) = false;
};

}  // namespace quokka
