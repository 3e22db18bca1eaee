#include "broker/producer/abort_fence.h"

#include <algorithm>
#include <utility>

#include "broker/producer/sequences.h"
#include "protocol/records/record_batch.h"

namespace quokka {

void AbortFence::on_abort(MonoTime now) {
  aborted_at_ = now;
  retrying_ = {};
}

void AbortFence::inherit(const ProducerEntry& stored, MonoTime since) {
  aborted_at_ = std::max(aborted_at_, since);
  if (stored.open_transaction_start.value < 0) return;
  const int32_t count = stored.sequences->count;
  suspect_ = Suspect{{},
                     sequence_subtract(stored.last_sequence, count - 1),
                     stored.last_sequence,
                     count == stored.offset_delta + 1};
}

ErrorCode AbortFence::admit_batch(const ProducerEntry& stored, const Sender& sender,
                                  const ProducerBatch& batch) {
  if (!stored.sequences->follows_abort) return ErrorCode::NONE;
  // KafkaJS omits its abort if the first call of a transaction fails, so a suspect could be
  // committed without any later batch. Its abort follows all earlier batches of the same
  // connection. It must not retry, because it can then omit records, whereas aiokafka must.
  if (sender.may_be_kafkajs && std::max(sender.connected_at, sender.aborted_at) < aborted_at_)
    return sender.may_be_aiokafka ? kLateRequest : ErrorCode::INVALID_TXN_STATE;
  const bool is_next = batch.base_sequence == sequence_add(stored.last_sequence, 1);
  // The log appends only the next batch, so the rejection of another one would prove nothing.
  if (sender.library == ClientLibrary::java)
    return is_next ? require_retry(sender) : ErrorCode::NONE;
  if (stored.open_transaction_start.value < 0) {
    suspect_.reset();
    if (sender.connected_at < aborted_at_)
      suspect_ = Suspect{sender.connected_at, batch.base_sequence, batch.last_sequence};
    return ErrorCode::NONE;
  }
  if (!suspect_) return ErrorCode::NONE;
  if (conflicts_with_suspect(sender, batch)) return ErrorCode::UNKNOWN_PRODUCER_ID;
  if (sender.connected_at != suspect_->connected_at) {
    suspect_.reset();
  } else if (is_next) {
    suspect_->last_sequence = batch.last_sequence;
    suspect_->is_one_batch = false;
  }
  return ErrorCode::NONE;
}

// librdkafka, franz-go and KafkaJS start again at the first sequence number that they gave up, and
// the digest decides only whether a single batch is repeated. Sarama may continue after the last.
bool AbortFence::conflicts_with_suspect(const Sender& sender, const ProducerBatch& batch) const {
  const bool has_reconnected = sender.connected_at != suspect_->connected_at;
  if (batch.base_sequence == suspect_->first_sequence)
    return !suspect_->is_one_batch && (has_reconnected || sender.may_be_kafkajs);
  // may_be_kafkajs includes aiokafka, which would commit without the rejected batch.
  return has_reconnected && sender.library == ClientLibrary::other && !sender.may_be_kafkajs &&
         is_later_sequence(batch.base_sequence, suspect_->last_sequence);
}

// Late offsets are appended only after an AddOffsetsToTxn, so the client's current ones follow.
ErrorCode AbortFence::admit_offsets(const ProducerEntry& stored, const Sender& sender) {
  // KafkaJS and librdkafka with socket.max.fails=0 keep their connection after a timeout, so only a
  // new one is free of late offsets. A commit at another leader does not show that the connection
  // to this one has recovered.
  if (sender.may_be_kafkajs || sender.library == ClientLibrary::librdkafka)
    return sender.connected_at < aborted_at_ ? kLateRequest : ErrorCode::NONE;
  if (!stored.sequences->follows_abort) return ErrorCode::NONE;
  // ILLEGAL_GENERATION would be fatal for aiokafka.
  if (sender.library == ClientLibrary::java || sender.library == ClientLibrary::other)
    return require_retry(sender);
  if (stored.open_transaction_start.value >= 0) {
    const bool conflicts = suspect_ && sender.connected_at != suspect_->connected_at;
    return conflicts ? ErrorCode::ILLEGAL_GENERATION : ErrorCode::NONE;
  }
  suspect_.reset();
  if (sender.connected_at < aborted_at_) suspect_ = Suspect{sender.connected_at};
  return ErrorCode::NONE;
}

ErrorCode AbortFence::require_retry(const Sender& sender) {
  if (sender.connected_at >= aborted_at_) return ErrorCode::NONE;
  const bool is_retry = std::exchange(retrying_, sender.connected_at) == sender.connected_at;
  return is_retry ? ErrorCode::NONE : kRetryAfterAbort;
}

}  // namespace quokka
