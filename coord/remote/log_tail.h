// Finds out which producer state a remote log has at an offset, without reading the whole log.
#pragma once

#include <string>
#include <vector>

#include "coord/remote/stored_documents.h"
#include "protocol/records/producer_boundary.h"

namespace quokka {

struct RemoteLogTail {
  // It has all open transactions that were aborted later, because the transaction indexes list
  // those. Of the committed ones, it has those with a batch in the last 32 MiB.
  std::vector<UnendedTransaction> open;
  // If it is false, no transaction is open. It is false for a log that has never had one.
  bool may_have_transactions = false;
  int64_t timestamp = -1;  // the largest one of the last segment that has any
};

// Examines the records between the last gap and `end`, which is the end of an entry. Damaged
// batches are no error, but a damaged transaction index is. It blocks.
Result<RemoteLogTail> read_log_tail(ObjectStore& store, const std::string& folder,
                                    const Manifest& manifest, Offset end);

}  // namespace quokka
