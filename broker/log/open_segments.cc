#include "broker/log/open_segments.h"

#include <algorithm>
#include <utility>

#include "broker/log/segment_file.h"

namespace quokka {

size_t OpenSegments::share_of(int64_t open_files_max) {
  constexpr int64_t kFilesMin = 4;
  return static_cast<size_t>(std::max(open_files_max / 2, kFilesMin));
}

size_t OpenSegments::count() const {
  MutexLock lock(mutex_);
  return files_.size();
}

Result<std::shared_ptr<File>> OpenSegments::open(Disk& disk, const std::string& path,
                                                 Disk::Open mode) {
  auto file = disk.open(path, mode);
  if (file.code() != kOutOfDescriptors) return file;
  relieve_shortage();
  return disk.open(path, mode);
}

void OpenSegments::relieve_shortage() {
  // Some files stay open however long the shortage lasts. Otherwise other users would take their
  // descriptors, and no segment could be opened any more.
  constexpr size_t kFilesKept = 16;
  close_down_to(std::max(count() * 7 / 8, std::min(kFilesKept, files_max_ / 2)));
}

void OpenSegments::add(uint64_t id, std::weak_ptr<const SegmentFile> file) {
  MutexLock lock(mutex_);
  files_.emplace(id, std::move(file));
}

void OpenSegments::remove(uint64_t id) {
  MutexLock lock(mutex_);
  files_.erase(id);
}

void OpenSegments::close_down_to(size_t files) {
  // After this many visits every file has used up its chances, unless it is pinned or in use.
  for (size_t visits = count() * (SegmentFile::kChancesMax + 1); visits > 0; --visits) {
    std::weak_ptr<const SegmentFile> next;
    {
      MutexLock lock(mutex_);
      if (files_.size() <= files) return;
      auto found = files_.upper_bound(hand_);
      if (found == files_.end()) found = files_.begin();
      hand_ = found->first;
      next = found->second;
    }
    if (const auto file = next.lock()) file->on_visit();
  }
}

}  // namespace quokka
