#include "broker/log/segment_file.h"

#include <algorithm>
#include <utility>

#include "broker/log/log_names.h"

namespace quokka {

SegmentFile::SegmentFile(Disk& disk, std::shared_ptr<const LogPlace> place, Offset base_offset)
    : disk_(disk),
      place_(std::move(place)),
      base_offset_(base_offset),
      path_(place_->directory() + "/" + segment_file_name(base_offset, ".log")),
      id_(place_->open_segments().next_id()) {}

SegmentFile::~SegmentFile() {
  if (file_) place_->open_segments().remove(id_);
}

std::shared_ptr<File> SegmentFile::current(size_t chances) const {
  MutexLock lock(mutex_);
  chances_ = std::max(chances_, chances);
  return file_;
}

Result<std::shared_ptr<File>> SegmentFile::opened(size_t chances) const {
  if (auto file = current(chances)) return file;
  const std::string name = "/" + segment_file_name(base_offset_, ".log");
  auto file = place_->look([&] {
    return place_->open_segments().open(disk_, place_->directory() + name, Disk::Open::read_write);
  });
  // The check follows the open, because the name may have passed to another file in between.
  if (retired()) {
    if (auto pinned = current()) return pinned;
    return retired_error();
  }
  if (!file) return on_failed_lookup(file.error());
  return install(*std::move(file));
}

std::shared_ptr<File> SegmentFile::install(std::shared_ptr<File> file) const {
  std::shared_ptr<File> installed;
  {
    MutexLock lock(mutex_);
    if (!file_) {
      file_ = std::move(file);
      place_->open_segments().add(id_, weak_from_this());
    }
    chances_ = std::max(chances_, kChancesAfterRead);
    installed = file_;
  }
  place_->open_segments().enforce_bound();
  return installed;
}

std::shared_ptr<File> SegmentFile::release() const {
  if (pinned_ || !file_) return nullptr;
  place_->open_segments().remove(id_);
  return std::exchange(file_, nullptr);
}

void SegmentFile::on_visit() const {
  std::shared_ptr<File> closed;
  MutexLock lock(mutex_);
  if (chances_ > 0) {
    --chances_;
  } else {
    closed = release();
  }
}

void SegmentFile::close_if_possible() const {
  std::shared_ptr<File> closed;
  MutexLock lock(mutex_);
  if (!retired()) closed = release();
}

void SegmentFile::set_pinned(bool pinned) const {
  MutexLock lock(mutex_);
  pinned_ = pinned;
}

Status SegmentFile::ensure_open() const {
  const auto file = opened();
  return file ? Status() : file.error();
}

Error SegmentFile::retired_error() const {
  return {ErrorCode::NOT_LEADER_OR_FOLLOWER, path_ + " was deleted or replaced during a read"};
}

Error SegmentFile::on_failed_lookup(const Error& error) const {
  if (retired()) return retired_error();
  place_->on_read_error(error);
  return error;
}

BorrowedFd SegmentFile::borrow_fd() const {
  auto file = current();
  const int number = file ? file->fd() : -1;
  return {number, std::move(file)};
}

Result<int64_t> SegmentFile::size() const {
  const auto file = opened();
  return file ? (*file)->size() : file.error();
}

Result<size_t> SegmentFile::read_at(MutableBytes into, int64_t position) const {
  const auto file = opened();
  if (!file) return file.error();
  auto read = (*file)->read_at(into, position);
  if (!read) place_->on_read_error(read.error());
  return read;
}

bool SegmentFile::is_cached(int64_t position, int64_t length) const {
  const auto file = current();
  return file && file->is_cached(position, length);
}

bool SegmentFile::read_cached(MutableBytes into, int64_t position) const {
  const auto file = current();
  return file && file->read_cached(into, position);
}

void SegmentFile::read_ahead(int64_t position, int64_t length) const {
  if (const auto file = opened()) (*file)->read_ahead(position, length);
}

void SegmentFile::forget_cached(int64_t position, int64_t length) const {
  if (const auto file = opened()) (*file)->forget_cached(position, length);
}

void SegmentFile::start_writeback(int64_t position, int64_t length) const {
  if (const auto file = current()) file->start_writeback(position, length);
}

Status SegmentFile::write_at(Bytes bytes, int64_t position) {
  const auto file = opened(kChancesMax);
  return file ? (*file)->write_at(bytes, position) : file.error();
}

Status SegmentFile::write_parts_at(std::span<const Bytes> parts, int64_t position) {
  const auto file = opened(kChancesMax);
  return file ? (*file)->write_parts_at(parts, position) : file.error();
}

Status SegmentFile::truncate(int64_t size) {
  const auto file = opened(kChancesMax);
  return file ? (*file)->truncate(size) : file.error();
}

void SegmentFile::preallocate(int64_t position, int64_t length) {
  if (const auto file = opened()) (*file)->preallocate(position, length);
}

Status SegmentFile::set_modified(WallTime when) {
  const auto file = opened();
  return file ? (*file)->set_modified(when) : file.error();
}

Status SegmentFile::sync() {
  const auto file = opened();
  if (!file) return retired() ? Status() : file.error();
  return (*file)->sync();
}

}  // namespace quokka
