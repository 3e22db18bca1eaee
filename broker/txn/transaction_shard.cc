#include "broker/txn/transaction_shard.h"

#include <utility>

#include "broker/journal/coordinator_shards.h"
#include "broker/txn/transaction_records.h"
#include "protocol/base/log.h"

namespace quokka {

namespace {

constexpr Duration kRetryPause = Duration::millis(100);
constexpr Duration kAdditionHoldMax = Duration::millis(100);
// KafkaJS can omit or repeat records when it retries a send, so its requests wait longer.
constexpr Duration kKafkajsHoldMax = Duration::seconds(2);
constexpr Duration kBumpHoldMax = Duration::millis(500);

// Of an answer that waited for the high watermark.
ErrorCode wait_error(ErrorCode error) {
  return error == ErrorCode::REQUEST_TIMED_OUT ? ErrorCode::COORDINATOR_NOT_AVAILABLE : ErrorCode::NOT_COORDINATOR;
}

}  // namespace

TransactionShard::TransactionShard(TransactionSettings settings, Journal::Settings journal, Journal::Ports ports, Surroundings surroundings)
    : loop_(ports.loop), partition_(journal.partition), surroundings_(surroundings), core_(settings), journal_(std::move(journal), ports, *this) {}

ErrorCode TransactionShard::readiness() const { return coordinator_readiness(journal_); }

// --- Requests

TransactionRequestId TransactionShard::keep(Done done) {
  const TransactionRequestId request = next_request_++;
  waiting_.emplace(request, std::move(done));
  return request;
}

void TransactionShard::init(InitTransactions init, Done done) {
  if (!fence_.admit_init(init.id, core_.find(init.id) != nullptr, init.sender, loop_.now())) return done({kLateRequest, {}});
  if (!core_.needs_producer_id(init)) {
    const TransactionRequestId request = keep([this, done = std::move(done)](TransactionAnswer answer) mutable {
      if (answer.error == ErrorCode::NONE) fence_.on_initialized(answer.producer, loop_.now());
      done(answer);
    });
    return perform(core_.on_init(request, init, now()), false);
  }
  surroundings_.producer_ids.next([this, init = std::move(init), done = std::move(done)](Result<ProducerId> id) mutable {
    loop_.post([this, id = std::move(id), init = std::move(init), done = std::move(done)]() mutable {
      if (!id) return done({id.code(), {}});
      if (const ErrorCode error = readiness(); error != ErrorCode::NONE) return done({error, {}});
      init.fresh_id = *id;
      this->init(std::move(init), std::move(done));
    });
  });
}

// The core rejects the requests of any producer but the current one.
bool TransactionShard::admit(const std::string& id, TransactionalProducer producer, Sender sender) {
  const TransactionRecord* record = core_.find(id);
  return record == nullptr || record->producer != producer || fence_.admit(producer, sender, loop_.now());
}

void TransactionShard::add_partitions(const std::string& id, TransactionalProducer producer, const std::set<TopicPartition>& partitions, Sender sender,
                                      Done done) {
  if (!admit(id, producer, sender)) return done({kLateRequest, {}});
  const TransactionRequestId request = keep(std::move(done));
  if (!core_.is_busy(id) || held_.contains(id)) return perform(core_.on_add_partitions(request, id, producer, partitions, now()), false);
  // The markers of the previous transaction take milliseconds, but a client backs off for up to half a second after CONCURRENT_TRANSACTIONS.
  held_.emplace(id, HeldAddition{request, producer, partitions, sender});
  scope_.call_after(sender.may_be_kafkajs ? kKafkajsHoldMax : kAdditionHoldMax, [this, id, request] {
    if (const auto found = held_.find(id); found != held_.end() && found->second.request == request) release_held(id);
  });
}

// CoordinatorFence checks the request again, because the producer may have retried it on a new connection during the wait.
void TransactionShard::release_held(const std::string& id) {
  const auto node = held_.extract(id);
  if (node.empty()) return;
  const auto& [request, producer, partitions, sender] = node.mapped();
  ErrorCode error = readiness();
  if (error == ErrorCode::NONE && !admit(id, producer, sender)) error = kLateRequest;
  if (error != ErrorCode::NONE) return waiting_.extract(request).mapped()({error, {}});
  perform(core_.on_add_partitions(request, id, producer, partitions, now()), false);
}

void TransactionShard::end(const EndTransaction& end, Done done) {
  if (!admit(end.id, end.producer, end.sender)) return done({kLateRequest, {}});
  // A new coordinator would fence the retry of a bump that changes the producer id.
  const bool bumps_epoch = !end.commit && end.sender.is_librdkafka_2 && end.producer.epoch.value < INT16_MAX - 1;
  if (bumps_epoch) {
    // After this code the client bumps its epoch, which fences every late request, and then reports a successful abort. The bump would
    // block until all markers are written, so AbortFence takes over if a leader is unavailable.
    done = [this, id = end.id, done = std::move(done)](TransactionAnswer answer) mutable {
      if (answer.error == ErrorCode::NONE && core_.find(id) != nullptr && !core_.is_busy(id)) answer.error = ErrorCode::UNKNOWN_PRODUCER_ID;
      done(answer);
    };
  }
  if (bumps_epoch || (!end.commit && end.sender.may_be_kafkajs)) done = after_markers(end.id, bumps_epoch ? kBumpHoldMax : kKafkajsHoldMax, std::move(done));
  perform(core_.on_end(keep(std::move(done)), end, now()), false);
}

// The leaders close KafkaJS's connections when they write the markers (ProducerConnections), so it must not use them until then.
// librdkafka sends InitProducerId next, and would back off after CONCURRENT_TRANSACTIONS.
TransactionShard::Done TransactionShard::after_markers(const std::string& id, Duration hold_max, Done done) {
  return [this, id, hold_max, done = std::move(done)](TransactionAnswer answer) mutable {
    if (answer.error != ErrorCode::NONE || !core_.is_busy(id)) return done(answer);
    release_abort(id);
    const uint64_t number = next_request_++;
    held_aborts_[id] = {number, std::move(done)};
    scope_.call_after(hold_max, [this, id, number] {
      if (const auto found = held_aborts_.find(id); found != held_aborts_.end() && found->second.first == number) release_abort(id);
    });
  };
}

void TransactionShard::release_abort(const std::string& id) {
  if (const auto node = held_aborts_.extract(id)) node.mapped().second({});
}

void TransactionShard::verify(const Verification& asked, Function<void(std::vector<ErrorCode>)> done) {
  if (journal_.may_be_outdated()) return done(std::vector<ErrorCode>(asked.partitions.size(), ErrorCode::NOT_COORDINATOR));
  std::vector<ErrorCode> errors = core_.verify(asked);
  journal_.when_committed([errors = std::move(errors), done = std::move(done)](ErrorCode error) mutable {
    if (error != ErrorCode::NONE) errors.assign(errors.size(), wait_error(error));
    done(std::move(errors));
  });
}

void TransactionShard::describe(const std::string& id, Function<void(Result<TransactionRecord>)> done) {
  const TransactionRecord* found = core_.find(id);
  Result<TransactionRecord> told = Error{ErrorCode::TRANSACTIONAL_ID_NOT_FOUND, id};
  if (found != nullptr) told = *found;
  journal_.when_committed([told = std::move(told), done = std::move(done)](ErrorCode error) mutable {
    if (error != ErrorCode::NONE) return done(Error{wait_error(error), "transactions are not committed yet"});
    done(std::move(told));
  });
}

void TransactionShard::on_time_out_check() {
  if (journal_.phase() == Journal::Phase::active) perform(core_.on_time_out_check(now()), true);
}

void TransactionShard::on_expiry_check() {
  if (journal_.phase() == Journal::Phase::active) perform(core_.on_expiry_check(now()), true);
}

// --- What the core decided

void TransactionShard::perform(TransactionEffects effects, bool settled) {
  for (const std::string& note : effects.notes) log_info("{}", note);
  for (const TransactionWrite& write : effects.writes) append(write);
  for (const auto& [request, answer] : effects.answers) {
    auto node = waiting_.extract(request);
    if (node.empty()) continue;
    // If this coordinator has been replaced, it never completes the previous transaction, so the client must look it up again.
    if (answer.error == ErrorCode::CONCURRENT_TRANSACTIONS && journal_.may_be_outdated()) {
      node.mapped()({ErrorCode::NOT_COORDINATOR, {}});
      continue;
    }
    // CONCURRENT_TRANSACTIONS is the answer just because something is not committed.
    if (settled || answer.error == ErrorCode::CONCURRENT_TRANSACTIONS) {
      node.mapped()(answer);
      continue;
    }
    // A replaced coordinator would take the next transaction's EndTxn for a retry, and report a commit that never happens.
    if (effects.writes.empty() && journal_.may_be_outdated()) {
      node.mapped()({ErrorCode::NOT_COORDINATOR, {}});
      continue;
    }
    journal_.when_committed([answer = answer, done = std::move(node.mapped())](ErrorCode error) mutable {
      if (error != ErrorCode::NONE) answer = {wait_error(error), {}};
      done(answer);
    });
  }
  for (MarkerOrder& order : effects.markers) {
    if (!coordinating_) break;
    const uint64_t number = order.number;
    order.transaction_number = journal_.applied_end().value;
    surroundings_.markers.send(std::move(order), journal_.epoch(), coordinating_->ticket(), [this, number](const TopicPartition& partition) {
      loop_.post([this, number, partition] { perform(core_.on_marker_written(number, partition, now()), true); });
    });
  }
  arm_retry();
}

void TransactionShard::append(const TransactionWrite& write) {
  std::vector<JournalEntry> entries;
  entries.reserve(write.records.size());
  for (const StoredTransaction& stored : write.records) entries.push_back(encode_transaction_record(stored));
  journal_.append(entries, {}, [this, number = write.number, id = write.records.front().id](ErrorCode error) {
    on_outcome(number, error);
    if (core_.is_busy(id)) return;
    release_abort(id);
    release_held(id);
  });
}

void TransactionShard::on_outcome(uint64_t number, ErrorCode error) {
  if (error != ErrorCode::REQUEST_TIMED_OUT) return perform(core_.on_written(number, error, now()), true);
  perform(core_.on_write_slow(number), true);
  await_commit([this, number] { perform(core_.on_written(number, ErrorCode::NONE, now()), true); });
}

void TransactionShard::await_commit(Task then) {
  journal_.when_committed([this, then = std::move(then)](ErrorCode error) mutable {
    if (error == ErrorCode::NONE) then();
    else if (error == ErrorCode::REQUEST_TIMED_OUT) await_commit(std::move(then));
  });
}

void TransactionShard::arm_retry() {
  if (retry_.is_pending() || !core_.wants_retry()) return;
  retry_.call_after(kRetryPause, [this] {
    if (journal_.phase() == Journal::Phase::active) perform(core_.on_retry(now()), true);
  });
}

// --- JournalState

void TransactionShard::apply(const JournalRecord& record) {
  Result<std::optional<StoredTransaction>> decoded = decode_transaction_record(record.key, record.value);
  if (!decoded) {
    log_error("Ignoring a record of {}: the record at offset {} cannot be loaded: {}", partition_, record.batch_offset, decoded.error().message);
  } else if (*decoded) {
    core_.apply(**decoded, now());
  }
}

void TransactionShard::on_loaded() {
  coordinating_.emplace(loop_);
  fence_.on_loaded(loop_.now(), core_.size() > 0);
  await_commit([this] { perform(core_.on_recovered(now()), true); });
}

void TransactionShard::on_unloaded() {
  coordinating_.reset();
  perform(core_.on_unloaded(), true);
}

}  // namespace quokka
