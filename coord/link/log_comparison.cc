#include "coord/link/log_comparison.h"

#include <algorithm>
#include <array>
#include <vector>
#include "coord/link/source_batches.h"
#include "protocol/base/crc32c.h"

namespace quokka::links {
namespace {

constexpr size_t kPrintsMax = 200'000;

struct RecordPrint {
  Offset offset;
  LeaderEpoch epoch;
  std::array<int64_t, 5> content;
};

int64_t print_of_field(std::optional<Bytes> field) {
  return field ? std::ssize(*field) << 32 | crc32c(*field) : -1;
}

// Lowers `end` to the offset up to which the result is complete.
Result<std::vector<RecordPrint>> prints_of(Bytes batches, Offset from, Offset& end) {
  std::vector<RecordPrint> prints;
  DecompressionScratch scratch;
  Offset read_end;
  for (BatchCursor cursor(batches); const std::optional<BatchView> stored = cursor.next();) {
    std::vector<uint8_t> copy(stored->bytes().begin(), stored->bytes().end());
    const Result<SourceBatches> prepared = prepare_batches(copy, from, LeaderEpoch());
    if (!prepared) return prepared.error();
    const BatchView batch(prepared->bytes());
    const Status status = visit_records(batch, scratch, [&](const RecordView& record) {
      if (record.offset < from || record.offset >= end) return;
      prints.push_back({record.offset,
                        prepared->source_epoch,
                        {record.timestamp_ms, batch.producer_id().value, print_of_field(record.key),
                         print_of_field(record.value), print_of_field(record.headers_bytes)}});
    });
    if (!status) return status.error();
    read_end = prepared->end;
    if (read_end >= end || prints.size() >= kPrintsMax) break;
  }
  if (read_end > from) end = std::min(end, read_end);
  return prints;
}

}  // namespace

Result<Comparison> compare_records(Bytes local, Bytes source, const ComparedRange& range) {
  Offset end = range.limit;
  const Result<std::vector<RecordPrint>> theirs = prints_of(source, range.from, end);
  if (!theirs) return theirs.error();
  const Result<std::vector<RecordPrint>> ours = prints_of(local, range.from, end);
  if (!ours)
    return Error{ours.code(), "A batch of this cluster's log is damaged at or after offset " +
                                  std::to_string(range.from.value) + "."};
  Comparison result;
  auto our = ours->begin(), their = theirs->begin();
  while (!result.is_different) {
    const Offset here = our == ours->end() ? end : our->offset;
    const Offset there = their == theirs->end() ? end : their->offset;
    result.next = std::min({here, there, end});
    if (result.next == end) break;
    if (here != there) {
      result.is_different = result.next >= (here < there ? range.strict_from : range.compacted_end);
    } else if (our->content != their->content) {
      result.is_different = true;
    } else {
      result.common_end = here.next();
      result.source_epoch = their->epoch;
    }
    if (here <= there) ++our;
    if (there <= here) ++their;
  }
  return result;
}

}  // namespace quokka::links
