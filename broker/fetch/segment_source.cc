#include "broker/fetch/segment_source.h"

#include <algorithm>
#include <utility>

#include "broker/fetch/batch_boundaries.h"
#include "broker/fetch/record_runs.h"

namespace quokka {
namespace {

Result<SourceRecords> locate_records(const ReadPlan& plan) {
  Result<LogRead> found = plan.run();
  if (!found) return found.error();
  SourceRecords records;
  records.slice = std::move(found->slice);
  records.base_offset = found->base_offset;
  records.first_batch_bytes = found->first_batch_bytes;
  records.aborted = std::move(found->aborted);
  records.has_more = plan.in_older_segment();
  return records;
}

Status load_buffer(SourceRecords& records) {
  const FileSlice slice = std::exchange(records.slice, {});
  const auto length = static_cast<size_t>(slice.length);
  auto buffer = std::make_unique_for_overwrite<uint8_t[]>(length);
  const MutableBytes into(buffer.get(), length);
  records.buffer = std::move(buffer);
  records.buffer_bytes = slice.length;
  return read_slice(slice, into);
}

// False if the caller needs only the place of the records in their file.
bool needs_content(const SourceRead& read, const SourceRecords& records) {
  return (read.into_memory || read.lists_batches) && records.bytes() > 0;
}

bool needs_runs(const Result<SourceRecords>& records) {
  return records && std::ranges::any_of(records->batches, &BatchBoundary::may_have_gaps);
}

Result<SourceRecords> read_content(const SourceRead& read, SourceRecords records) {
  if (read.into_memory) {
    if (const Status status = load_buffer(records); !status) return status.error();
  }
  if (read.lists_batches) {
    Result<std::vector<BatchBoundary>> batches = find_batch_boundaries(records);
    if (!batches) return batches.error();
    records.batches = *std::move(batches);
  }
  return records;
}

}  // namespace

Offset SegmentSource::start_offset(const SourceRead& read) const {
  return read.snapshot.local_log_start;
}

std::optional<Result<SourceRecords>> SegmentSource::try_read(const SourceRead& read) {
  if (read.snapshot.plan.cold()) return std::nullopt;
  Result<SourceRecords> records = locate_records(read.snapshot.plan);
  if (!records || !needs_content(read, *records)) return records;
  const FileSlice& slice = records->slice;
  if (!slice.file->is_cached(slice.position, slice.length)) return std::nullopt;
  records = read_content(read, *std::move(records));
  if (needs_runs(records)) return std::nullopt;
  return records;
}

Result<SourceRecords> SegmentSource::read_blocking(const SourceRead& read, MonoTime /*deadline*/) {
  Result<SourceRecords> records = locate_records(read.snapshot.plan);
  if (!records || !needs_content(read, *records)) return records;
  records = read_content(read, *std::move(records));
  if (!needs_runs(records)) return records;
  if (const Status status = find_record_runs(*records); !status) return status.error();
  return records;
}

}  // namespace quokka
