// Rebuilds the transaction index of a remote segment from the markers in the log.
#pragma once

#include <span>

#include "coord/remote/upload_inventory.h"

namespace quokka {

struct TransactionOutcomes {
  std::vector<AbortedEntry> aborted;  // of the transactions that have batches in the segment
  // The transactions whose markers are not in the log, as if they were aborted just after the last
  // batch that could be read.
  std::vector<AbortedEntry> undecided;
};

// Downloads as many of the `later` segments as it needs, up to the first gap. It blocks.
Result<TransactionOutcomes> find_transaction_outcomes(UploadInventory& inventory,
                                                      const ExaminedUpload& segment,
                                                      std::span<const RemoteSegment> later);

}  // namespace quokka
