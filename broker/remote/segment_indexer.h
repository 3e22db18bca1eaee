// Builds the indexes of a segment that is copied between the tiers.
#pragma once

#include <memory>

#include "broker/log/segment.h"

namespace quokka {

struct IndexedBatches {
  SegmentIndexes indexes;  // without aborted transactions
  int64_t bytes = 0;
  int64_t max_timestamp = -1;
  bool has_open_transaction = false;       // at the end of the batches
  std::optional<uint32_t> last_batch_crc;  // see RemoteSegment
};

// Reads the batches in the positions [from, to) of `file` and verifies their CRCs, so that a
// damaged copy never replaces intact ones. It stops at the first batch that reaches `end`. The
// indexes are those of a file that begins at `from` and has the base offset `base`.
Result<IndexedBatches> index_batches(const std::shared_ptr<File>& file, int64_t from, int64_t to,
                                     Offset base, Offset end);

}  // namespace quokka
