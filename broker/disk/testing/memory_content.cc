#include "broker/disk/testing/memory_content.h"

#include <algorithm>

namespace quokka {

size_t MemoryContent::first_difference() const {
  const auto differing =
      std::mismatch(cached_.begin(), cached_.end(), synced_.begin(), synced_.end());
  return static_cast<size_t>(differing.first - cached_.begin());
}

void MemoryContent::apply(const Change& change, size_t first, size_t end, std::string& content) {
  if (change.kind == Change::Kind::truncation) return content.resize(change.position);
  if (content.size() < change.position + end) content.resize(change.position + end);
  if (change.kind == Change::Kind::write)
    content.replace(change.position + first, end - first, change.bytes, first, end - first);
}

void MemoryContent::write(size_t position, std::string_view bytes) {
  changes_.push_back({Change::Kind::write, position, std::string(bytes)});
  apply(changes_.back(), 0, bytes.size(), cached_);
}

void MemoryContent::truncate(size_t size) {
  changes_.push_back({Change::Kind::truncation, size, {}});
  cached_.resize(size);
}

void MemoryContent::sync() {
  for (const Change& change : changes_) apply(change, 0, change.bytes.size(), synced_);
  changes_.clear();
}

void MemoryContent::drop_unsynced() {
  for (Change& change : changes_) {
    if (change.kind == Change::Kind::write) change.kind = Change::Kind::dropped_write;
  }
  has_dropped_ = true;
}

void MemoryContent::evict(size_t first, size_t end) {
  end = std::min(end, cached_.size());
  if (has_dropped_ && first < end)
    cached_.replace(first, end - first, after_sync(), first, end - first);
}

std::string MemoryContent::after_sync() const {
  std::string content = synced_;
  for (const Change& change : changes_) apply(change, 0, change.bytes.size(), content);
  return content;
}

std::string MemoryContent::after_power_loss(Random& random) const {
  std::string content = synced_;
  if (changes_.empty()) return content;
  const auto up_to = [&random](size_t most) {
    return static_cast<size_t>(random.next() % (most + 1));
  };
  // Writeback mostly proceeds in order, so a prefix of the changes reaches the disk intact. That is
  // also the hardest outcome to detect, because it leaves no damaged batch.
  const size_t whole = up_to(3) == 0 ? changes_.size() : up_to(changes_.size());
  const bool is_in_order = up_to(1) == 0;
  for (size_t i = 0; i < (is_in_order ? whole : changes_.size()); ++i) {
    const size_t size = changes_[i].bytes.size();
    const size_t fate = i < whole ? 0 : up_to(3);
    if (fate == 0) apply(changes_[i], 0, size, content);
    if (fate == 1) apply(changes_[i], 0, up_to(size), content);
    if (fate == 2) apply(changes_[i], up_to(size), size, content);
  }
  return content;
}

}  // namespace quokka
