#include "broker/remote/segment_indexer.h"

#include <set>

#include <fmt/core.h>

#include "broker/log/active_segment.h"
#include "broker/log/batch_scanner.h"
#include "coord/remote/manifest.h"

namespace quokka {

Result<IndexedBatches> index_batches(const std::shared_ptr<File>& file, int64_t from, int64_t to,
                                     Offset base, Offset end) {
  const auto damaged = [&file](int64_t position) {
    return Error{ErrorCode::CORRUPT_MESSAGE,
                 fmt::format("the batch at position {} of {} is damaged", position, file->path())};
  };
  ActiveSegment builder(base);
  std::set<ProducerId> open_transactions;
  std::optional<uint32_t> last_batch_crc;
  BatchScanner scanner(file, from, to);
  while (const auto batch = scanner.next()) {
    if (batch->last_offset() >= end) break;
    if (!batch->crc_is_valid() || batch->base_offset() < builder.next_offset() ||
        batch->last_offset() - base > INT32_MAX)
      return damaged(scanner.position());
    builder.on_written({batch->base_offset(), batch->last_offset(),
                        static_cast<int32_t>(batch->size()), batch->max_timestamp_ms()},
                       LogConfig().index_interval_bytes);
    if (batch->next_offset() == end && is_as_produced(*batch)) last_batch_crc = batch->crc();
    if (batch->is_control()) {
      open_transactions.erase(batch->producer_id());
    } else if (batch->is_transactional()) {
      open_transactions.insert(batch->producer_id());
    }
  }
  if (scanner.stop() == BatchScanner::Stop::failed) return scanner.error();
  if (scanner.stop() == BatchScanner::Stop::torn || scanner.stop() == BatchScanner::Stop::corrupt)
    return damaged(scanner.end());
  builder.finish_time_index();
  return IndexedBatches{builder.indexes(), builder.bytes(), builder.largest_timestamp(),
                        !open_transactions.empty(), last_batch_crc};
}

}  // namespace quokka
