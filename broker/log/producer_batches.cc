#include "broker/log/producer_batches.h"

#include "protocol/base/crc32c.h"
#include "protocol/base/crc32c_suffix.h"
#include "protocol/records/control_record.h"
#include "protocol/records/producer_era.h"

namespace quokka {

// The timestamps in the header are left out, because KafkaJS and LogAppendTime renew them in a retry.
uint32_t digest_of_batch(const BatchView& batch) {
  constexpr size_t kLengthAt = 8, kLengthEnd = 12, kCrcEnd = 21;
  const size_t records_bytes = load_be<uint32_t>(batch.bytes().data() + kLengthAt) + kLengthEnd - kBatchHeaderBytes;
  return crc32c_of_suffix(batch.crc(), crc32c(batch.bytes().subspan(kCrcEnd, kBatchHeaderBytes - kCrcEnd)), static_cast<uint32_t>(records_bytes));
}

ProducerBatch producer_batch(const BatchView& batch, uint32_t digest) {
  return {batch.producer_id(), batch.producer_epoch(), batch.base_sequence(), batch.last_sequence(),
          batch.base_offset(), batch.last_offset(),    batch.max_timestamp_ms(), batch.is_transactional(), batch.base_timestamp_ms(), digest,
          era_of(batch.leader_epoch())};
}

std::optional<ProducerBatch> idempotent_batch(const BatchView& batch, MonoTime connected_at) {
  if (!batch.has_producer_id() || batch.is_control()) return std::nullopt;
  ProducerBatch sent = producer_batch(batch);
  sent.connected_at = connected_at;
  return sent;
}

std::optional<TransactionMarker> transaction_marker(const BatchView& batch) {
  const auto control = read_end_transaction_marker(batch);
  if (!control) return std::nullopt;
  return TransactionMarker{batch.producer_id(), batch.producer_epoch(), control->coordinator_epoch, control->type == ControlRecordType::ABORT,
                           batch.base_offset(), batch.max_timestamp_ms(), era_of(batch.leader_epoch())};
}

std::optional<CompletedTransaction> apply_to_producers(const BatchView& batch, ProducerStates& producers) {
  if (!batch.has_producer_id()) {
    if (batch.is_control() && is_producer_reset(batch)) producers.apply_reset(batch.base_offset());
    return std::nullopt;
  }
  if (batch.is_control()) {
    const auto marker = transaction_marker(batch);
    return marker ? producers.apply(*marker) : std::nullopt;
  }
  producers.apply(producer_batch(batch, digest_of_batch(batch)));
  return std::nullopt;
}

}  // namespace quokka
