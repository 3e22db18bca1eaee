#include "broker/producer/leader_fence.h"

#include <utility>

#include "broker/producer/sequences.h"
#include "protocol/base/guard.h"
#include "protocol/records/record_batch.h"

namespace quokka {

void LeaderFence::on_leading(LeaderEpoch epoch, bool is_continued, MonoTime now) {
  if (!is_continued) {
    repeats_first_epoch_ = epoch == epoch_;
    start_.begin(now, epoch.value > 0 || repeats_first_epoch_);
    first_epoch_ = epoch;
    producers_ = {};
  }
  epoch_ = epoch;
}

Result<std::optional<Offset>> LeaderFence::check(const TransactionMarker& marker,
                                                 const TransactionGuard& guard,
                                                 MonoTime now) const {
  if (!guard_on("A10 marker")) return std::optional<Offset>();
  if (guard.leader_epoch.value >= 0 && guard.leader_epoch < first_epoch_)
    return Error{ErrorCode::FENCED_LEADER_EPOCH, "the marker was sent to an earlier leadership"};
  const Producer* known = producers_.find(marker.producer_id);
  const int64_t number = guard.transaction_number;
  bool is_current = true;
  if (known == nullptr || !known->marker) {
    // If it was addressed to this leadership, no other leader can have appended its retry.
    is_current =
        (guard.leader_epoch >= (repeats_first_epoch_ ? first_epoch_.next() : first_epoch_) &&
         guard.leader_epoch <= epoch_) ||
        start_.precedes(guard.sender, now);
  } else if (const Marker& last = *known->marker;
             marker.coordinator_epoch == last.marker.coordinator_epoch &&
             marker.producer_epoch == last.marker.producer_epoch) {
    // A second copy in the log would cancel the verification of the next transaction's first batch.
    if (number >= 0 && number == last.transaction_number) return std::optional(last.marker.offset);
    is_current = number >= 0 && last.transaction_number >= 0 ? number > last.transaction_number
                                                             : last.request.precedes(guard.sender);
  }
  // The producer state rejects older epochs, and a newer one has not been used here yet.
  if (is_current) return std::optional<Offset>();
  return Error{kLateRequest, "the marker may belong to an earlier transaction"};
}

void LeaderFence::on_appended(const TransactionMarker& marker, const TransactionGuard& guard,
                              MonoTime now) {
  Producer& producer = producers_.update(marker.producer_id, now);
  producer.marker = Marker{marker, guard.transaction_number, {guard.sender.connected_at, now}};
  if (marker.abort || producer.records.admitted_at >= producer.aborted_at)
    producer.aborted_at = marker.abort ? now : MonoTime();
  producer.challenged = {};
  producer.doubt.reset();
}

ErrorCode LeaderFence::admit(const ProducerBatch& batch, AppendOrigin origin, const Sender& sender,
                             const ProducerStates& producers, MonoTime now) {
  // Sequence numbers identify a client's batches until an abort lets it use them again.
  const bool is_offsets = origin != AppendOrigin::CLIENT;
  const bool has_aborted = producers.has_aborted(batch.producer_id, batch.producer_epoch);
  if (sender.is_local() || !guard_on("A10 records") || (!is_offsets && !has_aborted))
    return ErrorCode::NONE;
  Producer& producer = producers_.update(batch.producer_id, now);
  if (batch.producer_epoch < producer.records_epoch) return ErrorCode::NONE;  // The log rejects it.
  if (batch.producer_epoch == producer.records_epoch) {
    if (!producer.records.precedes(sender)) return kLateRequest;
  } else if ((is_offsets || producers.has_open_transaction(batch.producer_id)) &&
             !start_.precedes(sender, now)) {
    return kLateRequest;
  }
  if (!is_offsets) {
    if (!producer.marker && batch.producer_epoch != producer.records_epoch)
      inherit_abort(producer, *producers.find(batch.producer_id));
    if (!producers.has_open_transaction(batch.producer_id)) producer.doubt.reset();
    if (const ErrorCode error = check_after_abort(producer, batch, sender);
        error != ErrorCode::NONE)
      return error;
  } else if (has_aborted && sender.retries && sender.connected_at < producer.aborted_at &&
             std::exchange(producer.challenged, sender.connected_at) != sender.connected_at) {
    // A client can abort without repeating its TxnOffsetCommit, so no newer connection shows that
    // it was given up. Only a live client retries. Closing would make librdkafka back off for long.
    return ErrorCode::COORDINATOR_LOAD_IN_PROGRESS;
  }
  producer.records = {sender.connected_at, now};
  producer.records_epoch = batch.producer_epoch;
  return ErrorCode::NONE;
}

// The abort was before this leadership. Every client continues its open transaction after a leader
// change, so only a new start at the first sequence number is suspect.
void LeaderFence::inherit_abort(Producer& producer, const ProducerEntry& entry) const {
  if (!entry.sequences || !entry.sequences->follows_abort) return;
  producer.aborted_at = start_.time();
  if (const int32_t count = entry.sequences->count; count > 0)
    producer.doubt = Doubt{sequence_subtract(entry.last_sequence, count - 1), -1,
                           count == entry.offset_delta + 1};
}

ErrorCode LeaderFence::check_after_abort(Producer& producer, const ProducerBatch& batch,
                                         const Sender& sender) {
  std::optional<Doubt>& doubt = producer.doubt;
  if (doubt && sender.connected_at != producer.records.connected_at) {
    // The digest decides whether a single batch is repeated. librdkafka and franz-go start again at
    // the first sequence number that they gave up, and other clients may continue after the last.
    const bool is_java = sender.library == ClientLibrary::java;
    const bool may_continue = is_java || sender.library == ClientLibrary::other;
    const bool is_suspect = batch.base_sequence == doubt->first_sequence
                                ? !doubt->is_one_batch && !is_java
                                : may_continue && doubt->last_sequence >= 0 &&
                                      is_later_sequence(batch.base_sequence, doubt->last_sequence);
    if (is_suspect) return ErrorCode::UNKNOWN_PRODUCER_ID;
    doubt.reset();
  } else if (doubt && is_later_sequence(batch.last_sequence, doubt->last_sequence)) {
    *doubt = {doubt->first_sequence, batch.last_sequence, false};
  } else if (!doubt && sender.connected_at < producer.aborted_at) {
    doubt = Doubt{batch.base_sequence, batch.last_sequence};
  }
  return ErrorCode::NONE;
}

}  // namespace quokka
