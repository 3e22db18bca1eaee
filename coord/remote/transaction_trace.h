// Follows the transactions through a run of batches whose predecessors are unknown.
#pragma once

#include <map>
#include <vector>

#include "protocol/records/producer_boundary.h"
#include "protocol/records/record_batch.h"

namespace quokka {

// A transaction that began before the run counts from its first batch in the run.
struct TransactionTrace {
  struct Marker {
    Offset offset;
    bool is_abort = false;
  };

  void add(const BatchView& batch);

  std::map<ProducerId, UnendedTransaction> open;  // after the last batch, with is_aborted=false
  // The transactions with batches and an ABORT marker in the run. The last stable offsets are 0,
  // which is a safe lower bound.
  std::vector<AbortedEntry> aborted;
  // These markers decide the transactions that were open before the run. A producer reset commits
  // those that have none.
  std::map<ProducerId, Marker> first_markers;
  bool has_reset = false;
  bool has_transactions = false;
};

}  // namespace quokka
