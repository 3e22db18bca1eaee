#include "broker/fetch/record_runs.h"

#include "broker/log/log_read.h"
#include "protocol/records/legacy.h"
#include "protocol/records/record_batch.h"

namespace quokka {
namespace record_runs {
namespace {

constexpr size_t kDecodedBytesMax = 4 << 20;

// Returns nullopt at any sign of damage, because a caller skips the offsets outside the runs.
std::optional<std::vector<RecordRun>> runs_of(const BatchView& batch, DecompressionScratch& scratch,
                                              std::vector<uint8_t>& plain) {
  if (!batch.crc_is_valid()) return std::nullopt;
  std::vector<RecordRun> runs;
  Offset lowest = batch.is_v2() ? batch.base_offset() : Offset(0);
  const auto add = [&](Offset offset) {
    if (offset < lowest || offset > batch.last_offset()) return false;
    if (runs.empty() || offset > lowest) runs.push_back({offset, offset});
    runs.back().last = offset;
    lowest = offset.next();
    return true;
  };
  const DecompressionLimits limits;
  if (!batch.is_v2()) {
    LegacyCursor messages(batch, limits, scratch, plain);
    for (LegacyMessage each; messages.next(each);)
      if (!add(each.offset)) return std::nullopt;
    if (messages.error()) return std::nullopt;
    return runs;
  }
  if (batch.records_count() == 0) return runs;
  if (batch.is_compressed() &&
      !decompress(batch.codec(), batch.payload(), batch.magic(), limits, scratch, plain))
    return std::nullopt;
  RecordCursor records(batch, batch.is_compressed() ? Bytes(plain) : batch.payload());
  for (RecordView each; records.next(each);)
    if (!add(each.offset)) return std::nullopt;
  if (!records.ok()) return std::nullopt;
  return runs;
}

}  // namespace
}  // namespace record_runs

Status find_record_runs(SourceRecords& records) {
  DecompressionScratch scratch;
  std::vector<uint8_t> loaded, plain;
  size_t listed = 0;
  for (size_t decoded = 0;
       listed < records.batches.size() && decoded < record_runs::kDecodedBytesMax; ++listed) {
    BatchBoundary& batch = records.batches[listed];
    if (!batch.may_have_gaps) continue;
    const auto size = static_cast<size_t>(batch.bytes);
    if (!records.buffer) {
      loaded.resize(size);
      const FileSlice slice{records.slice.file, records.slice.position + batch.position,
                            batch.bytes};
      if (Status status = read_slice(slice, loaded); !status) return status;
    }
    const Bytes bytes(records.buffer ? records.buffer.get() + batch.position : loaded.data(), size);
    plain.clear();
    batch.runs = record_runs::runs_of(BatchView(bytes), scratch, plain);
    decoded += size + plain.size();
  }
  records.batches.resize(listed);
  return {};
}

}  // namespace quokka
