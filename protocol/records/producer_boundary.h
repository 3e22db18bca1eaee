// The batches that end all producer state of a log whose producers are gone, as after a restore.
//
//   boundary := transaction_marker* producer_reset?
//
// The boundary is part of the log, so every replica derives the same state from it, whether it
// copies the log, recovers it or recalls it. Apache Kafka applies the markers and skips the reset.
#pragma once

#include <vector>

#include "protocol/records/segment_index.h"

namespace quokka {

struct UnendedTransaction {
  ProducerId producer_id;
  ProducerEpoch producer_epoch{0};
  Offset first_offset;
  bool is_aborted = true;  // the outcome that it gets
  int32_t coordinator_epoch = 0;
};

struct ProducerBoundary {
  std::vector<uint8_t> batches;
  Offset end;
  std::vector<AbortedEntry> aborted;  // for the transaction index
};

// The boundary takes one offset for each transaction, and one for the reset. `open` must have all
// transactions that are to be aborted, because the reset commits the others.
ProducerBoundary build_producer_boundary(std::vector<UnendedTransaction> open, Offset base,
                                         LeaderEpoch leader_epoch, int64_t timestamp_ms,
                                         bool has_reset = true);

}  // namespace quokka
