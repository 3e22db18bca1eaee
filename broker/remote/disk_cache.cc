#include "broker/remote/disk_cache.h"

#include <algorithm>

#include "protocol/base/crc32c.h"
#include "protocol/base/log.h"

namespace quokka {

Status DiskCache::open(Disk& disk, const std::string& directory, int64_t bytes_max) {
  const std::string path = directory + "/remote-cache.tmp";
  auto file = disk.open(path, Disk::Open::create_empty);
  if (!file) return file.error();
  if (Status removed = disk.remove(path); !removed) return removed;
  file_ = *std::move(file);
  bytes_max_ = bytes_max;
  return {};
}

bool DiskCache::read(const std::string& key, MutableBytes into) const {
  Slot slot;
  {
    const MutexLock lock(mutex_);
    const auto found = slots_.find(key);
    if (found == slots_.end()) return false;
    slot = found->second;
  }
  const Result<size_t> bytes = file_->read_at(into, slot.position);
  return bytes && *bytes == into.size() && crc32c(into) == slot.crc;
}

void DiskCache::write(const std::string& key, Bytes content) {
  const int64_t bytes = std::max<int64_t>(std::ssize(content), kSlotBytesMin);
  if (bytes > bytes_max_) return;
  Slot slot{0, crc32c(content)};
  {
    const MutexLock lock(mutex_);
    slot.position = next_ + bytes <= bytes_max_ ? next_ : 0;
    next_ = slot.position + bytes;
    for (auto old = keys_.lower_bound(slot.position); old != keys_.end() && old->first < next_;
         old = keys_.erase(old))
      slots_.erase(old->second);
    if (const auto old = slots_.find(key); old != slots_.end()) keys_.erase(old->second.position);
    slots_[key] = slot;
    keys_[slot.position] = key;
  }
  if (const Status written = file_->write_at(content, slot.position); !written) {
    log_warn_every(Duration::seconds(60), "Failed to write the disk cache of remote storage: {}",
                   written.error().message);
  }
}

}  // namespace quokka
