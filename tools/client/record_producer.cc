#include "tools/client/record_producer.h"

#include <algorithm>
#include <cmath>
#include <set>
#include <utility>

#include "protocol/base/backoff.h"
#include "protocol/base/crc32c.h"
#include "tools/client/partitioner.h"
#include "tools/client/produce_call.h"

namespace quokka {
namespace {

constexpr size_t kRecordOverheadBytes = 64;  // Counted against the buffer, besides the value.
constexpr Duration kLingerCheckInterval = Duration::millis(10);
// The client waits this much longer than the broker, so that the broker reports a timeout first.
constexpr Duration kResponseGrace = Duration::seconds(1);

// The leader has lost the producer's state, or expects another sequence.
bool needs_new_producer_id(ErrorCode code) {
  return code == ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER ||
         code == ErrorCode::UNKNOWN_PRODUCER_ID || code == ErrorCode::INVALID_PRODUCER_EPOCH ||
         code == ErrorCode::PRODUCER_FENCED || code == ErrorCode::INVALID_PRODUCER_ID_MAPPING;
}

}  // namespace

Duration retry_delay(const ProducerSettings& settings, int64_t failures, double jitter) {
  const Duration longest = settings.retry_backoff_max;
  if (settings.retry_backoff >= longest) return longest;
  const Backoff backoff{.first = settings.retry_backoff, .cap = longest, .failures = failures - 1};
  const double delay_us = static_cast<double>(backoff.current().us) * jitter;
  return std::min(Duration::micros(std::llround(delay_us)), longest);
}

RecordProducer::RecordProducer(BlockingClient& client, std::string topic,
                               const ProducerSettings& settings, OnDone on_done,
                               std::function<void(const std::string&)> warn)
    : client_(client),
      topic_(std::move(topic)),
      settings_(settings),
      on_done_(std::move(on_done)),
      warnings_(settings.warn_interval, std::move(warn)),
      metadata_(client, warnings_, settings.retry_backoff) {}

Status RecordProducer::open(Duration timeout) {
  if (Status found = refresh_leaders(timeout); !found) return found;
  if (settings_.partition && static_cast<size_t>(settings_.partition->value) >= partitions_.size())
    return Error{ErrorCode::UNKNOWN_TOPIC_OR_PARTITION,
                 TopicPartition{topic_, *settings_.partition}.str() + " does not exist"};
  return settings_.idempotent ? renew_identity() : Status();
}

Status RecordProducer::add(int64_t timestamp_ms, std::optional<Bytes> key,
                           std::optional<Bytes> value, std::span<const HeaderView> headers) {
  const size_t size = BatchBuilder::record_size_max(key, value, headers);
  if (kBatchHeaderBytes + size > settings_.request_bytes_max)
    return Error{ErrorCode::MESSAGE_TOO_LARGE,
                 "The message is " + std::to_string(kBatchHeaderBytes + size) +
                     " bytes when serialized which is larger than " +
                     std::to_string(settings_.request_bytes_max) +
                     ", which is the value of the max.request.size configuration."};
  PartitionIndex partition = choose_partition(key);
  auto batch = open_.find(partition);
  while (batch != open_.end() &&
         batch->second.builder.plain_size() + size > settings_.batch_bytes) {
    close_batch(partition);
    partition = choose_partition(key);
    batch = open_.find(partition);
  }
  if (batch == open_.end()) {
    BatchFields fields;
    fields.compression = settings_.compression;
    batch = open_.emplace(partition, OpenBatch{BatchBuilder(fields), {}}).first;
  }
  const size_t value_bytes = value ? value->size() : 0;
  batch->second.builder.add(timestamp_ms, key, value, headers);
  batch->second.records.push_back({records_added_++, client_.now(), value_bytes});
  buffered_bytes_ += kRecordOverheadBytes + value_bytes;
  if (batch->second.builder.plain_size() >= settings_.batch_bytes) close_batch(partition);
  while (closed_batches_ > 0 && buffered_bytes_ > settings_.buffer_bytes)
    send_and_wait(settings_.request_timeout);
  return {};
}

void RecordProducer::work(Duration duration) {
  const MonoTime end = client_.now() + duration;
  do {
    close_lingering_batches();
    send_and_wait(std::min(end - client_.now(), kLingerCheckInterval));
  } while (client_.now() < end);
}

void RecordProducer::flush() {
  while (!open_.empty()) close_batch(open_.begin()->first);
  while (closed_batches_ > 0) send_and_wait(settings_.request_timeout);
}

PartitionIndex RecordProducer::choose_partition(std::optional<Bytes> key) {
  if (settings_.partition) return *settings_.partition;
  const auto count = static_cast<int32_t>(partitions_.size());
  if (key) return partition_of_key(*key, count);
  if (open_.contains(sticky_)) return sticky_;
  for (int32_t step = 1; step <= count; ++step) {
    const PartitionIndex next((sticky_.value + step) % count);
    if (state_of(next).leader.value >= 0) return sticky_ = next;
  }
  return sticky_ = PartitionIndex((sticky_.value + 1) % count);
}

void RecordProducer::close_batch(PartitionIndex partition) {
  auto batch = open_.extract(partition);
  waiting_.push_back({partition, batch.mapped().builder.build(), std::move(batch.mapped().records),
                      client_.now() + settings_.delivery_timeout});
  ++closed_batches_;
}

// A batch that could not be sent at once stays open and goes on filling.
void RecordProducer::close_lingering_batches() {
  if (!waiting_.empty()) return;
  const MonoTime now = client_.now();
  for (auto next = open_.begin(); next != open_.end();) {
    const auto& [partition, batch] = *next++;
    const BrokerId leader = state_of(partition).leader;
    if (now >= batch.records.front().added + settings_.linger &&
        (leader.value < 0 || has_room(leader)))
      close_batch(partition);
  }
}

Status RecordProducer::refresh_leaders(Duration timeout) {
  const Result<std::vector<BrokerId>> leaders = metadata_.leaders(topic_, timeout);
  if (!leaders) return leaders.error();
  refresh_at_.reset();
  partitions_.resize(std::max(partitions_.size(), leaders->size()));
  std::erase_if(requests_in_flight_, [](const auto& entry) { return entry.second == 0; });
  for (size_t i = 0; i < partitions_.size(); ++i) {
    partitions_[i].leader = i < leaders->size() ? (*leaders)[i] : BrokerId();
    // The backoff protects the leader that failed, so a new leader is tried at once.
    if (partitions_[i].retry && partitions_[i].retry->leader != partitions_[i].leader)
      partitions_[i].retry.reset();
    if (partitions_[i].leader.value >= 0)
      requests_in_flight_.try_emplace(partitions_[i].leader, 0);
    else
      refresh_at_ = client_.now() + settings_.retry_backoff;
  }
  return {};
}

Status RecordProducer::renew_identity() {
  const auto identity = metadata_.new_identity(settings_.max_block);
  if (!identity) return identity.error();
  identity_ = *identity;
  needs_identity_ = false;
  for (PartitionState& partition : partitions_) partition.next_sequence = 0;
  return {};
}

void RecordProducer::recover() {
  if (waiting_.empty()) return;
  const bool is_refresh_due = refresh_at_ && client_.now() >= *refresh_at_;
  Status status = is_refresh_due ? refresh_leaders(settings_.max_block) : Status();
  if (status && needs_identity_) status = renew_identity();
  if (status && !is_refresh_due) return;
  for (ClosedBatch& batch : std::exchange(waiting_, {})) {
    const std::optional<Retry>& retry = state_of(batch.partition).retry;
    if (!status)
      finish(batch, status.error());
    else if (retry && client_.now() >= batch.deadline)
      finish(batch, retry->cause);
    else if (state_of(batch.partition).leader.value >= 0)
      waiting_.push_back(std::move(batch));
    else
      on_result(std::move(batch),
                Error{ErrorCode::LEADER_NOT_AVAILABLE, "the partition has no leader"}, false);
  }
}

void RecordProducer::send_and_wait(Duration timeout) {
  const int64_t before = results_seen_;
  recover();
  const MonoTime now = client_.now();
  for (Batches batches = take_request(now); !batches.empty(); batches = take_request(now))
    send(std::move(batches));
  retry_times_.erase(retry_times_.begin(), retry_times_.upper_bound(now));
  if (!retry_times_.empty()) timeout = std::min(timeout, *retry_times_.begin() - client_.now());
  if (refresh_at_ && !waiting_.empty()) timeout = std::min(timeout, *refresh_at_ - client_.now());
  client_.wait([this, before] { return results_seen_ != before; }, timeout);
}

bool RecordProducer::has_room(BrokerId leader) const {
  const auto found = requests_in_flight_.find(leader);
  return found != requests_in_flight_.end() && found->second < settings_.requests_in_flight;
}

RecordProducer::Batches RecordProducer::take_request(MonoTime now) {
  Batches taken;
  const auto is_full = [this](const auto& entry) { return !has_room(entry.first); };
  if (needs_identity_ || std::ranges::all_of(requests_in_flight_, is_full)) return taken;
  std::set<PartitionIndex> included;
  for (auto next = waiting_.begin();
       next != waiting_.end() && taken.size() < settings_.batches_per_request_max;) {
    const auto batch = next++;
    const PartitionState& partition = state_of(batch->partition);
    const bool fits = taken.empty() ? has_room(partition.leader)
                                    : partition.leader == state_of(taken.front().partition).leader;
    const bool is_due = partition.retry
                            ? now >= partition.retry->at && partition.batches_in_flight == 0
                            : !identity_ || partition.batches_in_flight == 0;
    if (fits && is_due && included.insert(batch->partition).second)
      taken.splice(taken.end(), waiting_, batch);
  }
  return taken;
}

void RecordProducer::send(Batches batches) {
  const BrokerId leader = state_of(batches.front().partition).leader;
  const Result<BlockingConnection*> broker = client_.broker(leader);
  // That call also delivers responses. If an earlier batch has failed, these must not overtake it.
  const auto is_held_back = [&](const ClosedBatch& batch) {
    return state_of(batch.partition).leader != leader;
  };
  if (std::ranges::any_of(batches, is_held_back)) {
    for (ClosedBatch& batch : batches) put_back(std::move(batch));
    return;
  }
  const int16_t version_min = settings_.compression.codec == CompressionCodec::ZSTD ? 7 : 3;
  const Result<int16_t> version =
      broker ? (*broker)->version_of(ApiKey::PRODUCE, version_min, ProduceRequest::kVersionMax)
             : broker.error();
  if (!version) {
    for (ClosedBatch& batch : batches) on_result(std::move(batch), version.error(), false);
    return;
  }
  ProduceRequestBuilder builder(topic_, settings_.acks, settings_.request_timeout);
  for (ClosedBatch& batch : batches) {
    if (identity_ && !batch.has_sequence) assign_sequence(batch);
    batch.sent_to = leader;
    builder.add(batch.partition, batch.bytes);
  }
  const Duration timeout = settings_.request_timeout + kResponseGrace;
  if (settings_.acks == 0) {
    const Status written = (*broker)->tell(builder.build(), *version, timeout);
    for (ClosedBatch& batch : batches)
      on_result(std::move(batch), written ? Result<Offset>(Offset(-1)) : written.error(), true);
    return;
  }
  ++requests_in_flight_[leader];
  for (const ClosedBatch& batch : batches) ++state_of(batch.partition).batches_in_flight;
  (*broker)->start<ProduceResponse>(
      builder.build(), *version, timeout,
      [this, leader,
       sent = std::move(batches)](const Result<Answer<ProduceResponse>>& response) mutable {
        --requests_in_flight_[leader];
        for (ClosedBatch& batch : sent) {
          --state_of(batch.partition).batches_in_flight;
          Result<Offset> result =
              response ? produce_result(response->message, batch.partition) : response.error();
          on_result(std::move(batch), std::move(result), true);
        }
      });
}

// The CRC covers the producer's fields, so it is computed again.
void RecordProducer::assign_sequence(ClosedBatch& batch) {
  int32_t& sequence = state_of(batch.partition).next_sequence;
  uint8_t* const header = batch.bytes.data();
  store_be<int64_t>(header + 43, identity_->id.value);
  store_be<int16_t>(header + 51, identity_->epoch.value);
  store_be<int32_t>(header + 53, sequence);
  store_be<uint32_t>(header + 17, crc32c(Bytes(batch.bytes).subspan(21)));
  sequence = sequence_add(sequence, static_cast<int32_t>(batch.records.size()));
  batch.has_sequence = true;
}

void RecordProducer::on_result(ClosedBatch batch, Result<Offset> result, bool was_sent) {
  PartitionState& partition = state_of(batch.partition);
  // A success that was in flight behind a failure does not end the backoff.
  if (result && partition.retry && client_.now() >= partition.retry->at) partition.retry.reset();
  if (result) return finish(batch, std::move(result));
  const ErrorCode code = result.code();
  // An earlier attempt wrote the batch, and its response was lost.
  if (code == ErrorCode::DUPLICATE_SEQUENCE_NUMBER) return finish(batch, Offset(-1));
  const bool is_fenced = identity_ && needs_new_producer_id(code);
  if (!is_fenced && !is_retriable(code)) return finish(batch, std::move(result));

  // Forgetting the leader holds the partition's batches back until the metadata is refreshed.
  const MonoTime now = client_.now();
  partition.leader = BrokerId();
  if (!refresh_at_) refresh_at_ = now + settings_.retry_backoff;
  if (now >= batch.deadline || (was_sent && batch.attempts++ >= settings_.retries))
    return finish(batch, std::move(result));
  if (was_sent) back_off(partition, batch.sent_to, batch.attempts, result.error());
  warnings_.add(now, "sending again: " + TopicPartition{topic_, batch.partition}.str() + ": " +
                         result.error().message);
  if (is_fenced) {
    needs_identity_ = true;
    batch.has_sequence = false;
  }
  put_back(std::move(batch));
  ++results_seen_;
}

void RecordProducer::back_off(PartitionState& partition, BrokerId leader, int64_t failures,
                              const Error& cause) {
  const double jitter = std::uniform_real_distribution(0.8, 1.2)(jitter_);
  const MonoTime at = client_.now() + retry_delay(settings_, failures, jitter);
  partition.retry = Retry{at, leader, cause};
  retry_times_.insert(at);
}

void RecordProducer::put_back(ClosedBatch batch) {
  auto place = waiting_.end();
  while (place != waiting_.begin() &&
         std::prev(place)->records.front().number > batch.records.front().number)
    --place;
  waiting_.insert(place, std::move(batch));
}

void RecordProducer::finish(const ClosedBatch& batch, Result<Offset> result) {
  // The sequences of a batch that was never written would leave a gap.
  if (!result && batch.has_sequence) needs_identity_ = true;
  for (const ProducedRecord& record : batch.records)
    buffered_bytes_ -= kRecordOverheadBytes + record.value_bytes;
  --closed_batches_;
  ++results_seen_;
  on_done_({batch.partition, std::move(result), batch.records});
}

}  // namespace quokka
