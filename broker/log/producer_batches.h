// From record batches to what ProducerStates keeps of them.
#pragma once

#include <optional>

#include "broker/producer/producer_states.h"
#include "protocol/records/record_batch.h"

namespace quokka {

// Returns the CRC-32C of the records. It reads only the header.
uint32_t digest_of_batch(const BatchView& batch);
// The batch has a producer id and is no control batch.
ProducerBatch producer_batch(const BatchView& batch, uint32_t digest = 0);
// nullopt unless the batch has a producer id and is no control batch.
std::optional<ProducerBatch> idempotent_batch(const BatchView& batch, MonoTime connected_at = {});
// nullopt unless the batch is a control batch with a COMMIT or ABORT marker.
std::optional<TransactionMarker> transaction_marker(const BatchView& batch);
// Applies a batch that is in the log, whatever it is.
std::optional<CompletedTransaction> apply_to_producers(const BatchView& batch, ProducerStates& producers);

}  // namespace quokka
