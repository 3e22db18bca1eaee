// Builds the records of a dead-letter topic (KIP-1191) from the records that were given up.
#pragma once

#include <optional>
#include <vector>

#include "broker/queues/delivery/dead_letter_writer.h"
#include "protocol/base/bytes.h"
#include "protocol/base/time.h"

namespace quokka {

struct DeadLetterBatch {
  std::vector<uint8_t> bytes;  // one uncompressed batch, or empty if there is no dead letter
  Offset next;                 // all lower offsets of the source are dealt with
  // The dead letters that should have a copy of their record, but it is too large or damaged.
  int32_t missing_copies = 0;
};

// Returns the first offset of the ranges that is at least `from`.
std::optional<Offset> first_dead_letter(const DeadLetters& letters, Offset from);

// Builds dead letters for the offsets from `from` on, as far as the `source` batches reach and one
// batch of `bytes_max` holds. Only a batch with a single dead letter can exceed 1 MiB. It may
// decompress, so it should not run on an event loop.
//
// Fails if `source` has no whole batch at or above `from`, or if the headers alone are too large.
Result<DeadLetterBatch> build_dead_letter_batch(const DeadLetters& letters, Bytes source,
                                                Offset from, size_t bytes_max, WallTime now);

}  // namespace quokka
