#include "broker/fetch/down_conversion.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "protocol/records/conversion.h"
#include "protocol/records/record_batch.h"

namespace quokka {
namespace {

Bytes batches_in(const SourceRecords& records) {
  return {records.buffer.get(), static_cast<size_t>(records.bytes())};
}

uint64_t count_v2_records(Bytes batches) {
  uint64_t records = 0;
  BatchCursor cursor(batches);
  while (const std::optional<BatchView> batch = cursor.next())
    if (batch->is_v2()) records += static_cast<uint64_t>(std::max(0, batch->records_count()));
  return records;
}

// The conversion drops the records of an uncompressed batch that lie below the fetch offset.
// Compaction may have removed all later ones.
bool has_records_for_client(const BatchView& batch, Offset fetch_offset) {
  if (!batch.is_v2()) return true;
  if (batch.records_count() == 0) return false;
  if (batch.is_compressed() || fetch_offset - batch.base_offset() < batch.records_count())
    return true;
  RecordCursor cursor(batch, batch.payload());
  for (RecordView record; cursor.next(record);)
    if (record.offset >= fetch_offset) return true;
  return !cursor.ok();  // The conversion reports the damage.
}

}  // namespace

ErrorCode keep_convertible_batches(SourceRecords& records, Offset fetch_offset) {
  BatchCursor cursor(batches_in(records));
  int64_t scanned = 0;
  int64_t useful = 0;  // the end of the last batch that has records for the client
  while (const std::optional<BatchView> batch = cursor.next()) {
    scanned += std::ssize(batch->bytes());
    if (batch->is_control()) continue;
    if (!batch->attributes().codec_is_known()) return ErrorCode::CORRUPT_MESSAGE;
    if (batch->codec() == CompressionCodec::ZSTD) {
      if (useful == 0) return ErrorCode::UNSUPPORTED_COMPRESSION_TYPE;
      break;
    }
    if (has_records_for_client(*batch, fetch_offset)) useful = scanned;
  }
  if (cursor.stop() == BatchCursor::Stop::CORRUPT) return ErrorCode::CORRUPT_MESSAGE;
  records.truncate(useful);
  return ErrorCode::NONE;
}

DownConversion::DownConversion(const FetchResult& result, int8_t magic, int64_t bytes_max)
    : wishes_(result.wishes.begin(), result.wishes.end()),
      partitions_(std::make_move_iterator(result.partitions.begin()),
                  std::make_move_iterator(result.partitions.end())),
      magic_(magic),
      bytes_max_(bytes_max) {}

int64_t DownConversion::stored_bytes() const {
  int64_t bytes = 0;
  for (const FetchedPartition& each : partitions_) bytes += each.read.records.bytes();
  return bytes;
}

void DownConversion::keep_first_records() {
  bool is_first = true;
  for (FetchedPartition& each : partitions_)
    if (each.read.records.bytes() > 0 && !std::exchange(is_first, false)) each.read.records = {};
}

uint64_t DownConversion::run(ScratchPool& scratches) {
  ScratchPool::Loan scratch = scratches.lend();
  uint64_t records = 0;
  int64_t converted_bytes = 0;
  for (size_t i = 0; i < partitions_.size(); ++i) {
    PartitionRead& read = partitions_[i].read;
    // Records grow when they are converted, which leaves less room for the later partitions.
    const int64_t bytes_left = std::max<int64_t>(0, bytes_max_ - converted_bytes);
    if (converted_bytes > 0) read.records.truncate(std::min(read.records.bytes(), bytes_left));
    if (read.records.bytes() == 0) continue;
    const Bytes batches = batches_in(read.records);
    std::vector<uint8_t> converted;
    const ErrorCode error = convert_down(batches, magic_, wishes_[i].fetch_offset,
                                         scratches.limits(), *scratch, converted)
                                .code();
    if (error != ErrorCode::NONE) {
      read.error = error;
      read.records = {};
      continue;
    }
    if (!converted.empty()) records += count_v2_records(batches);
    read.records.copy_from(converted);
    converted_bytes += read.records.bytes();
  }
  return records;
}

}  // namespace quokka
