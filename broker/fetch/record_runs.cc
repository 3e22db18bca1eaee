#include "broker/fetch/record_runs.h"

#include "broker/log/log_read.h"
#include "protocol/records/visit_records.h"

namespace quokka {
namespace record_runs {
namespace {

constexpr size_t kDecodedBytesMax = 4 << 20;

// Returns nullopt at any sign of damage, because a caller skips the offsets outside the runs.
std::optional<std::vector<RecordRun>> runs_of(const BatchView& batch, DecompressionScratch& scratch,
                                              std::vector<uint8_t>& plain) {
  std::vector<RecordRun> runs;
  Offset lowest = batch.is_v2() ? batch.base_offset() : Offset(0);
  bool is_in_order = true;
  const auto add = [&](const auto& record) {
    is_in_order = record.offset >= lowest && record.offset <= batch.last_offset();
    if (!is_in_order) return false;
    if (runs.empty() || record.offset > lowest) runs.push_back({record.offset, record.offset});
    runs.back().last = record.offset;
    lowest = record.offset.next();
    return true;
  };
  if (!visit_records(batch, {}, scratch, plain, add) || !is_in_order) return std::nullopt;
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
