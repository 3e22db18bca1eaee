// Finds out which producer state a remote log has at an offset, without reading the whole log.
#pragma once

#include <string>
#include <vector>

#include "coord/remote/stored_documents.h"
#include "protocol/records/producer_boundary.h"

namespace quokka {

// The transaction indexes list the open transactions that were aborted later. Only their batches
// show the committed ones.
enum class TailSearch {
  recent,    // Finds those with a batch in the last 32 MiB. A producer reset must end the others.
  complete,  // Reads back to the last stable offset that the manifest or an index has recorded.
};

struct RemoteLogTail {
  std::vector<UnendedTransaction> open;
  // If it is false, no transaction is open. It is false for a log that has never had one.
  bool may_have_transactions = false;
  int64_t timestamp = -1;  // the largest one of the last segment that has any
};

// Examines the records between the last gap and `end`, which is the end of an entry. Damaged
// batches are no error, but a damaged transaction index is. It blocks.
Result<RemoteLogTail> read_log_tail(ObjectStore& store, const std::string& folder,
                                    const Manifest& manifest, Offset end, TailSearch search);

}  // namespace quokka
