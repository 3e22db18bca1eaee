#include "broker/fetch/batch_boundaries.h"

#include <algorithm>

#include "broker/log/log_read.h"
#include "protocol/records/record_batch.h"

namespace quokka {
namespace {

constexpr int64_t kLegacyBatchBytesMin = 26;  // magic 0 without a key and a value
constexpr int64_t kHeaderChunkBytes = 8192;   // one read covers the headers of many small batches

bool header_allows_gaps(const BatchView& header) {
  if (!header.is_v2()) return header.is_compressed();
  return !header.is_control() && header.records_count() != int64_t{header.last_offset_delta()} + 1;
}

}  // namespace

Result<std::vector<BatchBoundary>> find_batch_boundaries(const SourceRecords& records) {
  std::vector<BatchBoundary> batches;
  const int64_t end = records.bytes();
  uint8_t chunk[kHeaderChunkBytes];
  Bytes loaded;  // the bytes from `position` on that are in memory
  if (records.buffer) loaded = Bytes(records.buffer.get(), static_cast<size_t>(end));
  for (int64_t position = 0; end - position >= kLegacyBatchBytesMin;) {
    const int64_t left = end - position;
    if (loaded.size() < std::min(static_cast<size_t>(left), kBatchHeaderBytes)) {
      const MutableBytes into(chunk, static_cast<size_t>(std::min(left, kHeaderChunkBytes)));
      const FileSlice rest{records.slice.file, records.slice.position + position, left};
      if (const Status status = read_slice(rest, into); !status) return status.error();
      loaded = into;
    }
    const BatchView header(loaded);
    const int64_t bytes = int64_t{kLogOverheadBytes} + load_be<int32_t>(loaded.data() + 8);
    const int64_t bytes_min = header.is_v2() ? int64_t{kBatchHeaderBytes} : kLegacyBatchBytesMin;
    if (header.magic() < 0 || header.magic() > 2 || bytes < bytes_min) {
      if (!batches.empty()) break;
      return Error{ErrorCode::CORRUPT_MESSAGE, "the records do not begin with a batch header"};
    }
    if (bytes > left) break;
    batches.push_back({header.base_offset(), header.last_offset(), position, bytes,
                       header.is_transactional() ? header.producer_id() : ProducerId(),
                       header.is_control(), !header.is_v2() && header.is_compressed(),
                       header_allows_gaps(header)});
    position += bytes;
    loaded = loaded.subspan(std::min(static_cast<size_t>(bytes), loaded.size()));
  }
  return batches;
}

}  // namespace quokka
