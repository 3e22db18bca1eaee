// Prepares the batches of a source for a mirror's log. PURE.
//
// A mirror stores each batch with its offsets and its CRC. Only the leader epoch, which the CRC
// does not cover, becomes that of the mirror's leader. Replication, elections and tiered storage
// rely on these epochs, and the source's epochs describe another cluster's elections.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include <functional>
#include "protocol/base/result.h"
#include "protocol/records/compression.h"
#include "protocol/records/record_batch.h"

namespace quokka::links {

struct SourceBatches {
  Bytes bytes() const { return converted.empty() ? Bytes(in_place) : Bytes(converted); }

  MutableBytes in_place{};
  std::vector<uint8_t> converted{};
  std::optional<Offset> base{};  // of the first batch, or nullopt if there is no whole one
  Offset end{};
  LeaderEpoch source_epoch{};  // of the last batch
  bool has_gaps = false;       // compaction has removed records at or above `from`
};

// Checks the CRCs of the batches that were fetched at `from`, and gives them `leader_epoch` in
// place. Message formats 0 and 1 have no leader epoch, so they are converted to format 2 with the
// same offsets. Batches that it leaves out are fetched again. Fails with CORRUPT_MESSAGE.
Result<SourceBatches> prepare_batches(MutableBytes fetched, Offset from, LeaderEpoch leader_epoch);

// A source that re-encodes its batches for each fetch may return one that the log has in part.
Result<std::vector<uint8_t>> without_records_below(Bytes batches, Offset from);

// `batch` has magic 2. Fails with CORRUPT_MESSAGE.
Status visit_records(const BatchView& batch, DecompressionScratch& scratch,
                     const std::function<void(const RecordView&)>& visit);

}  // namespace quokka::links
