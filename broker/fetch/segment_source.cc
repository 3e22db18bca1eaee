#include "broker/fetch/segment_source.h"

#include <utility>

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

Result<SourceRecords> load_records(SourceRecords records) {
  const FileSlice slice = std::exchange(records.slice, {});
  const auto length = static_cast<size_t>(slice.length);
  records.buffer.reset(new uint8_t[length]);
  records.buffer_bytes = slice.length;
  const Status status = read_slice(slice, MutableBytes(records.buffer.get(), length));
  if (!status) return status.error();
  return records;
}

}  // namespace

Offset SegmentSource::start_offset(const SourceRead& read) const {
  return read.snapshot.local_log_start;
}

std::optional<Result<SourceRecords>> SegmentSource::try_read(const SourceRead& read) {
  if (read.snapshot.plan.cold()) return std::nullopt;
  Result<SourceRecords> records = locate_records(read.snapshot.plan);
  if (!records || !read.into_memory || records->bytes() == 0) return records;
  const FileSlice& slice = records->slice;
  if (!slice.file->is_cached(slice.position, slice.length)) return std::nullopt;
  return load_records(*std::move(records));
}

Result<SourceRecords> SegmentSource::read_blocking(const SourceRead& read, MonoTime /*deadline*/) {
  Result<SourceRecords> records = locate_records(read.snapshot.plan);
  if (!records || !read.into_memory || records->bytes() == 0) return records;
  return load_records(*std::move(records));
}

}  // namespace quokka
