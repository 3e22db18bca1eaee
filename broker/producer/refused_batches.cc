#include "broker/producer/refused_batches.h"

#include "broker/producer/sequences.h"
#include "protocol/base/guard.h"

namespace quokka {

void RefusedBatches::remove_expired(MonoTime now) {
  if (forgot_at_ && now - *forgot_at_ > kKept) forgot_at_.reset();
  if (now < next_removal_) return;
  next_removal_ = now + kRemembered;
  const bool is_full = refused_.size() == kProducersMax;
  if (is_full) forgot_at_ = now;
  std::erase_if(refused_, [&](const auto& each) { return now - each.second.at > (is_full ? kRemembered : kKept); });
}

void RefusedBatches::refuse(const ProducerBatch& batch, ErrorCode error, MonoTime now) {
  remove_expired(now);
  const auto found = refused_.find(batch.producer_id);
  if (found == refused_.end() && refused_.size() == kProducersMax) {
    forgot_at_ = now;
    return;
  }
  if (found != refused_.end() && now - found->second.at <= kRemembered) {
    const Refused& known = found->second;
    const bool is_older = batch.producer_epoch < known.producer_epoch;
    if (is_older || (batch.producer_epoch == known.producer_epoch && is_later_sequence(batch.base_sequence, known.base_sequence))) return;
  }
  refused_.insert_or_assign(batch.producer_id, Refused{batch.producer_epoch, batch.base_sequence, error, now});
}

ErrorCode RefusedBatches::reject_once(const ProducerBatch& batch, MonoTime now) {
  refuse(batch, ErrorCode::NOT_LEADER_OR_FOLLOWER, now);
  return ErrorCode::NOT_LEADER_OR_FOLLOWER;
}

ErrorCode RefusedBatches::check(const ProducerBatch& batch, const std::optional<ProducerEntry>& written, MonoTime now) {
  remove_expired(now);
  const auto found = refused_.find(batch.producer_id);
  if (found == refused_.end()) return forgot_at_ && !written && batch.base_sequence != 0 ? reject_once(batch, now) : ErrorCode::NONE;
  const Refused* const known = &found->second;
  if (batch.producer_epoch < known->producer_epoch) return ErrorCode::NONE;
  const bool has_expired = now - known->at > kRemembered;
  if (has_expired && !written && batch.producer_epoch == known->producer_epoch && is_later_sequence(batch.base_sequence, known->base_sequence))
    return reject_once(batch, now);
  const bool is_over = batch.producer_epoch > known->producer_epoch || batch.base_sequence == known->base_sequence || has_expired;
  const bool is_written = written && (written->producer_epoch > known->producer_epoch ||
                                      (written->producer_epoch == known->producer_epoch && written->last_sequence >= 0 &&
                                       !is_later_sequence(known->base_sequence, written->last_sequence)));
  // Only the first rejected batch is remembered. If the log has it but this batch skips a sequence, the skipped batch was probably rejected too, so
  // this one gets the retriable error instead of OUT_OF_ORDER_SEQUENCE_NUMBER.
  const bool leaves_gap = written && written->producer_epoch == batch.producer_epoch && skips_sequence(written->last_sequence, batch.base_sequence);
  // The log will reject this batch. The entry stays, because the producer's state may expire before its next one.
  if (has_expired && leaves_gap) return ErrorCode::NONE;
  if (is_over || (guard_on("A5 b") && is_written && !leaves_gap)) {
    // A batch is checked twice, and without its entry the second check would reject it again.
    if (written || !forgot_at_) refused_.erase(found);
    return ErrorCode::NONE;
  }
  return guard_on("A5 c") && is_later_sequence(batch.base_sequence, known->base_sequence) ? known->error : ErrorCode::NONE;
}

}  // namespace quokka
