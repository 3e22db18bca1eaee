#include "broker/producer/leader_fence.h"

#include "protocol/base/guard.h"

namespace quokka {
namespace {

// Returns true if AbortFence cannot check a batch that was sent to an earlier leadership.
bool needs_live_connection(const ProducerEntry& stored, const Sender& sender) {
  if (stored.open_transaction_start.value >= 0) return true;
  // The Produce requests of aiokafka also have may_be_kafkajs. That client gives up a batch only
  // while its partition has no leader.
  if (stored.sequences->follows_abort) return sender.may_be_kafkajs;
  // The commits at another leader may have reused only some of the discarded sequence numbers.
  return sender.library == ClientLibrary::librdkafka || sender.library == ClientLibrary::franz_go;
}

}  // namespace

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
  if (marker.abort) producer.after_abort.on_abort(now);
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
  } else if (!start_.precedes(sender, now) &&
             (is_offsets || needs_live_connection(*producers.find(batch.producer_id), sender))) {
    // librdkafka can hang if its last connection closes. Harmless offsets do not show that the
    // connection is in use, so the next ones are checked too.
    const bool may_stay = sender.is_librdkafka_2 && sender.has_harmless_offsets && !has_aborted;
    return may_stay ? ErrorCode::NONE : kLateRequest;
  }
  if (has_aborted) {
    const ProducerEntry stored = *producers.find(batch.producer_id);
    if (batch.producer_epoch != producer.records_epoch)
      producer.after_abort.inherit(stored, start_.time());
    const ErrorCode error = is_offsets ? producer.after_abort.admit_offsets(stored, sender)
                                       : producer.after_abort.admit_batch(stored, sender, batch);
    if (error != ErrorCode::NONE) return error;
  }
  producer.records = {sender.connected_at, now};
  producer.records_epoch = batch.producer_epoch;
  return ErrorCode::NONE;
}

}  // namespace quokka
