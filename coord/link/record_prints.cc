#include "coord/link/record_prints.h"

#include <algorithm>
#include <string>

#include "coord/link/source_batches.h"
#include "protocol/base/crc32c.h"

namespace quokka::links {
namespace {

constexpr size_t kPrintsMax = 200'000;

int64_t print_of_field(std::optional<Bytes> field) {
  return field ? std::ssize(*field) << 32 | crc32c(*field) : -1;
}

VisitPrint collect_in(std::vector<RecordPrint>& prints) {
  return [&prints](const BatchView&, const RecordView&, const RecordPrint& print) {
    prints.push_back(print);
  };
}

}  // namespace

Result<Offset> visit_prints(Bytes batches, Offset from, Offset limit, const VisitPrint& visit) {
  DecompressionScratch scratch;
  Offset read_end;
  size_t count = 0;
  for (BatchCursor cursor(batches); const std::optional<BatchView> stored = cursor.next();) {
    std::vector<uint8_t> copy(stored->bytes().begin(), stored->bytes().end());
    const Result<SourceBatches> prepared = prepare_batches(copy, from, LeaderEpoch());
    if (!prepared) return prepared.error();
    const BatchView batch(prepared->bytes());
    const Status status = visit_records(batch, scratch, [&](const RecordView& record) {
      if (record.offset < from || record.offset >= limit) return;
      ++count;
      visit(batch, record,
            {record.offset,
             prepared->source_epoch,
             {record.timestamp_ms, batch.producer_id().value, print_of_field(record.key),
              print_of_field(record.value), print_of_field(record.headers_bytes)}});
    });
    if (!status) return status.error();
    read_end = prepared->end;
    if (read_end >= limit || count >= kPrintsMax) break;
  }
  return read_end > from ? std::min(limit, read_end) : limit;
}

Result<PrintedRange> print_range(Bytes local, Bytes source, Offset from, Offset limit) {
  PrintedRange range;
  const Result<Offset> source_end = visit_prints(source, from, limit, collect_in(range.source));
  if (!source_end) return source_end.error();
  const Result<Offset> end = visit_prints(local, from, *source_end, collect_in(range.local));
  if (!end)
    return Error{end.code(), "A batch of this cluster's log is damaged at or after offset " +
                                 std::to_string(from.value) + "."};
  range.end = *end;
  return range;
}

}  // namespace quokka::links
