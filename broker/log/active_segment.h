// The segment that appends go to: its file, its growing indexes, and the places of the last batches. Owned by LocalLog and guarded by the lock of its
// partition.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "broker/log/log_config.h"
#include "broker/log/segment.h"
#include "protocol/base/time.h"

namespace quokka {

class ActiveSegment {
 public:
  // What the indexes need to know of a batch.
  struct Batch {
    Offset base_offset;
    Offset last_offset;
    int32_t bytes;
    int64_t max_timestamp;
  };
  struct Place {
    Offset base_offset;
    Offset last_offset;
    int64_t position;
    int32_t bytes;
  };

  ActiveSegment() = default;
  // For building indexes with on_written(), without a file.
  explicit ActiveSegment(Offset base) : base_offset_(base), next_offset_(base) {}

  // Begins with this segment, whose file is open and has `bytes`. If it is new, `next_offset` is its base offset.
  void reset(SegmentPtr segment, std::shared_ptr<File> file, int64_t bytes, Offset next_offset, SegmentIndexes indexes);

  const SegmentPtr& segment() const { return segment_; }
  const std::shared_ptr<File>& file() const { return file_; }
  Offset base_offset() const { return base_offset_; }
  Offset next_offset() const { return next_offset_; }
  int64_t bytes() const { return bytes_; }
  const SegmentIndexes& indexes() const { return indexes_; }
  int64_t largest_timestamp() const { return largest_timestamp_; }
  // The largest timestamp of the first batch, from which segment.ms counts. nullopt if the segment is empty.
  std::optional<int64_t> first_timestamp() const { return first_timestamp_; }
  WallTime created() const { return created_; }
  WallTime modified() const { return modified_; }

  // The batch was written to the file at bytes(). Adds an index entry for it if one is due.
  void on_written(const Batch& batch, int32_t index_interval_bytes);
  void on_aborted(const AbortedEntry& entry) { indexes_.aborted.push_back(entry); }
  bool indexes_full(int32_t segment_index_bytes) const;

  // A batch boundary at or before the batch that holds `offset`.
  int64_t position_before(Offset offset) const;
  // The place of the batch that holds `offset`, or of the first one after it, if it is among the last kRecentPlaces batches.
  const Place* recent(Offset offset) const;

  // Adds the largest timestamp to the time index, as Kafka does when it rolls or closes a segment.
  void finish_time_index();
  Segment::Seal seal(Offset next_base, WallTime now) const;

  void set_end(int64_t bytes, Offset next_offset) {
    bytes_ = bytes;
    next_offset_ = next_offset;
  }
  void set_first_timestamp(int64_t timestamp) { first_timestamp_ = timestamp; }
  // A batch behind the last index entry was found in the file when the segment was opened.
  void on_found(const Batch& batch, int64_t position);
  void set_created(WallTime now) { created_ = now; }
  void set_modified(WallTime now) { modified_ = now; }

  // Reserves disk space for a whole segment (preallocate=true).
  void reserve_all(int64_t segment_bytes);
  // Gives back reserved space that was not used.
  Status release_reserved();

  // Builds the offset index and the time index from the complete batches in the first `bytes` of a segment's file.
  static Result<SegmentIndexes> rebuild(const std::shared_ptr<File>& file, Offset base_offset, int64_t bytes,
                                        int32_t index_interval_bytes = LogConfig().index_interval_bytes);

 private:
  static constexpr size_t kRecentPlaces = 128;

  void remember(const Place& place);

  SegmentPtr segment_;
  Offset base_offset_{0};
  std::shared_ptr<File> file_;
  int64_t bytes_ = 0;
  Offset next_offset_{0};
  SegmentIndexes indexes_;
  int64_t bytes_since_entry_ = 0;
  int64_t largest_timestamp_ = -1;
  Offset offset_of_largest_;
  std::optional<int64_t> first_timestamp_;  // max timestamp of the first batch
  WallTime created_;
  WallTime modified_;
  int64_t reserved_to_ = 0;    // position up to which the file has disk space
  std::vector<Place> recent_;  // a ring of kRecentPlaces; empty until the first batch, since most of many partitions are idle
  size_t recent_begin_ = 0;
  size_t recent_count_ = 0;
};

}  // namespace quokka
