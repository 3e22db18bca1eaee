// Produce (key 0), versions 0-11: appends batches to partitions that this broker leads.
//
// Each partition's batch is checked in the order of arrival, on the connection's loop or, if that takes long, as HeavyWork.
// The batches of all requests that arrived together on that loop are appended with one write for each partition (AppendQueue).
// With acks 0 nothing is answered (a failed partition closes the connection, the
// only sign a client gets), with acks 1 the answer follows at once (but see AckHold), with acks -1 when every partition is committed or the time-out has passed. What
// was appended and not committed (in time) is answered with its offset beside the error.
//
// Versions: 3 transactional id and magic 2 only, 7 zstd, 8 record errors, 9 flexible, 10 current leader in the answer to a wrong leader, 11
// TRANSACTION_ABORTABLE.
//
// The first batch of a transaction in a partition is appended when the transaction's coordinator has confirmed that the partition takes part
// (KIP-890). Until then later requests of the connection wait, and if the client disconnects, the request is dropped. If the coordinator cannot
// confirm it now, the answer is NOT_ENOUGH_REPLICAS, and every client tries again.
//
// Better than Kafka: null records are answered INVALID_REQUEST instead of never; batches that an idempotent producer sent behind one that was refused
// for the moment get a retriable error instead of OUT_OF_ORDER_SEQUENCE_NUMBER (refused_batches.h).
#include <algorithm>
#include <boost/container/small_vector.hpp>
#include <memory>
#include <tuple>
#include <vector>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/log/append_rules.h"
#include "broker/log/producer_batches.h"
#include "broker/metrics/traffic.h"
#include "broker/producer/abort_fence.h"
#include "broker/replica/append_admission.h"
#include "broker/replica/append_queue.h"
#include "broker/replica/current_leaders.h"
#include "broker/replica/replica_table.h"
#include "broker/request/client_traits.h"
#include "broker/request/heavy_work.h"
#include "broker/request/producer_connections.h"
#include "broker/request/scratch_pool.h"
#include "broker/txn/transaction_verifier.h"
#include "coord/remote/tiering_status.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/guard.h"
#include "protocol/base/topic_name.h"
#include "protocol/messages/produce.h"
#include "protocol/records/validate.h"

namespace quokka {

namespace produce {
namespace {

struct Parts {
  ReplicaTable& replicas;
  ViewHolder& view;
  Traffic& traffic;
  ScratchPool& scratches;
  TransactionVerifier& verifier;
  ProducerConnections& connections;
  const HeavyWork& heavy;
  const TieringStatus& tiering;
  const Access access;
};

using TopicResponse = ProduceResponse::TopicProduceResponse;
using PartitionResponse = TopicResponse::PartitionProduceResponse;

constexpr int16_t kAcksAll = -1;
// The batches of one request may be so many times the largest one (DecompressionLimits) together.
constexpr size_t kDecompressedBatchesMax = 4;
// A request leaves its loop for HeavyWork if it needs more than this. gzip takes a few milliseconds for each.
constexpr size_t kDecompressedOnLoopMax = 2 << 20, kCompressedOnLoopMax = 64 << 10;

// A produce from its first append until it is answered.
class Produce final : public AppendQueue::Requester, public std::enable_shared_from_this<Produce> {
 public:
  Produce(const Parts& parts, CallPtr call, Decoded<ProduceRequest> decoded)
      : parts_(parts), call_(std::move(call)), loop_(call_->loop()), version_(call_->version()), decoded_(std::move(decoded)) {}

  void run();
  // The batch of an outcome was appended, or refused.
  void on_appended(size_t index, const Partition::Append& append, Duration took) override;
  void on_leadership_ended(size_t index) override;

 private:
  struct Outcome {
    std::string_view topic;
    PartitionIndex partition;
    std::optional<Bytes> records{};
    TransactionalProducer producer{};  // of a transactional batch
    TransactionGuard guard{};
    ErrorCode error = ErrorCode::NONE;
    Offset base_offset;
    int64_t log_append_time = -1;
    Offset log_start;
    Offset permitted_at;  // the log start when the append was permitted
    std::optional<std::string> message;
    std::vector<RecordError> record_errors;
    bool is_waiting = false;
    bool may_be_stored = false;
    bool was_not_leader = false;  // when the verification should have begun
    bool is_abandoned = false;  // rejected while its batch was still in the AppendQueue
    std::optional<ErrorCode> committed{};  // it may be reported before the append is
    std::optional<ErrorCode> twin_refused{};  // of other records for this partition, which the version does not allow
  };

  // A batch that may be appended if it is valid.
  struct Permitted {
    size_t index;
    PartitionPtr partition;
    Partition::AppendPermit permit;
    std::optional<Validation> validation{};
  };

  void collect();
  void unite(Outcome& first, const Outcome& second) const;
  std::optional<ErrorCode> refused_by_version(const Outcome& outcome) const;
  void answer_twins();
  ErrorCode check_whole() const;
  bool is_dead_letter(const Outcome& outcome) const;
  void refuse_denied();
  // Partitions whose transaction is to be verified, as places in outcomes_.
  std::vector<size_t> begin_verification(const ClusterView& view);
  void verify(std::vector<size_t> places);
  void on_verified(const std::vector<size_t>& places, const std::vector<ErrorCode>& errors);
  void append_all();
  void remember_early(const Outcome& outcome);
  Result<Partition::AppendPermit> ask_permit(Partition& partition, Outcome& outcome, const std::optional<BatchView>& first, AppendQueue& queue);
  // Refuses the batch, or queues it for appending.
  void append(size_t index, const ClusterView& view);
  // Any thread.
  Validation validate(const Permitted& permitted, size_t decompressed_max);
  // Returns false if the batch is too much work for the loop.
  bool validate_on_loop(Permitted& permitted);
  void validate_postponed();
  void enqueue(Permitted permitted);
  void end_append();
  void on_all_appended();
  // Errors that say nothing about the log leave its start out of the answer, as Kafka does.
  void fail_at(Outcome& outcome, ErrorCode error, Offset log_start) {
    const bool silent = error == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION || error == ErrorCode::NOT_LEADER_OR_FOLLOWER ||
                        error == ErrorCode::MESSAGE_TOO_LARGE || error == ErrorCode::RECORD_LIST_TOO_LARGE ||
                        error == ErrorCode::CORRUPT_MESSAGE || error == ErrorCode::KAFKA_STORAGE_ERROR;
    if (!silent) outcome.log_start = log_start;
    fail(outcome, error);
  }
  void fail(Outcome& outcome, ErrorCode error) {
    outcome.error = error;
    if (error == kRetryAfterAbort) {
      outcome.message = "The first batch after an abort must be retried once, to show that it does not belong to the aborted transaction. No action is needed";
      return;
    }
    parts_.traffic.on_produce_failed(outcome.topic);
    if (outcome.records && (error == ErrorCode::MESSAGE_TOO_LARGE || error == ErrorCode::RECORD_LIST_TOO_LARGE))
      parts_.traffic.on_bytes_rejected(outcome.topic, outcome.records->size());
  }
  void on_committed(size_t index, ErrorCode error);
  ErrorCode error_for_client(const Outcome& outcome) const;
  void answer();
  void send(ProduceResponse& response);
  // Takes the call out of call_. Returns nullptr if it has to live on in finished_call_.
  CallPtr finish_call();
  void watch_departure();
  void drop();
  const ProduceRequest& request() const { return decoded_.request; }

  const Parts parts_;
  CallPtr call_;
  CallPtr finished_call_;  // its frame holds abandoned batches, which a blocked write may still read
  bool has_abandoned_ = false;
  Loop& loop_;
  const int16_t version_;
  Decoded<ProduceRequest> decoded_;
  boost::container::small_vector<Outcome, 1> outcomes_;
  size_t decompressed_ = 0, recompressed_ = 0;  // bytes
  std::vector<Permitted> postponed_;           // They belong to the pool while it validates them.
  size_t appending_ = 0;     // partitions whose batches are in the AppendQueue, and one for all of postponed_
  size_t waiting_ = 0;       // partitions that are not committed yet
  Duration appending_time_, offloaded_time_;
  bool is_dropped_ = false;  // the call is kept only until its batches are appended
  bool running_ = true;      // until every batch was appended or refused
  bool watched_ = false;
  bool has_postponed_ = false;
  bool has_forgotten_rejection_ = false;  // see EarlyBatches::remember()
  bool expands_ = false;  // A batch has decompressed to much more than its size suggested.
  Loop::TimerId timer_ = 0;
};

// One outcome a partition, those of a topic side by side. Of a partition that is named twice the last records count that the version allows; the
// answer tells the refusal of others all the same, as Kafka's does.
void Produce::collect() {
  for (const auto& topic : request().topic_data) {
    for (const auto& partition : topic.partition_data) {
      Outcome& outcome = outcomes_.emplace_back();
      outcome.topic = topic.name;
      outcome.partition = partition.index;
      outcome.records = partition.records.bytes;
    }
  }
  const auto place = [](const Outcome& outcome) { return std::tie(outcome.topic, outcome.partition); };
  const auto is_before = [&](const Outcome& a, const Outcome& b) { return place(a) < place(b); };
  const auto out_of_order = [&](const Outcome& a, const Outcome& b) { return !is_before(a, b); };
  if (std::adjacent_find(outcomes_.begin(), outcomes_.end(), out_of_order) == outcomes_.end()) return;
  std::stable_sort(outcomes_.begin(), outcomes_.end(), is_before);
  // Equals are in the order of the request.
  size_t kept = 0;
  for (size_t i = 1; i < outcomes_.size(); ++i) {
    if (place(outcomes_[i]) == place(outcomes_[kept])) unite(outcomes_[kept], outcomes_[i]);
    else if (++kept != i) outcomes_[kept] = std::move(outcomes_[i]);
  }
  outcomes_.resize(kept + 1);
}

void Produce::unite(Outcome& first, const Outcome& second) const {
  const std::optional<ErrorCode> first_refused = refused_by_version(first), second_refused = refused_by_version(second);
  if (second_refused && !first_refused) {
    first.twin_refused = second_refused;
    return;
  }
  if (first_refused) first.twin_refused = second_refused ? second_refused : first_refused;
  first.records = second.records;
}

std::optional<ErrorCode> Produce::refused_by_version(const Outcome& outcome) const {
  if (!outcome.records) return ErrorCode::INVALID_REQUEST;
  if (const auto refused = check_produce_version(*outcome.records, version_)) return refused->code;
  return std::nullopt;
}

void Produce::answer_twins() {
  for (Outcome& outcome : outcomes_) {
    if (!outcome.twin_refused) continue;
    Outcome refused;
    refused.topic = outcome.topic;
    refused.partition = outcome.partition;
    refused.error = *outcome.twin_refused;
    outcome = std::move(refused);
  }
}

// What is looked at before the request is taken apart; an error is that of every partition.
ErrorCode Produce::check_whole() const {
  bool transactional = false;
  for (const auto& topic : request().topic_data) {
    for (const auto& partition : topic.partition_data) {
      if (!partition.records.bytes) continue;
      const FirstBatch first = peek_first_batch(*partition.records.bytes);
      if (first.error != ErrorCode::NONE) return first.error;
      transactional = transactional || first.is_transactional;
    }
  }
  const std::optional<std::string_view>& id = request().transactional_id;
  if (transactional && (!id || !parts_.access.allows_transactional_id(*id)))
    return ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
  return ErrorCode::NONE;
}

void Produce::run() {
  collect();
  if (const ErrorCode refused = check_whole(); refused != ErrorCode::NONE) {
    for (Outcome& outcome : outcomes_) {
      outcome.error = refused;
      outcome.twin_refused.reset();
    }
  } else {
    refuse_denied();
    std::vector<size_t> places;
    if (request().transactional_id) places = begin_verification(*parts_.view.get());
    if (!places.empty()) return verify(std::move(places));
  }
  append_all();
}

// A broker that leads the partition itself appends its dead letters without a check of ACLs too.
bool Produce::is_dead_letter(const Outcome& outcome) const {
  if (!parts_.access.is_broker()) return false;
  const PartitionPtr partition = parts_.replicas.find(outcome.topic, outcome.partition);
  return partition && partition->config()->errors_deadletterqueue_group_enable;
}

// A topic at a time: its partitions stand side by side.
void Produce::refuse_denied() {
  std::optional<std::string_view> topic;
  bool is_allowed = false;
  for (Outcome& outcome : outcomes_) {
    if (outcome.topic != topic) is_allowed = is_dead_letter(outcome) || parts_.access.allows_topic(outcome.topic);
    topic = outcome.topic;
    if (is_allowed) continue;
    outcome.error = ErrorCode::TOPIC_AUTHORIZATION_FAILED;
    outcome.twin_refused.reset();
  }
}

std::vector<size_t> Produce::begin_verification(const ClusterView& view) {
  std::vector<size_t> places;
  for (size_t i = 0; i < outcomes_.size(); ++i) {
    Outcome& outcome = outcomes_[i];
    if (outcome.error != ErrorCode::NONE || !outcome.records) continue;
    const auto batch = BatchCursor(*outcome.records).next();
    if (!batch || !batch->is_v2() || !batch->is_transactional() || !batch->has_producer_id()) continue;
    if (sender_of(*call_).may_be_kafkajs) parts_.connections.on_write({batch->producer_id(), batch->producer_epoch()}, *call_);
    const PartitionPtr partition = parts_.replicas.find(outcome.topic, outcome.partition);
    outcome.was_not_leader = !partition || view.partition(outcome.topic, outcome.partition) == nullptr;
    if (outcome.was_not_leader) continue;
    if (!guard_on("H50 f") || !parts_.verifier.enabled()) {
      outcome.guard = TransactionGuard::trusted();
      continue;
    }
    const auto guard = partition->begin_verification(producer_batch(*batch));
    outcome.was_not_leader = guard.code() == ErrorCode::NOT_LEADER_OR_FOLLOWER;
    if (!guard || !*guard) continue;
    outcome.guard = **guard;
    outcome.producer = {batch->producer_id(), batch->producer_epoch()};
    places.push_back(i);
  }
  return places;
}

void Produce::verify(std::vector<size_t> places) {
  const TransactionalProducer producer = outcomes_[places.front()].producer;
  std::vector<TopicPartition> partitions;
  for (const size_t place : places) {
    // A request is one producer's.
    if (outcomes_[place].producer != producer) {
      for (Outcome& outcome : outcomes_) outcome.error = ErrorCode::INVALID_PRODUCER_ID_MAPPING;
      return append_all();
    }
    partitions.push_back({std::string(outcomes_[place].topic), outcomes_[place].partition});
  }
  call_->hold_next();
  watch_departure();
  parts_.verifier.verify({std::string(*request().transactional_id), producer, partitions},
                         [self = shared_from_this(), places = std::move(places)](std::vector<ErrorCode> errors) mutable {
                           Loop& loop = self->loop_;
                           loop.post([self = std::move(self), places = std::move(places), errors = std::move(errors)] {
                             if (self->call_) self->on_verified(places, errors);
                           });
                         });
}

void Produce::on_verified(const std::vector<size_t>& places, const std::vector<ErrorCode>& errors) {
  for (size_t i = 0; i < places.size(); ++i) {
    ErrorCode error = errors[i];
    if (error == ErrorCode::TRANSACTION_ABORTABLE && version_ < 11) error = ErrorCode::INVALID_TXN_STATE;
    // The next batch may pass its verification, and must not get OUT_OF_ORDER_SEQUENCE_NUMBER.
    if (error == ErrorCode::NOT_ENOUGH_REPLICAS) remember_early(outcomes_[places[i]]);
    if (error != ErrorCode::NONE) fail(outcomes_[places[i]], error);
  }
  append_all();
  if (call_ && !has_postponed_ && !has_forgotten_rejection_ && call_->throttled() == Duration()) call_->allow_next();
}

void Produce::append_all() {
  const ClusterViewPtr view = parts_.view.get();
  for (size_t i = 0; i < outcomes_.size(); ++i) {
    if (outcomes_[i].error == ErrorCode::NONE) append(i, *view);
  }
  if (!postponed_.empty()) validate_postponed();
  if (appending_ == 0) on_all_appended();
}

// Validates `postponed_` on the pool. The connection's later requests are held until these batches are queued, so that appends keep their order.
void Produce::validate_postponed() {
  has_postponed_ = true;
  ++appending_;
  call_->hold_next();
  (expands_ ? parts_.heavy.expansion : parts_.heavy.validation)->run([self = shared_from_this()]() mutable {
    Loop& loop = self->loop_;
    const MonoTime began = loop.now();
    for (Permitted& each : self->postponed_) each.validation = self->validate(each, SIZE_MAX);
    loop.post([self = std::move(self), took = loop.now() - began] {
      self->offloaded_time_ = took;
      for (Permitted& each : std::exchange(self->postponed_, {})) self->enqueue(std::move(each));
      if (!self->has_forgotten_rejection_ && self->call_->throttled() == Duration()) self->call_->allow_next();
      self->end_append();
    });
  });
}

void Produce::on_all_appended() {
  running_ = false;
  if (waiting_ == 0) return answer();
  if (request().acks != kAcksAll) return;
  timer_ = loop_.call_after(Duration::millis(std::max(0, request().timeout_ms)), [self = shared_from_this()] {
    if (!self->call_) return;
    self->timer_ = 0;
    self->answer();
  });
  watch_departure();
}

void Produce::watch_departure() {
  if (std::exchange(watched_, true)) return;
  call_->on_departure([weak = weak_from_this()](Departure departure) {
    const auto self = weak.lock();
    // Who half-closes may still read an answer, but nothing more is to be begun for it: its successor may have begun another transaction.
    if (self && (departure == Departure::closed || (self->running_ && self->appending_ == 0))) self->drop();
  });
}

// Nobody waits for the answer any more.
void Produce::drop() {
  if (timer_ != 0) loop_.cancel(timer_);
  timer_ = 0;
  is_dropped_ = true;
  if (appending_ == 0 && call_) finish_call();  // the batches lie in the call's frame
}

CallPtr Produce::finish_call() {
  if (has_abandoned_) finished_call_ = std::move(call_);
  return std::move(call_);
}

void Produce::remember_early(const Outcome& outcome) {
  if (outcome.topic.size() > kTopicNameBytesMax) return;  // no such topic can be created
  const std::optional<BatchView> first = outcome.records ? BatchCursor(*outcome.records).next() : std::nullopt;
  const std::optional<ProducerBatch> batch = first ? idempotent_batch(*first, call_->peer().connected_at) : std::nullopt;
  if (!batch || AppendQueue::in(call_->append_queue(), loop_).early_batches().remember(outcome.topic, outcome.partition, *batch, loop_.now())) return;
  has_forgotten_rejection_ = true;
  call_->hold_next();  // until answer() closes the connection
}

Result<Partition::AppendPermit> Produce::ask_permit(Partition& partition, Outcome& outcome, const std::optional<BatchView>& first, AppendQueue& queue) {
  const std::optional<ProducerBatch> batch = first ? idempotent_batch(*first, call_->peer().connected_at) : std::nullopt;
  const std::optional<ProducerBatch> rejected_early =
      batch ? queue.early_batches().take(outcome.topic, outcome.partition, batch->producer_id, loop_.now()) : std::nullopt;
  const MonoTime now = loop_.now();
  const bool outruns_uploads = parts_.tiering.rejects_append(partition.name(), now);
  Result<Partition::AppendPermit> permit = partition.permit_append(request().acks, batch, outruns_uploads || queue.is_backlogged(partition), rejected_early);
  // A rejected client is throttled too, so that it does not retry at once.
  if (permit || outruns_uploads) call_->throttle(parts_.tiering.charge_append(partition.name(), permit ? std::ssize(*outcome.records) : 0, now));
  if (outruns_uploads && permit.code() == ErrorCode::KAFKA_STORAGE_ERROR) {
    outcome.message = "The producers of " + partition.name().str() + " write faster than the broker uploads to remote storage, and its disk is nearly full.";
    // Clients of versions below 4 do not know KAFKA_STORAGE_ERROR, and would not retry.
    if (version_ < 4) return not_leader(partition.name());
  }
  if (!permit || !outcome.was_not_leader) return permit;
  // The batch has not been verified, so the log would reject it with a fatal error.
  remember_early(outcome);
  return Error{ErrorCode::NOT_LEADER_OR_FOLLOWER, "the leadership has begun during the request"};
}

void Produce::append(size_t index, const ClusterView& view) {
  Outcome& outcome = outcomes_[index];
  const int16_t acks = request().acks;
  if (view.partition(outcome.topic, outcome.partition) == nullptr) {
    outcome.error = unknown_partition_error(view);  // not measured: a client may invent any number of names
    outcome.twin_refused.reset();
    return remember_early(outcome);
  }
  if (!outcome.records) return fail(outcome, ErrorCode::INVALID_REQUEST);
  const Bytes records = *outcome.records;
  if (const auto refused = check_produce_version(records, version_)) {
    if (refused->message_in_response) outcome.message = refused->message;
    return fail(outcome, refused->code);
  }
  if (acks < kAcksAll || acks > 1) return fail(outcome, ErrorCode::INVALID_REQUIRED_ACKS);
  if (is_internal_topic(outcome.topic)) return fail(outcome, ErrorCode::INVALID_TOPIC_EXCEPTION);
  const PartitionPtr partition = parts_.replicas.find(outcome.topic, outcome.partition);
  if (!partition) {
    remember_early(outcome);
    return fail(outcome, missing_partition_error(parts_.replicas, view, outcome.topic, outcome.partition));
  }
  const std::optional<BatchView> first = BatchCursor(records).next();
  AppendQueue& queue = AppendQueue::in(call_->append_queue(), loop_);
  const Result<Partition::AppendPermit> permit = ask_permit(*partition, outcome, first, queue);
  if (permit.code() == kTopicIsMirror) outcome.message = permit.error().message;
  if (!permit) return fail(outcome, permit.code());
  Permitted permitted{index, partition, *permit};
  if (validate_on_loop(permitted)) return enqueue(std::move(permitted));
  postponed_.push_back(std::move(permitted));
}

Validation Produce::validate(const Permitted& permitted, size_t decompressed_max) {
  // The frame is ours to change: offsets are patched in place.
  const Bytes records = *outcomes_[permitted.index].records;
  const MutableBytes writable(const_cast<uint8_t*>(records.data()), records.size());
  ScratchPool::Loan scratch = parts_.scratches.lend();
  DecompressionLimits limits = parts_.scratches.limits();
  const size_t of_request = std::min(decompressed_max, limits.decompressed_bytes_max * kDecompressedBatchesMax);
  limits.decompressed_bytes_max = std::min(limits.decompressed_bytes_max, of_request - std::min(of_request, decompressed_));
  const uint64_t before = (*scratch).decompressed_bytes();
  Validation validation = validate_append(writable, permitted.partition->name(), append_rules(*permitted.permit.config, RecordAuthor::client),
                                          AppendOrigin::CLIENT, loop_.wall_now(), limits, *scratch);
  decompressed_ += (*scratch).decompressed_bytes() - before;
  return validation;
}

bool Produce::validate_on_loop(Permitted& permitted) {
  const Bytes records = *outcomes_[permitted.index].records;
  const bool may_leave = parts_.heavy.validation != nullptr;
  if (may_leave) {
    if (!postponed_.empty()) return false;
    const std::optional<BatchView> first = BatchCursor(records).next();
    const std::optional<CompressionCodec> wanted = permitted.permit.config->compression;
    const bool is_compressed = first && first->is_compressed();
    // How much a compressed batch holds is not known yet, so a ratio of 8 is assumed.
    const size_t plain_bytes = records.size() * (is_compressed ? 8 : 1);
    if (first && wanted && wanted != CompressionCodec::NONE && wanted != first->codec()) recompressed_ += plain_bytes;
    if (recompressed_ > kCompressedOnLoopMax || (is_compressed && decompressed_ + plain_bytes > kDecompressedOnLoopMax)) return false;
  }
  const size_t before = decompressed_;
  const bool will_recompress = recompressed_ > 0;
  permitted.validation = validate(permitted, !may_leave ? SIZE_MAX : will_recompress ? kCompressedOnLoopMax : kDecompressedOnLoopMax);
  const auto* refused = std::get_if<AppendRefused>(&*permitted.validation);
  if (!may_leave || refused == nullptr || refused->code != ErrorCode::MESSAGE_TOO_LARGE) return true;
  decompressed_ = before;
  // The limit for recompression is so low that ordinary batches exceed it.
  expands_ = !will_recompress;
  return false;
}

void Produce::enqueue(Permitted permitted) {
  const size_t index = permitted.index;
  Outcome& outcome = outcomes_[index];
  const int16_t acks = request().acks;
  const std::optional<BatchView> first = BatchCursor(*outcome.records).next();
  const Partition::AppendPermit& permit = permitted.permit;
  Validation& validation = *permitted.validation;
  if (auto* refused = std::get_if<AppendRefused>(&validation)) {
    if (refused->message_in_response) outcome.message = std::move(refused->message);
    outcome.record_errors = std::move(refused->record_errors);
    return fail_at(outcome, refused->code, permit.log_start);
  }
  BatchToAppend batch = std::get<BatchToAppend>(std::move(validation));
  if (batch.is_empty()) return;
  if (first && !first->is_v2()) parts_.traffic.on_produce_converted(static_cast<uint64_t>(std::max(0, batch.view().records_count())));

  Partition::OnCommitted committed;
  if (acks == 1) {
    // The partition ends this wait, if there is one: the request lives until then.
    committed = [self = shared_from_this(), index, &loop = loop_](ErrorCode error) {
      loop.post([self, index, error] { self->on_committed(index, error); });
    };
  } else if (acks == kAcksAll) {
    // The timer holds the request until it is answered.
    committed = [weak = weak_from_this(), index, &loop = loop_](ErrorCode error) {
      loop.post([weak, index, error] {
        if (const auto self = weak.lock()) self->on_committed(index, error);
      });
    };
  }
  Partition::AckTerms terms;
  if (acks == 1)
    terms.ack_when = Partition::AckWhen::synced;
  else if (acks == kAcksAll)
    terms.give_up = loop_.now() + Duration::millis(std::max(0, request().timeout_ms));
  outcome.permitted_at = permit.log_start;
  if (first && first->has_producer_id()) outcome.guard.sender = sender_of(*call_);
  ++appending_;
  Partition::Append append{std::move(batch), permit.leader_epoch, AppendOrigin::CLIENT, std::move(committed), terms, outcome.guard};
  AppendQueue::in(call_->append_queue(), loop_).add(std::move(permitted.partition), std::move(append), shared_from_this(), index);
}

void Produce::on_appended(size_t index, const Partition::Append& append, Duration took) {
  Outcome& outcome = outcomes_[index];
  if (outcome.is_abandoned) return;
  appending_time_ = appending_time_ + took;
  outcome.may_be_stored = append.result || append.may_be_stored;
  if (const Result<Partition::Appended>& appended = append.result; !appended) {
    // Clients of versions below 4 do not know KAFKA_STORAGE_ERROR, and would not retry.
    fail_at(outcome, append.lacks_space && version_ < 4 ? ErrorCode::NOT_LEADER_OR_FOLLOWER : appended.code(), outcome.permitted_at);
    if (append.lacks_space) outcome.message = appended.error().message;
  } else {
    outcome.base_offset = appended->result.base_offset;
    outcome.log_append_time = appended->result.log_append_time;
    outcome.log_start = appended->result.log_start;
    const BatchToAppend& batch = append.batch;
    parts_.traffic.on_produced(outcome.topic, batch.bytes().size(), static_cast<size_t>(std::max(0, batch.view().records_count())));
    outcome.is_waiting = appended->waits && !outcome.committed;
    if (outcome.is_waiting) ++waiting_;
    if (appended->waits) outcome.error = outcome.committed.value_or(ErrorCode::REQUEST_TIMED_OUT);  // unless it is committed in time
  }
  end_append();
}

// The client gets the same error as for a batch that waits for replication when the leader changes. If the blocked write still adds the batch to
// this log, that copy is truncated, or it makes the retry of an idempotent producer a duplicate.
void Produce::on_leadership_ended(size_t index) {
  outcomes_[index].is_abandoned = outcomes_[index].may_be_stored = has_abandoned_ = true;
  fail(outcomes_[index], ErrorCode::NOT_LEADER_OR_FOLLOWER);
  end_append();
}

void Produce::end_append() {
  if (--appending_ > 0) return;
  if (is_dropped_) return drop();
  call_->on_work_done(appending_time_ + offloaded_time_, offloaded_time_);
  on_all_appended();
}

void Produce::on_committed(size_t index, ErrorCode error) {
  if (!call_) return;  // answered by the time-out, or nobody waits
  // It is in a log whose directory has failed, and may be found there later; clients take that error for "not written" (librdkafka says so of the record).
  Outcome& outcome = outcomes_[index];
  outcome.committed = error == ErrorCode::KAFKA_STORAGE_ERROR ? ErrorCode::NOT_ENOUGH_REPLICAS_AFTER_APPEND : error;
  if (!outcome.is_waiting) return;
  outcome.error = *outcome.committed;
  if (--waiting_ == 0 && !running_) answer();
}

ErrorCode Produce::error_for_client(const Outcome& outcome) const {
  const ClientLibrary library = outcome.guard.sender.library;
  // Java may take this code for the effect of retention, and start again at sequence number 0.
  if (outcome.error == ErrorCode::UNKNOWN_PRODUCER_ID && library == ClientLibrary::java) return ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER;
  if (!outcome.may_be_stored) return outcome.error;
  // Clients take this code for a success without an offset.
  if (outcome.error == ErrorCode::NONE && outcome.base_offset.value < 0) return ErrorCode::DUPLICATE_SEQUENCE_NUMBER;
  const bool has_moved = outcome.error == ErrorCode::NOT_LEADER_OR_FOLLOWER || outcome.error == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
  // These two would conclude that the batch is not stored. Java does not, and needs the code to retry at the new leader without a backoff.
  return has_moved && (library == ClientLibrary::librdkafka || library == ClientLibrary::franz_go) ? ErrorCode::REQUEST_TIMED_OUT : outcome.error;
}

void Produce::answer() {
  if (timer_ != 0) loop_.cancel(timer_);
  answer_twins();
  const bool is_late = std::ranges::count(outcomes_, kLateRequest, &Outcome::error) > 0;
  if (request().acks == 0 || is_late || has_forgotten_rejection_) {
    Call* const call = call_.get();
    const CallPtr owner = finish_call();
    if (is_late) return call->close(kRequestMayBeLate);
    if (has_forgotten_rejection_) return call->close("too many batches were rejected for a missing partition or an unverified transaction");
    for (const Outcome& outcome : outcomes_) {
      if (outcome.error != ErrorCode::NONE)
        return call->close("a produce with acks=0 to " + std::string(outcome.topic) + "-" + std::to_string(outcome.partition.value) +
                           " failed: " + std::string(name(outcome.error)));
    }
    return call->answer_nothing();
  }
  CurrentLeaders<ProduceResponse::NodeEndpoint> leaders(parts_.replicas, parts_.view.get(), call_->peer().listener, version_ >= 10);
  ProduceResponse response;
  boost::container::small_vector<TopicResponse, 1> topics;
  boost::container::small_vector<PartitionResponse, 1> partitions;
  boost::container::small_vector<std::vector<PartitionResponse::BatchIndexAndErrorMessage>, 1> record_errors;
  partitions.reserve(outcomes_.size());
  record_errors.reserve(outcomes_.size());
  for (Outcome& outcome : outcomes_) {
    PartitionResponse data;
    data.index = outcome.partition;
    data.error_code = error_for_client(outcome);
    data.base_offset = outcome.base_offset;
    data.log_append_time_ms = outcome.log_append_time;
    // With a log start offset, franz-go would blame retention too.
    data.log_start_offset = data.error_code == ErrorCode::UNKNOWN_PRODUCER_ID ? Offset() : outcome.log_start;
    if (outcome.message) data.error_message = *outcome.message;
    auto& errors = record_errors.emplace_back();
    for (const RecordError& error : outcome.record_errors) errors.push_back({error.batch_index, std::string_view(error.message)});
    data.record_errors = errors;
    if (outcome.error == ErrorCode::NOT_LEADER_OR_FOLLOWER) leaders.tell(outcome.topic, outcome.partition, data.current_leader);
    partitions.push_back(data);
    if (topics.empty() || topics.back().name != outcome.topic) topics.push_back({outcome.topic, {&partitions.back(), 0}});
    topics.back().partition_responses = {topics.back().partition_responses.begin(), topics.back().partition_responses.size() + 1};
  }
  response.responses = {topics.data(), topics.size()};
  response.node_endpoints = leaders.endpoints();
  send(response);
}

// This is reply(), except that the call may have to outlive its response.
void Produce::send(ProduceResponse& response) {
  if (CallPtr call = finish_call()) return reply(std::move(call), response);
  response.throttle_time_ms = static_cast<int32_t>(finished_call_->throttled().to_millis());
  Result<Encoded> encoded = encode(response, version_);
  if (!encoded) return finished_call_->close(encoded.error().message);
  finished_call_->answer({*std::move(encoded), {}});
}

void handle(CallPtr call, Decoded<ProduceRequest> decoded, ReplicaTable& replicas, ViewHolder& view, Traffic& traffic, ScratchPool& scratches,
            TransactionVerifier& verifier, ProducerConnections& connections, const HeavyWork& heavy, const TieringStatus& tiering,
            Access& access) {
  const Parts parts{replicas, view, traffic, scratches, verifier, connections, heavy, tiering, std::move(access)};
  std::make_shared<Produce>(parts, std::move(call), std::move(decoded))->run();
}

}  // namespace
}  // namespace produce

void handle_produce(Services& services, CallPtr call) { run_handler(&produce::handle, services, std::move(call)); }

}  // namespace quokka
