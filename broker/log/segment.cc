#include "broker/log/segment.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "broker/log/batch_scanner.h"
#include "broker/log/active_segment.h"
#include "broker/log/log_names.h"
#include "broker/log/producer_batches.h"
#include "broker/producer/producer_snapshot.h"

namespace quokka {

std::string Segment::path(std::string_view suffix) const { return place_->directory() + "/" + segment_file_name(base_offset_, suffix); }

void Segment::set_sealed(Seal seal, std::shared_ptr<const SegmentIndexes> indexes) {
  seal_ = seal;
  MutexLock lock(mutex_);
  largest_timestamp_ = seal.largest_timestamp;
  persisted_ = indexes == nullptr;
  indexes_ = std::move(indexes);
}

Result<std::shared_ptr<File>> Segment::file() const {
  std::shared_ptr<File> held;
  {
    MutexLock lock(mutex_);
    used_ = true;
    held = file_;
  }
  if (auto status = file_->ensure_open(); !status) return status.error();
  return held;
}

Result<std::shared_ptr<const SegmentIndexes>> Segment::indexes() const {
  QUOKKA_CHECK(sealed(), "the active segment's indexes belong to the log");
  {
    MutexLock lock(mutex_);
    used_ = true;
    if (indexes_) return indexes_;
  }
  auto loaded = place_->look([&] { return load_indexes(); });
  // The names of a retired segment lead to no files or to those of another segment, so aborted transactions could be missing.
  if (file_->retired()) loaded = Error{ErrorCode::NOT_LEADER_OR_FOLLOWER, "the segment has left the log"};
  if (!loaded) return file_->on_failed_lookup(loaded.error());
  MutexLock lock(mutex_);
  if (!indexes_) indexes_ = *loaded;
  return indexes_;
}

bool Segment::is_warm(Offset offset, int64_t hint, int64_t bytes) const {
  constexpr int64_t kSearchedMax = 1 << 20;  // a batch may be long, and headers lie between batches
  std::shared_ptr<const SegmentIndexes> known;
  {
    MutexLock lock(mutex_);
    known = indexes_;
  }
  int64_t from = hint, to = bytes;
  if (sealed()) {
    if (!known) return false;
    const auto& entries = known->offsets.entries();
    const auto above = std::upper_bound(entries.begin(), entries.end(), offset - base_offset_,
                                        [](int64_t wanted, const OffsetIndex::Entry& entry) { return wanted < entry.relative_offset; });
    from = above == entries.begin() ? 0 : std::prev(above)->position;
    if (above != entries.end()) to = std::min<int64_t>(bytes, above->position + static_cast<int64_t>(kBatchHeaderBytes));
  }
  return file_->is_cached(from, std::min(to - from, kSearchedMax));
}

Result<std::shared_ptr<const SegmentIndexes>> Segment::load_indexes() const {
  auto indexes = std::make_shared<SegmentIndexes>();
  bool rebuild = false;
  auto text = disk_.read_file(path(".index"));
  if (!text) return text.error();
  if (text->has_value()) {
    auto offsets = OffsetIndex::decode(bytes_of(**text), seal_->bytes);
    if (offsets.ok()) indexes->offsets = std::move(*offsets);
    rebuild = !offsets.ok();
  } else {
    rebuild = true;
  }
  text = disk_.read_file(path(".timeindex"));
  if (!text) return text.error();
  if (text->has_value()) {
    auto times = TimeIndex::decode(bytes_of(**text));
    if (times.ok()) indexes->times = std::move(*times);
    rebuild = rebuild || !times.ok();
  } else {
    rebuild = true;
  }
  text = disk_.read_file(path(".txnindex"));
  if (!text) return text.error();
  if (text->has_value()) {
    // A log without aborted transactions has no such file.
    auto aborted = (*text)->empty() ? rebuild_aborted() : decode_txn_index(bytes_of(**text));
    if (!aborted) aborted = rebuild_aborted();
    if (!aborted) return aborted.error();
    indexes->aborted = std::move(*aborted);
  }
  if (rebuild || lacks_entries(*indexes)) return rebuild_offsets_and_times(*indexes);
  return std::shared_ptr<const SegmentIndexes>(std::move(indexes));
}

// An index that is empty, or holds nothing but zeros, can be right: of a short segment, of batches without timestamps. Others lost their content.
bool Segment::lacks_entries(const SegmentIndexes& indexes) const {
  constexpr int64_t kWithoutIndexMax = 1 << 20;
  if (indexes.offsets.entries().empty() && seal_->bytes > kWithoutIndexMax) return true;
  if (!indexes.times.entries().empty()) return false;
  const auto opened = file();
  if (!opened) return false;
  BatchScanner scanner(*opened, 0, seal_->bytes, 4 << 10);
  const auto first = scanner.next();
  return first && first->max_timestamp_ms() >= 0;
}

Result<std::shared_ptr<const SegmentIndexes>> Segment::rebuild_offsets_and_times(const SegmentIndexes& damaged) const {
  auto opened = file();
  if (!opened) return opened.error();
  auto built = ActiveSegment::rebuild(*opened, base_offset_, seal_->bytes);
  if (!built) return built.error();
  built->aborted = damaged.aborted;
  return std::shared_ptr<const SegmentIndexes>(std::make_shared<const SegmentIndexes>(std::move(*built)));
}

Result<int64_t> Segment::position_before(Offset offset) const {
  auto known = indexes();
  if (!known) return known.error();
  const auto entry = (*known)->offsets.entry_before(offset - base_offset_);
  if (!entry) return int64_t{0};
  const auto previous = (*known)->offsets.entry_before(int64_t{entry->relative_offset} - 1);
  auto opened = file();
  if (!opened) return opened.error();
  uint8_t header[kBatchHeaderBytes];
  auto read = (*opened)->read_at(header, entry->position);
  if (!read) return read.error();
  if (*read >= kBatchMagicEndBytes) {
    std::fill(header + *read, header + sizeof header, uint8_t{0});
    // Followers and the cleaner of Kafka write one entry for several batches: the last offset of them all, and where the first one begins.
    const int64_t last = BatchView(header).last_offset() - base_offset_;
    if (last <= entry->relative_offset && last > (previous ? previous->relative_offset : -1)) return int64_t{entry->position};
  }
  auto rebuilt = rebuild_offsets_and_times(**known);
  if (!rebuilt) return rebuilt.error();
  {
    MutexLock lock(mutex_);
    indexes_ = *rebuilt;
  }
  return int64_t{(*rebuilt)->offsets.lookup(offset - base_offset_)};
}

Result<std::vector<ProducerEntry>> Segment::read_snapshot() const {
  const auto content = disk_.read_file(path(".snapshot"));
  if (!content) return content.error();
  if (content->has_value())
    if (auto decoded = decode_producer_snapshot(bytes_of(**content))) return decoded;
  return std::vector<ProducerEntry>();
}

// What the segment's batches say, from the producers' state at its beginning on.
Result<std::vector<AbortedEntry>> Segment::rebuild_aborted() const {
  ProducerStates producers;
  const auto snapshot = read_snapshot();
  if (!snapshot) return snapshot.error();
  producers.load(*snapshot, WallTime{INT64_MIN / 2});
  auto opened = file();
  if (!opened) return opened.error();
  std::vector<AbortedEntry> aborted;
  BatchScanner scanner(*opened, 0, seal_->bytes);
  while (const auto batch = scanner.next()) {
    const auto completed = apply_to_producers(*batch, producers);
    if (completed && completed->aborted)
      aborted.push_back({completed->producer_id, completed->first_offset, completed->last_offset, completed->last_stable_offset});
  }
  if (scanner.stop() == BatchScanner::Stop::failed || scanner.stop() == BatchScanner::Stop::corrupt) return scanner.error();
  return aborted;
}

// The last entry has it; one read instead of the whole index, of every segment of the disk.
Result<int64_t> Segment::read_last_indexed_timestamp() const {
  int64_t largest = kUnknownTimestamp;
  auto present = disk_.exists(path(".timeindex"));
  if (!present) return present.error();
  if (*present) {
    auto times = disk_.open(path(".timeindex"), Disk::Open::read);
    if (!times) return times.error();
    auto bytes = (*times)->size();
    if (!bytes) return bytes.error();
    uint8_t entry[TimeIndex::kEntryBytes];
    constexpr auto kEntry = static_cast<int64_t>(TimeIndex::kEntryBytes);
    if (*bytes >= kEntry && *bytes % kEntry == 0) {
      auto read = (*times)->read_at(entry, *bytes - kEntry);
      if (!read) return read.error();
      if (load_be<int64_t>(entry) > 0) largest = load_be<int64_t>(entry);
    }
  }
  return largest;
}

Result<int64_t> Segment::largest_timestamp() const {
  {
    MutexLock lock(mutex_);
    if (largest_timestamp_ != kUnknownTimestamp) return largest_timestamp_;
  }
  const auto indexed = place_->look([&] { return read_last_indexed_timestamp(); });
  if (!indexed) return file_->on_failed_lookup(indexed.error());
  int64_t largest = *indexed;
  if (largest == kUnknownTimestamp) {
    auto loaded = indexes();
    if (!loaded) return loaded.error();
    largest = (*loaded)->times.entries().empty() ? -1 : (*loaded)->times.entries().back().timestamp;
  }
  MutexLock lock(mutex_);
  largest_timestamp_ = largest;
  return largest;
}

void Segment::set_persisted() const {
  MutexLock lock(mutex_);
  persisted_ = true;
}

Status Segment::pin() const {
  {
    MutexLock lock(mutex_);
    pinned_ = true;
  }
  file_->set_pinned(true);
  if (auto opened = file(); !opened) return opened.error();
  if (auto loaded = indexes(); !loaded) return loaded.error();
  if (auto largest = largest_timestamp(); !largest) return largest.error();
  return {};
}

void Segment::drop_if_idle() const {
  MutexLock lock(mutex_);
  if (std::exchange(used_, false) || !persisted_ || pinned_ || !sealed() || file_->retired()) return;
  indexes_.reset();
  // A response that is still being sent could not open the file again after retention has deleted it.
  if (file_.use_count() == 1) file_->close_if_possible();
}

}  // namespace quokka
