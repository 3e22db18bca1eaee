#include "broker/producer/refused_batches.h"

#include <algorithm>

#include "broker/producer/sequences.h"
#include "protocol/base/guard.h"

namespace quokka {

std::vector<RefusedBatches::Refused>::iterator RefusedBatches::find(const ProducerBatch& batch) {
  return std::find_if(refused_.begin(), refused_.end(), [&](const Refused& refused) { return refused.producer_id == batch.producer_id; });
}

void RefusedBatches::refuse(const ProducerBatch& batch, ErrorCode error, MonoTime now) {
  const auto known = find(batch);
  if (known != refused_.end()) {
    const bool is_older = batch.producer_epoch < known->producer_epoch;
    if (is_older || (batch.producer_epoch == known->producer_epoch && is_later_sequence(batch.base_sequence, known->base_sequence))) return;
    refused_.erase(known);
  } else if (refused_.size() == kProducersMax) {
    refused_.erase(refused_.begin());
  }
  refused_.push_back({batch.producer_id, batch.producer_epoch, batch.base_sequence, error, now});
}

ErrorCode RefusedBatches::check(const ProducerBatch& batch, const std::optional<ProducerEntry>& written, MonoTime now) {
  const auto known = find(batch);
  if (known == refused_.end() || batch.producer_epoch < known->producer_epoch) return ErrorCode::NONE;
  const bool is_over = batch.producer_epoch > known->producer_epoch || batch.base_sequence == known->base_sequence || now - known->at > kRemembered;
  const bool is_written = written && (written->producer_epoch > known->producer_epoch ||
                                      (written->producer_epoch == known->producer_epoch && written->last_sequence >= 0 &&
                                       !is_later_sequence(known->base_sequence, written->last_sequence)));
  // Only the first rejected batch is remembered. If the log has it but this batch skips a sequence, the skipped batch was probably rejected too, so
  // this one gets the retriable error instead of OUT_OF_ORDER_SEQUENCE_NUMBER.
  const bool leaves_gap = written && written->producer_epoch == batch.producer_epoch && skips_sequence(written->last_sequence, batch.base_sequence);
  if (is_over || (guard_on("A5 b") && is_written && !leaves_gap)) {
    refused_.erase(known);
    return ErrorCode::NONE;
  }
  return guard_on("A5 c") && is_later_sequence(batch.base_sequence, known->base_sequence) ? known->error : ErrorCode::NONE;
}

}  // namespace quokka
