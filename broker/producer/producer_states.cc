#include "broker/producer/producer_states.h"

#include <algorithm>

#include "broker/producer/refused_batches.h"
#include "broker/producer/sequences.h"
#include "protocol/base/guard.h"
#include "protocol/records/record_batch.h"

namespace quokka {

namespace {

constexpr int32_t kLowestSequenceUnknown = -1;

std::string text(ProducerId id, ProducerEpoch epoch) {
  return "producer " + std::to_string(id.value) + " epoch " + std::to_string(epoch.value);
}

bool follows(int32_t last_sequence, int32_t next_sequence) {
  return int64_t{next_sequence} == int64_t{last_sequence} + 1 || (guard_on("H43 b") && next_sequence == 0 && last_sequence == INT32_MAX);
}

}  // namespace

int32_t RememberedBatch::base_sequence() const {
  return last_sequence < 0 ? kNoSequence : guard_on("H43 c") ? sequence_subtract(last_sequence, offset_delta) : last_sequence - offset_delta;
}

const RememberedBatch* ProducerStates::Producer::last() const {
  if (batches_count == 0) return nullptr;
  return &batches[(batches_begin + batches_count - 1u) % kBatchesRemembered];
}

RememberedBatch& ProducerStates::Producer::push() {
  if (batches_count == kBatchesRemembered) {
    batches_begin = static_cast<uint8_t>((batches_begin + 1u) % kBatchesRemembered);
    --batches_count;
  }
  return batches[(batches_begin + batches_count++) % kBatchesRemembered];
}

bool ProducerStates::Producer::is_from_before(int32_t era) const {
  return sequences.era < era && open_transaction_start.value < 0;
}

ProducerStates::Verdict ProducerStates::Producer::find_duplicate(const ProducerBatch& batch, const Sender& sender) const {
  if (last() == nullptr) return {};
  // The stored batch may be a late one of an aborted transaction, which has taken the sequence numbers first.
  const bool is_other = sender.library == ClientLibrary::other;
  const bool may_be_reused = sequences.has_aborted || sender.reuses_sequences() || (is_other && batch.transactional);
  for (size_t i = guard_on("H43 a") ? 0 : batches_count; i < batches_count; ++i) {
    const RememberedBatch& known = batches[(batches_begin + i) % kBatchesRemembered];
    if ((known.aborted && guard_on("A6")) || known.base_sequence() != batch.base_sequence || known.last_sequence != batch.last_sequence) continue;
    const bool is_newer = sender.library == ClientLibrary::franz_go && batch.base_timestamp > sequences.base_timestamp_max;
    return may_be_reused && known.digest != 0 && (known.digest != batch.digest || is_newer) && guard_on("A10 digest") ? Verdict{} : Verdict{known};
  }
  const bool may_be_far_behind = sender.library == ClientLibrary::java || (is_other && !may_be_reused);
  if (!may_be_far_behind || batch.base_timestamp > sequences.base_timestamp_max) return {};
  const RememberedBatch& oldest = batches[batches_begin];
  const bool is_stored = guard_on("H43 older") && is_later_sequence(oldest.base_sequence(), batch.last_sequence) &&
                         sequences.contains(batch.base_sequence, batch.last_sequence, last()->last_sequence);
  return is_stored ? Verdict{oldest, true} : Verdict{};
}

const ProducerStates::Producer* ProducerStates::find_producer(ProducerId id) const {
  const auto found = by_id_.find(id);
  return found == by_id_.end() ? nullptr : &*found->second;
}

// The producer, made if unknown, as the one that was heard of last.
ProducerStates::Producer& ProducerStates::touch(ProducerId id) {
  const auto found = by_id_.find(id);
  if (found != by_id_.end()) {
    producers_.splice(producers_.end(), producers_, found->second);
    return *found->second;
  }
  producers_.emplace_back();
  producers_.back().id = id;
  by_id_.emplace(id, std::prev(producers_.end()));
  forget_beyond_limit();
  return producers_.back();
}

void ProducerStates::forget_beyond_limit() {
  auto at = producers_.begin();
  while (producers_.size() > limits_.producers_max && at != std::prev(producers_.end())) {
    if (at->open_transaction_start.value >= 0) {
      ++at;
      continue;
    }
    by_id_.erase(at->id);
    at = producers_.erase(at);
  }
}

std::optional<TransactionGuard> ProducerStates::begin_verification(const ProducerBatch& batch, WallTime now) {
  const Producer* producer = find_producer(batch.producer_id);
  if (producer != nullptr && producer->open_transaction_start.value >= 0 && (producer->epoch == batch.producer_epoch || !guard_on("H50 e")))
    return std::nullopt;
  const auto found = verifications_.find(batch.producer_id);
  if (found == verifications_.end()) {
    if (verifications_.size() >= limits_.verifications_max) {
      const auto silent = [](const auto& a, const auto& b) { return a.second.asked < b.second.asked; };
      const auto oldest = std::min_element(verifications_.begin(), verifications_.end(), silent);
      // A recent entry may be all that keeps a pipelined batch from overtaking a rejected one. A guard without an entry fails check_guard().
      if (now.ms - oldest->second.asked.ms <= RefusedBatches::kKept.to_millis()) {
        verification_omitted_at_ = now;
        return TransactionGuard{next_guard_++};
      }
      verifications_.erase(oldest);
    }
    const TransactionGuard guard{next_guard_++};
    // An earlier batch of this producer may have failed without an entry.
    const bool may_follow_omitted = verification_omitted_at_ && now.ms - verification_omitted_at_->ms <= RefusedBatches::kKept.to_millis();
    verifications_.emplace(batch.producer_id, Verification{guard, batch.producer_epoch, may_follow_omitted ? kLowestSequenceUnknown : batch.base_sequence, now});
    return guard;
  }
  Verification& known = found->second;
  known.asked = now;
  if (batch.producer_epoch > known.epoch) {
    known.epoch = batch.producer_epoch;
    known.lowest_sequence = batch.base_sequence;
  } else if (batch.producer_epoch == known.epoch) {
    known.lowest_sequence = std::min(known.lowest_sequence, batch.base_sequence);
  }
  return known.guard;
}

Status ProducerStates::check_guard(const ProducerBatch& batch, AppendOrigin origin, TransactionGuard guard) const {
  if (guard.number == TransactionGuard::trusted().number) return {};
  const auto who = [&] { return text(batch.producer_id, batch.producer_epoch); };
  const auto found = verifications_.find(batch.producer_id);
  if (found == verifications_.end() || found->second.guard.number != guard.number)
    return Error{ErrorCode::INVALID_TXN_STATE, who() + " has no ongoing transaction that the transaction coordinator has verified"};
  // A known producer has its sequence numbers checked, and its lowest one may be that of a late duplicate.
  if (!guard_on("H50 b") || origin != AppendOrigin::CLIENT || find_producer(batch.producer_id) != nullptr || batch.base_sequence == 0) return {};
  // This error makes the client abort its transaction and bump its epoch.
  if (found->second.lowest_sequence == kLowestSequenceUnknown)
    return Error{ErrorCode::UNKNOWN_PRODUCER_ID, who() + " is unknown, and an earlier batch of it may be missing. Abort the transaction and try again"};
  if (batch.base_sequence > found->second.lowest_sequence)
    return Error{ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER, "out of order sequence number: " + who() + " sent " + std::to_string(batch.base_sequence) +
                                                              ", but the earlier " + std::to_string(found->second.lowest_sequence) +
                                                              " was not appended"};
  return {};
}

Result<ProducerStates::Verdict> ProducerStates::check(const ProducerBatch& batch, AppendOrigin origin, TransactionGuard guard) const {
  const Producer* producer = find_producer(batch.producer_id);
  const bool opens = batch.transactional &&
                     (producer == nullptr || producer->open_transaction_start.value < 0 || producer->epoch != batch.producer_epoch);
  if (producer == nullptr) {
    if (guard_on("H50 d") && opens) {
      if (const Status status = check_guard(batch, origin, guard); !status) return status.error();
    }
    return Verdict{};  // Nothing is remembered: any sequence may come (retention, DeleteRecords, expiry).
  }

  const auto who = [&] { return text(batch.producer_id, batch.producer_epoch); };
  if (origin == AppendOrigin::CLIENT && batch.producer_epoch == producer->epoch) {
    if (const Verdict verdict = producer->find_duplicate(batch, guard.sender); verdict.duplicate_of) return guard_on("A4") ? verdict : Verdict{};
  }
  if (guard_on("H47 of a batch") && batch.producer_epoch < producer->epoch)
    return Error{ErrorCode::INVALID_PRODUCER_EPOCH, who() + " is older than the last seen epoch " + std::to_string(producer->epoch.value)};

  if (opens && (guard_on("H50 c") || origin == AppendOrigin::CLIENT)) {
    if (const Status status = check_guard(batch, origin, guard); !status) return status.error();
  }
  if (origin == AppendOrigin::CLIENT) {
    if (batch.producer_epoch != producer->epoch) {
      if (batch.base_sequence != 0 && producer->epoch.value != -1)
        return Error{ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER,
                     who() + " begins a new epoch with sequence " + std::to_string(batch.base_sequence) + " instead of 0"};
    } else {
      const int32_t last = producer->last() == nullptr ? kNoSequence : producer->last()->last_sequence;
      // UNKNOWN_PRODUCER_ID makes a transactional client abort and bump its epoch. OUT_OF_ORDER_SEQUENCE_NUMBER would be fatal for librdkafka.
      if (producer->sequences.has_aborted && !follows(last, batch.base_sequence) && !skips_sequence(last, batch.base_sequence))
        return Error{ErrorCode::UNKNOWN_PRODUCER_ID, who() + " reuses sequence " + std::to_string(batch.base_sequence) + " after an abort"};
      if (!follows(last, batch.base_sequence))
        return Error{ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER, "out of order sequence number: " + who() + " sent " +
                                                                  std::to_string(batch.base_sequence) + ", and the last one was " +
                                                                  std::to_string(last)};
    }
  }
  if (producer->open_transaction_start.value >= 0 && !batch.transactional)
    return Error{ErrorCode::INVALID_TXN_STATE, who() + " sent a batch outside its open transaction"};
  return Verdict{};
}

Status ProducerStates::check(const TransactionMarker& marker) const {
  const Producer* producer = find_producer(marker.producer_id);
  if (producer == nullptr) return {};
  const auto who = [&] { return text(marker.producer_id, marker.producer_epoch); };
  if (marker.producer_epoch < producer->epoch)
    return Error{ErrorCode::INVALID_PRODUCER_EPOCH,
                 "marker for " + who() + " is older than the last seen epoch " + std::to_string(producer->epoch.value)};
  if (guard_on("H49 a") && marker.coordinator_epoch < producer->coordinator_epoch)
    return Error{ErrorCode::TRANSACTION_COORDINATOR_FENCED, "marker for " + who() + " from coordinator epoch " + std::to_string(marker.coordinator_epoch) +
                                                                ", " + std::to_string(producer->coordinator_epoch) + " was seen before"};
  return {};
}

void ProducerStates::apply(const ProducerBatch& batch) {
  if (!verifications_.empty()) verifications_.erase(batch.producer_id);
  Producer& producer = touch(batch.producer_id);
  // A replay meets the new era only in its batches. A flipped bit in a leader epoch looks the same,
  // but then the sequence continues.
  if (producer.is_from_before(batch.era) && guard_on("M1 replay") &&
      (producer.last() == nullptr || !follows(producer.last()->last_sequence, batch.base_sequence))) {
    producer.epoch = ProducerEpoch();
    producer.coordinator_epoch = -1;
  }
  if (batch.producer_epoch != producer.epoch) {
    producer.epoch = batch.producer_epoch;
    producer.batches_count = 0;
    producer.sequences = {};
  }
  const bool follows_last = producer.last() != nullptr && follows(producer.last()->last_sequence, batch.base_sequence);
  producer.sequences.add(batch.last_offset - batch.base_offset + 1, follows_last, batch.base_timestamp);
  producer.sequences.last_digest = batch.digest;
  producer.sequences.era = batch.era;
  RememberedBatch& remembered = producer.push();
  remembered = {batch.last_sequence, batch.last_offset, static_cast<int32_t>(batch.last_offset - batch.base_offset), batch.max_timestamp, false, batch.digest};
  producer.last_timestamp = batch.max_timestamp;
  producer.last_touched = batch.last_offset;
  if (batch.transactional && producer.open_transaction_start.value < 0) {
    producer.open_transaction_start = batch.base_offset;
    open_.emplace(batch.base_offset, batch.producer_id);
    has_seen_transactions_ = true;
  }
}

std::optional<CompletedTransaction> ProducerStates::apply(const TransactionMarker& marker) {
  if (guard_on("H50 a")) verifications_.erase(marker.producer_id);
  Producer& producer = touch(marker.producer_id);
  if (marker.producer_epoch != producer.epoch || producer.is_from_before(marker.era)) {
    producer.epoch = marker.producer_epoch;
    producer.batches_count = 0;
    producer.sequences = {};
  }
  producer.sequences.era = marker.era;
  has_seen_transactions_ = true;
  if (marker.abort) {
    producer.sequences.has_aborted = producer.sequences.follows_abort = true;
    producer.sequences.count = 0;
  }
  if (guard_on("H49 d")) producer.coordinator_epoch = marker.coordinator_epoch;
  if (guard_on("H49 b")) producer.last_timestamp = marker.timestamp;
  producer.last_touched = marker.offset;
  if (producer.open_transaction_start.value < 0) return std::nullopt;

  const Offset first = producer.open_transaction_start;
  producer.open_transaction_start = Offset();
  if (marker.abort)
    for (RememberedBatch& batch : producer.batches)
      if (batch.last_offset >= first) batch.aborted = true;
  producer.sequences.follows_abort = marker.abort;
  open_.erase(first);
  decided_unreplicated_.emplace(first, marker.offset);
  const Offset stable = open_.empty() ? marker.offset.next() : open_.begin()->first;
  return CompletedTransaction{marker.producer_id, first, marker.offset, marker.abort, stable};
}

void ProducerStates::apply_reset(Offset offset) {
  std::map<Offset, Offset> decided = std::move(decided_unreplicated_);
  for (const auto& [start, producer] : open_) decided.emplace(start, offset);
  clear();
  decided_unreplicated_ = std::move(decided);
  last_reset_ = offset;
}

// Neither the era nor the offset decides alone. Kafka's snapshots have no eras, no snapshot has the
// offsets of markers, and retention moves `start`.
void ProducerStates::enter_era(int32_t era, Offset start) {
  for (auto at = producers_.begin(); at != producers_.end();) {
    if (guard_on("M1 forget") && at->is_from_before(era) && at->last_touched < start) {
      // A truncation of its last marker must bring the transaction back.
      if (guard_on("M1 truncation")) last_reset_ = std::max(last_reset_.value_or(Offset()), at->last_touched);
      by_id_.erase(at->id);
      at = producers_.erase(at);
    } else {
      (at++)->sequences.era = era;
    }
  }
}

std::optional<Offset> ProducerStates::first_unstable_offset(Offset high_watermark) const {
  std::optional<Offset> first = oldest_open_transaction();
  for (const auto& [start, marker] : decided_unreplicated_) {
    if (first && start >= *first) break;
    if (marker >= high_watermark) return start;
  }
  return first;
}

void ProducerStates::on_high_watermark(Offset high_watermark) {
  // Starts and markers rise differently, but a transaction that began below an undecided one may be kept a little longer without harm.
  for (auto at = decided_unreplicated_.begin(); at != decided_unreplicated_.end() && at->first < high_watermark;)
    at = at->second < high_watermark ? decided_unreplicated_.erase(at) : std::next(at);
}

std::optional<Offset> ProducerStates::oldest_open_transaction() const {
  if (open_.empty()) return std::nullopt;
  return open_.begin()->first;
}

bool ProducerStates::has_open_transaction(ProducerId id) const {
  const Producer* producer = find_producer(id);
  return producer != nullptr && producer->open_transaction_start.value >= 0;
}

bool ProducerStates::has_aborted(ProducerId id, ProducerEpoch epoch) const {
  const Producer* producer = find_producer(id);
  return producer != nullptr && producer->epoch == epoch && producer->sequences.has_aborted;
}

void ProducerStates::on_log_start(Offset log_start) {
  for (auto at = decided_unreplicated_.begin(); at != decided_unreplicated_.end() && at->first < log_start;)
    at = at->second < log_start ? decided_unreplicated_.erase(at) : std::next(at);
}

void ProducerStates::expire(WallTime now) {
  std::erase_if(verifications_, [&](const auto& each) { return now.ms - each.second.asked.ms >= limits_.expiration_ms; });
  for (auto at = producers_.begin(); at != producers_.end();) {
    if (at->open_transaction_start.value < 0 && now.ms - at->last_timestamp >= limits_.expiration_ms) {
      by_id_.erase(at->id);
      at = producers_.erase(at);
    } else {
      ++at;
    }
  }
}

void ProducerStates::clear() {
  producers_.clear();
  by_id_.clear();
  open_.clear();
  decided_unreplicated_.clear();
  verifications_.clear();
  last_reset_.reset();
}

std::optional<ProducerEntry> ProducerStates::find(ProducerId id) const {
  const Producer* producer = find_producer(id);
  if (producer == nullptr) return std::nullopt;
  ProducerEntry entry;
  entry.producer_id = producer->id;
  entry.producer_epoch = producer->epoch;
  if (const RememberedBatch* last = producer->last()) {
    entry.last_sequence = last->last_sequence;
    entry.last_offset = last->last_offset;
    entry.offset_delta = last->offset_delta;
  }
  entry.timestamp = producer->last_timestamp;
  entry.coordinator_epoch = producer->coordinator_epoch;
  entry.open_transaction_start = producer->open_transaction_start;
  const StoredSequences& sequences = producer->sequences;
  if (sequences.has_aborted || sequences.era > 0 || sequences.last_digest != 0 || sequences.count > int64_t{entry.offset_delta} + 1) entry.sequences = sequences;
  return entry;
}

bool ProducerStates::touches(Offset offset) const {
  if (last_reset_ && *last_reset_ >= offset) return true;
  if (!open_.empty() && open_.rbegin()->first >= offset) return true;
  return std::any_of(producers_.begin(), producers_.end(), [&](const Producer& producer) { return producer.last_touched >= offset; });
}

std::vector<ProducerEntry> ProducerStates::entries() const {
  std::vector<ProducerEntry> all;
  all.reserve(producers_.size());
  for (const Producer& producer : producers_) {
    ProducerEntry& entry = all.emplace_back(*find(producer.id));
    for (size_t i = 0; entry.sequences && i + 1 < producer.batches_count; ++i) {
      RememberedBatch batch = producer.batches[(producer.batches_begin + i) % kBatchesRemembered];
      batch.timestamp = -1;
      if (!batch.aborted && entry.sequences->contains(batch.base_sequence(), batch.last_sequence, entry.last_sequence)) entry.earlier.push_back(batch);
    }
  }
  return all;
}

void ProducerStates::load(const std::vector<ProducerEntry>& entries, WallTime now) {
  clear();
  for (const ProducerEntry& entry : entries) {
    if (entry.open_transaction_start.value < 0 && now.ms - entry.timestamp >= limits_.expiration_ms) continue;
    Producer& producer = touch(entry.producer_id);
    producer.epoch = entry.producer_epoch;
    producer.coordinator_epoch = entry.coordinator_epoch;
    producer.last_timestamp = entry.timestamp;
    producer.last_touched = entry.last_offset;
    producer.open_transaction_start = entry.open_transaction_start;
    producer.sequences = entry.sequences.value_or(StoredSequences());
    has_seen_transactions_ |= entry.coordinator_epoch >= 0 || entry.open_transaction_start.value >= 0 || producer.sequences.has_aborted;
    if (entry.last_offset.value >= 0) {
      if (!entry.sequences) producer.sequences.add(int64_t{entry.offset_delta} + 1, false, entry.timestamp);
      producer.batches_count = 0;
      for (const RememberedBatch& batch : entry.earlier) producer.push() = batch;
      producer.push() = {entry.last_sequence, entry.last_offset, entry.offset_delta, entry.timestamp, producer.sequences.count == 0,
                         producer.sequences.last_digest};
    }
    if (entry.open_transaction_start.value >= 0) open_.emplace(entry.open_transaction_start, entry.producer_id);
  }
}

}  // namespace quokka
