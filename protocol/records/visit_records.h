// Reads the records of a stored batch, whatever its format and compression.
#pragma once

#include <vector>

#include "protocol/records/legacy.h"
#include "protocol/records/record_batch.h"

namespace quokka {

// Calls `visit` with each RecordView or LegacyMessage until it returns false. The records of a
// compressed batch point into `plain`. Returns false if the batch is damaged or exceeds `limits`,
// possibly after some of its records were visited.
template <class Visit>
bool visit_records(const BatchView& batch, const DecompressionLimits& limits,
                   DecompressionScratch& scratch, std::vector<uint8_t>& plain, Visit visit) {
  if (!batch.crc_is_valid()) return false;
  if (!batch.is_v2()) {
    LegacyCursor messages(batch, limits, scratch, plain);
    for (LegacyMessage each; messages.next(each);)
      if (!visit(each)) break;
    return !messages.error();
  }
  // A batch that compaction has emptied may name a codec although it has no payload.
  if (batch.records_count() == 0) return true;
  if (batch.is_compressed() &&
      !decompress(batch.codec(), batch.payload(), batch.magic(), limits, scratch, plain))
    return false;
  RecordCursor records(batch, batch.is_compressed() ? Bytes(plain) : batch.payload());
  for (RecordView each; records.next(each);)
    if (!visit(each)) break;
  return records.ok();
}

}  // namespace quokka
