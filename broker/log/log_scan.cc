#include "broker/log/log_scan.h"

#include "broker/log/batch_scanner.h"

namespace quokka {

Status scan_batches(const LocalLog& log, Offset from, Offset to,
                    const std::function<void(const BatchView&)>& visit) {
  for (const SegmentPtr& segment : log.list()) {
    if (segment->base_offset() >= to) break;
    const bool active = segment == log.active().segment();
    const Offset end = active ? log.active().next_offset() : segment->seal()->next_offset;
    if (end <= from) continue;
    const int64_t bytes = active ? log.active().bytes() : segment->seal()->bytes;
    int64_t position = 0;
    if (from > segment->base_offset()) {
      if (active) {
        position = log.active().position_before(from);
      } else {
        auto before = segment->position_before(from);
        if (!before) return before.error();
        position = *before;
      }
    }
    auto file = segment->file();
    if (!file) return file.error();
    BatchScanner scanner(*file, position, bytes);
    while (const auto batch = scanner.next())
      if (batch->base_offset() >= from && batch->base_offset() < to) visit(*batch);
    if (scanner.stop() == BatchScanner::Stop::failed) return scanner.error();
  }
  return {};
}

Offset gapless_from(const LocalLog& log, Offset from) {
  Offset gapless = from, expected = from;
  const Status status = scan_batches(log, from, log.end_offset(), [&](const BatchView& batch) {
    if (batch.base_offset() > expected) gapless = batch.base_offset();
    expected = batch.next_offset();
    if (batch.is_v2() && batch.records_count() < expected - batch.base_offset()) gapless = expected;
  });
  return status && expected == log.end_offset() ? gapless : log.end_offset();
}

}  // namespace quokka
