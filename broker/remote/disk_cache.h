// The disk cache for records from remote storage.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <unordered_map>

#include "broker/disk/disk.h"
#include "protocol/base/mutex.h"

namespace quokka {

// Keeps the latest downloads in one file that it overwrites in a circle. The file has no name, so
// neither a crash nor a return to Kafka leaves anything behind. An I/O error or a concurrent
// overwrite only causes a miss. TieringSubsystem owns it, and pool threads call it concurrently.
class DiskCache {
 public:
  // Comes before all other calls. Without it, the cache keeps nothing.
  Status open(Disk& disk, const std::string& directory, int64_t bytes_max);

  // Returns false, and leaves `into` undefined, unless the key has intact content of that size.
  bool read(const std::string& key, MutableBytes into) const;
  void write(const std::string& key, Bytes content);

 private:
  // It bounds the number of entries, and with that their memory.
  static constexpr int64_t kSlotBytesMin = 256 << 10;

  struct Slot {
    int64_t position = 0;
    uint32_t crc = 0;
  };

  std::shared_ptr<File> file_;
  int64_t bytes_max_ = 0;

  mutable Mutex mutex_;
  int64_t next_ GUARDED_BY(mutex_) = 0;
  std::unordered_map<std::string, Slot> slots_ GUARDED_BY(mutex_);
  std::map<int64_t, std::string> keys_ GUARDED_BY(mutex_);  // by position
};

}  // namespace quokka
