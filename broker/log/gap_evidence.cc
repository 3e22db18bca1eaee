#include "broker/log/gap_evidence.h"

#include <algorithm>
#include <array>
#include <utility>

#include "broker/log/batch_scanner.h"
#include "broker/log/log_names.h"

namespace quokka {

Status begin_reindexing(Disk& disk, const std::string& directory) {
  const auto file = disk.open(directory + "/" + std::string(kReindexingFile), Disk::Open::create);
  return file ? disk.sync_directory(directory) : file.error();
}

Status end_reindexing(Disk& disk, const std::string& directory) {
  const Status removed = disk.remove(directory + "/" + std::string(kReindexingFile));
  return removed ? disk.sync_directory(directory) : removed;
}

const DirectoryEntry* find_entry(const std::vector<DirectoryEntry>& files, std::string_view name) {
  const auto is_before = [](const DirectoryEntry& file, std::string_view wanted) {
    return file.name < wanted;
  };
  const auto found = std::lower_bound(files.begin(), files.end(), name, is_before);
  return found != files.end() && found->name == name ? &*found : nullptr;
}

bool has_derived_files(const std::vector<DirectoryEntry>& files, Offset except) {
  return std::any_of(files.begin(), files.end(), [except](const DirectoryEntry& file) {
    const auto indexed = parse_segment_file_name(file.name, ".timeindex");
    return (indexed && *indexed != except) || parse_segment_file_name(file.name, ".snapshot");
  });
}

Result<ExaminedIndex> examine_index(Disk& disk, const Segment& segment, Offset end,
                                    int64_t largest_timestamp) {
  using Index = SegmentEvidence::Index;
  const auto offset_file = disk.read_file(segment.path(".index"));
  if (!offset_file) return offset_file.error();
  const auto time_file = disk.read_file(segment.path(".timeindex"));
  if (!time_file) return time_file.error();
  const std::string offset_bytes = offset_file->value_or("");
  const std::string time_bytes = time_file->value_or("");
  const auto offsets = OffsetIndex::decode(bytes_of(offset_bytes), INT32_MAX);
  const auto times = TimeIndex::decode(bytes_of(time_bytes));

  const auto ends_in_gap = [&](const auto& index) {
    if (!index || index->entries().empty()) return false;
    const Offset last = segment.base_offset() + index->entries().back().relative_offset;
    return last >= end && last < segment.seal()->next_offset;
  };
  if (ends_in_gap(offsets) || ends_in_gap(times)) return ExaminedIndex{Index::lists_the_gap};
  // Kafka pads the indexes of the active segment with zeros and trims them at the roll.
  if (!time_file->has_value() || !times ||
      times->entries().size() * TimeIndex::kEntryBytes != time_bytes.size())
    return ExaminedIndex{Index::unfinished};
  const int64_t indexed = times->entries().empty() ? -1 : times->entries().back().timestamp;
  if (indexed != largest_timestamp) return ExaminedIndex{Index::unfinished};
  const int64_t span =
      times->entries().empty() ? 0 : int64_t{times->entries().back().relative_offset} + 1;
  return ExaminedIndex{Index::finished, segment.base_offset() + span};
}

Result<bool> time_index_reaches(Disk& disk, const Segment& segment, Offset offset) {
  const auto file = disk.open(segment.path(".timeindex"), Disk::Open::read);
  if (!file) return file.error();
  const auto size = (*file)->size();
  if (!size) return size.error();
  std::array<uint8_t, 4> last_field{};
  if (*size < std::ssize(last_field)) return segment.base_offset() > offset;
  const auto read = (*file)->read_at(last_field, *size - std::ssize(last_field));
  if (!read) return read.error();
  const auto relative_offset = load_be<int32_t>(last_field.data());
  const bool is_padded = relative_offset == 0 && std::cmp_greater(*size, TimeIndex::kEntryBytes);
  return !is_padded && segment.base_offset() + relative_offset >= offset;
}

Result<bool> has_inner_gaps(const Segment& segment) {
  const auto file = segment.file();
  if (!file) return file.error();
  BatchScanner scanner(*file, 0, segment.seal()->bytes);
  Offset due = segment.base_offset();
  while (const auto batch = scanner.next()) {
    if (!batch->crc_is_valid()) return false;
    if (batch->base_offset() > due) return true;
    due = batch->next_offset();
  }
  if (scanner.stop() == BatchScanner::Stop::failed) return scanner.error();
  return false;
}

}  // namespace quokka
