// Reads from the files of a log what segment_gap.h needs for its decision. Recovery calls these
// functions on the pool. `files` is the listing of the log's directory, sorted by name.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "broker/disk/disk.h"
#include "broker/log/segment.h"
#include "broker/log/segment_gap.h"

namespace quokka {

// This empty file exists while the indexes and snapshots around a kept gap are written. All rolled
// segments are durable meanwhile, so a missing or incomplete file says nothing about a lost tail.
inline constexpr std::string_view kReindexingFile = "quokka-reindexing";
// These two durably create and remove that file in the directory of a log. It may exist or not.
Status begin_reindexing(Disk& disk, const std::string& directory);
Status end_reindexing(Disk& disk, const std::string& directory);

// Returns nullptr if there is no such file.
const DirectoryEntry* find_entry(const std::vector<DirectoryEntry>& files, std::string_view name);

// Returns true if there is a producer snapshot, or an index of another segment than `except`.
bool has_derived_files(const std::vector<DirectoryEntry>& files, Offset except);

struct ExaminedIndex {
  SegmentEvidence::Index state;
  Offset end{};  // See SegmentEvidence::index_end.
};

// Compares the index files of a sealed segment with its valid batches, which end at offset `end`
// and have `largest_timestamp`.
Result<ExaminedIndex> examine_index(Disk& disk, const Segment& segment, Offset end,
                                    int64_t largest_timestamp);

// Returns true if the time index of `segment` may list `offset` or a later one. It reads only the
// last entry. An index that Kafka has padded never counts as finished, so the result is false.
Result<bool> time_index_reaches(Disk& disk, const Segment& segment, Offset offset);

// Returns true if the valid batches of a sealed segment do not have consecutive offsets from its
// base offset on.
Result<bool> has_inner_gaps(const Segment& segment);

}  // namespace quokka
