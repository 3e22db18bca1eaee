#include "broker/producer/refused_batches.h"

#include "broker/producer/sequences.h"
#include "protocol/base/guard.h"
#include "protocol/records/record_batch.h"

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
  int32_t resend_from = batch.base_sequence;
  if (found != refused_.end()) {
    Refused& first = found->second;
    if (batch.producer_epoch < first.producer_epoch) return;
    const bool follows_first = batch.producer_epoch == first.producer_epoch && is_later_sequence(batch.base_sequence, first.base_sequence);
    if (follows_first && now - first.at <= kRemembered) {
      if (is_later_sequence(batch.base_sequence, first.last_base_sequence)) first.last_base_sequence = batch.base_sequence;
      return;
    }
    if (follows_first) resend_from = first.resend_from;
  }
  refused_.insert_or_assign(batch.producer_id,
                            Refused{batch.producer_epoch, batch.base_sequence, error, now, batch.connected_at, batch.base_sequence, resend_from});
}

ErrorCode RefusedBatches::reject_once(const ProducerBatch& batch, MonoTime now) {
  refuse(batch, ErrorCode::NOT_LEADER_OR_FOLLOWER, now);
  return ErrorCode::NOT_LEADER_OR_FOLLOWER;
}

ErrorCode RefusedBatches::check(const ProducerBatch& batch, const std::optional<ProducerEntry>& written, MonoTime now) {
  remove_expired(now);
  const auto found = refused_.find(batch.producer_id);
  if (found == refused_.end()) return forgot_at_ && !written && batch.base_sequence != 0 ? reject_once(batch, now) : ErrorCode::NONE;
  const Refused first = found->second;
  if (batch.producer_epoch < first.producer_epoch) return ErrorCode::NONE;
  return written ? check_known(batch, *written, first, now) : check_unknown(batch, first, now);
}

// Moves the entry to the next missing batch after `accepted`, or removes it if no rejected batch is missing.
void RefusedBatches::advance(const ProducerBatch& accepted, const ProducerEntry& written, MonoTime now) {
  Refused& entry = refused_.at(accepted.producer_id);
  const bool log_is_ahead = written.producer_epoch == accepted.producer_epoch && written.last_sequence >= 0 &&
                            is_later_sequence(written.last_sequence, accepted.last_sequence);
  const int32_t last = log_is_ahead ? written.last_sequence : accepted.last_sequence;
  if (accepted.producer_epoch == entry.producer_epoch && is_later_sequence(entry.last_base_sequence, last)) {
    entry.base_sequence = entry.resend_from = sequence_add(last, 1);
    entry.at = now;
  } else {
    refused_.erase(accepted.producer_id);
  }
}

ErrorCode RefusedBatches::check_known(const ProducerBatch& batch, const ProducerEntry& written, const Refused& first, MonoTime now) {
  const bool has_expired = now - first.at > kRemembered;
  const bool leaves_gap = written.producer_epoch == batch.producer_epoch && skips_sequence(written.last_sequence, batch.base_sequence);
  // The producer has probably abandoned the missing batch, so the log returns OUT_OF_ORDER_SEQUENCE_NUMBER. The entry stays, because the log would
  // accept any sequence if the producer's state expired.
  if (leaves_gap && first.awaits(batch)) return ErrorCode::NONE;
  // This batch may have been throttled or queued since before the client saw a rejection.
  if (leaves_gap && (has_expired || is_later_sequence(first.base_sequence, batch.base_sequence))) return reject_once(batch, now);
  const bool is_over = batch.producer_epoch > first.producer_epoch || batch.base_sequence == first.base_sequence || has_expired;
  const bool is_written = written.producer_epoch > first.producer_epoch ||
                          (written.producer_epoch == first.producer_epoch && written.last_sequence >= 0 &&
                           !is_later_sequence(first.base_sequence, written.last_sequence));
  // If the log has the first rejected batch but this batch skips a sequence, the skipped batch was probably rejected too, so this one gets the
  // retriable error instead of OUT_OF_ORDER_SEQUENCE_NUMBER.
  if (is_over || (guard_on("A5 b") && is_written && !leaves_gap)) {
    advance(batch, written, now);
    return ErrorCode::NONE;
  }
  return guard_on("A5 c") && is_later_sequence(batch.base_sequence, first.base_sequence) ? first.error : ErrorCode::NONE;
}

// The entry stays until the producer is known, because a batch that passes here may still fail to reach the log.
ErrorCode RefusedBatches::check_unknown(const ProducerBatch& batch, const Refused& first, MonoTime now) {
  if (batch.producer_epoch > first.producer_epoch) return ErrorCode::NONE;
  if (is_later_sequence(batch.base_sequence, first.base_sequence)) {
    if (now - first.at > kRemembered) return reject_once(batch, now);
    return guard_on("A5 c") ? first.error : ErrorCode::NONE;
  }
  // A retry arrives on the connection that got the rejection, or on one that was opened later. Any other connection may carry a copy that the client
  // sent before it saw the error. A batch that is not awaited may have been queued since before the rejection.
  const bool is_retry = first.awaits(batch) && (batch.connected_at == first.connected_at || batch.connected_at > first.at);
  return is_retry || batch.base_sequence == 0 ? ErrorCode::NONE : reject_once(batch, now);
}

}  // namespace quokka
