// The bytes of one file of a MemoryDisk.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/base/loop.h"

namespace quokka {

// Models the page cache and the disk under it: what reads return, what is durable, and the changes
// in between. MemoryDisk owns it and calls it under its lock.
class MemoryContent {
 public:
  MemoryContent() = default;
  explicit MemoryContent(const std::string& durable) : cached_(durable), synced_(durable) {}

  const std::string& cached() const { return cached_; }
  const std::string& synced() const { return synced_; }
  // The first position at which the two differ.
  size_t first_difference() const;

  void write(size_t position, std::string_view bytes);
  void truncate(size_t size);
  void sync();
  // Simulates a failed fsync: the unsynced bytes stay readable, but count as clean and are never
  // written.
  void drop_unsynced();
  // Takes the clean bytes of [first, end) from the page cache, so that reads see the disk there.
  void evict(size_t first, size_t end);

  // Returns the content that a successful sync would make durable.
  std::string after_sync() const;
  // Returns the synced content with a random subset of the later changes.
  std::string after_power_loss(Random& random) const;

 private:
  struct Change {
    enum class Kind {
      write,
      dropped_write,  // It still extends the file, with zeros.
      truncation,     // To `position`.
    };
    Kind kind = Kind::write;
    size_t position = 0;
    std::string bytes;
  };

  // Applies the change. Of a write, only bytes [first, end) arrive.
  static void apply(const Change& change, size_t first, size_t end, std::string& content);

  std::string cached_;
  std::string synced_;
  std::vector<Change> changes_;  // Since the last sync, oldest first.
  bool has_dropped_ = false;     // The cache may have clean bytes that the disk lacks.
};

}  // namespace quokka
