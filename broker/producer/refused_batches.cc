#include "broker/producer/refused_batches.h"

#include "broker/producer/sequences.h"
#include "protocol/base/guard.h"

namespace quokka {

void RefusedBatches::remove_expired(MonoTime now) {
  if (overflow_ && now - overflow_->at > kRememberedIfUnknown) overflow_.reset();
  if (now < next_removal_) return;
  next_removal_ = now + kRemembered;
  std::erase_if(refused_, [now](const auto& each) { return now - each.second.at > kRememberedIfUnknown; });
}

void RefusedBatches::refuse(const ProducerBatch& batch, ErrorCode error, MonoTime now) {
  remove_expired(now);
  const Refused refused{batch.producer_epoch, batch.base_sequence, error, now};
  if (const auto found = refused_.find(batch.producer_id); found != refused_.end()) {
    Refused& known = found->second;
    const bool is_older = batch.producer_epoch < known.producer_epoch;
    if (is_older || (batch.producer_epoch == known.producer_epoch && is_later_sequence(batch.base_sequence, known.base_sequence))) return;
    known = refused;
  } else if (refused_.size() < kProducersMax) {
    refused_.emplace(batch.producer_id, refused);
  } else {
    overflow_ = refused;
  }
}

ErrorCode RefusedBatches::check(const ProducerBatch& batch, const std::optional<ProducerEntry>& written, MonoTime now) {
  remove_expired(now);
  const auto found = refused_.find(batch.producer_id);
  if (found == refused_.end()) return overflow_ && !written && batch.base_sequence != 0 ? overflow_->error : ErrorCode::NONE;
  const Refused* const known = &found->second;
  if (batch.producer_epoch < known->producer_epoch) return ErrorCode::NONE;
  const bool has_expired = now - known->at > (written ? kRemembered : kRememberedIfUnknown);
  const bool is_over = batch.producer_epoch > known->producer_epoch || batch.base_sequence == known->base_sequence || has_expired;
  const bool is_written = written && (written->producer_epoch > known->producer_epoch ||
                                      (written->producer_epoch == known->producer_epoch && written->last_sequence >= 0 &&
                                       !is_later_sequence(known->base_sequence, written->last_sequence)));
  // Only the first rejected batch is remembered. If the log has it but this batch skips a sequence, the skipped batch was probably rejected too, so
  // this one gets the retriable error instead of OUT_OF_ORDER_SEQUENCE_NUMBER.
  const bool leaves_gap = written && written->producer_epoch == batch.producer_epoch && skips_sequence(written->last_sequence, batch.base_sequence);
  if (is_over || (guard_on("A5 b") && is_written && !leaves_gap)) {
    refused_.erase(found);
    return ErrorCode::NONE;
  }
  return guard_on("A5 c") && is_later_sequence(batch.base_sequence, known->base_sequence) ? known->error : ErrorCode::NONE;
}

}  // namespace quokka
