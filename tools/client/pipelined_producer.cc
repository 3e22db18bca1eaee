#include "tools/client/pipelined_producer.h"

#include <utility>

#include "tools/client/partitioner.h"

namespace quokka {
namespace {

constexpr Duration kRefreshInterval = Duration::millis(100);
constexpr size_t kRecordBytes = 64;  // of memory for each record, besides its value

}  // namespace

Status PipelinedProducer::open() {
  const auto metadata = client_.persist([&]() -> Result<Answer<MetadataResponse>> {
    auto answer = client_.metadata(std::vector{topic_}, true);
    if (!answer) return answer;
    const auto& topic = answer->message.topics.front();
    if (topic.error_code != ErrorCode::NONE)
      return Error{topic.error_code,
                   "topic " + topic_ + ": " + std::string(name(topic.error_code))};
    return answer;
  });
  if (!metadata) return metadata.error();
  const auto& partitions = metadata->message.topics.front().partitions;
  leaders_.assign(partitions.size(), BrokerId());
  for (const auto& partition : partitions)
    leaders_[static_cast<size_t>(partition.partition_index.value)] = partition.leader_id;
  refreshed_ = client_.now();
  is_stale_ = false;
  return {};
}

void PipelinedProducer::add(Bytes value, std::optional<Bytes> key,
                            std::optional<WallTime> created) {
  const bool is_full =
      open_ && open_->builder.plain_size() + BatchBuilder::record_size_max(key, value, {}) >
                   settings_.batch_bytes;
  const std::optional<PartitionIndex> chosen =
      key ? std::optional(partition_of_key(*key, static_cast<int32_t>(leaders_.size())))
          : std::nullopt;
  if (is_full || (open_ && chosen && *chosen != open_->partition)) close_batch();
  if (!open_) {
    BatchFields fields;
    fields.compression = settings_.compression;
    const PartitionIndex partition =
        chosen ? *chosen
               : PartitionIndex(static_cast<int32_t>(next_partition_++ % leaders_.size()));
    open_.emplace(OpenBatch{partition, BatchBuilder(fields), {}});
  }
  open_->builder.add(created.value_or(client_.wall_now()).ms, key, value);
  open_->records.push_back({added_++, client_.now(), value.size()});
  buffered_bytes_ += kRecordBytes + value.size();
  while (buffered_bytes_ > settings_.buffer_bytes) {
    start_requests();
    client_.wait([this] { return buffered_bytes_ <= settings_.buffer_bytes; }, kRefreshInterval);
  }
}

void PipelinedProducer::work(Duration duration) {
  const MonoTime end = client_.now() + duration;
  do {
    start_requests();
    const MonoTime now = client_.now();
    const Duration left = now < end ? end - now : Duration{};
    // An answer makes room for the next request.
    client_.wait([this, before = unanswered_] { return unanswered_ < before; },
                 std::min(left, Duration::millis(10)));
  } while (client_.now() < end);
}

void PipelinedProducer::flush() {
  close_batch();
  while (buffered_bytes_ > 0 || unanswered_ > 0) work(Duration::millis(1));
}

void PipelinedProducer::close_batch() {
  if (!open_) return;
  waiting_.push_back(std::make_shared<Batch>(
      Batch{open_->partition, open_->builder.build(), std::move(open_->records)}));
  open_.reset();
}

void PipelinedProducer::start_requests() {
  if (is_stale_ && client_.now() >= refreshed_ + kRefreshInterval) {
    refreshed_ = client_.now();
    const Status found = open();
    is_stale_ = !found.ok();
  }
  // With nothing under way there is no reason to wait for a full batch.
  const bool has_lingered =
      open_ && client_.now() >= open_->records.front().added + settings_.linger;
  if (waiting_.empty() && has_lingered &&
      in_flight_[leaders_[static_cast<size_t>(open_->partition.value)]] <
          settings_.requests_in_flight)
    close_batch();
  // Each batch is tried once. One whose broker cannot be reached waits again, until the leaders
  // have been looked up.
  for (std::shared_ptr<Batch>& batch : std::exchange(waiting_, {})) {
    const BrokerId leader = leaders_[static_cast<size_t>(batch->partition.value)];
    if (leader.value < 0) is_stale_ = true;
    if (leader.value < 0 || in_flight_[leader] >= settings_.requests_in_flight)
      waiting_.push_back(std::move(batch));
    else
      start(leader, std::move(batch));
  }
}

void PipelinedProducer::start(BrokerId leader, std::shared_ptr<Batch> batch) {
  using Topic = ProduceRequest::TopicProduceData;
  Topic::PartitionProduceData partition{batch->partition, {Bytes(batch->bytes)}};
  Topic topic{topic_, {&partition, 1}};
  ProduceRequest request;
  request.acks = settings_.acks;
  request.timeout_ms = static_cast<int32_t>(client_.settings().request_timeout.to_millis());
  request.topic_data = {&topic, 1};
  const Result<BlockingConnection*> broker = client_.broker(leader);
  const Result<int16_t> version =
      broker ? (*broker)->version_of(ApiKey::PRODUCE, 3, ProduceRequest::kVersionMax)
             : broker.error();
  if (!version) return fail(batch, version.error(), false);
  if (settings_.acks == 0) {
    const Status told = (*broker)->tell(request, *version, client_.settings().request_timeout);
    return told ? finish(batch, told, Offset()) : fail(batch, told, true);
  }
  ++in_flight_[leader];
  ++unanswered_;
  (*broker)->start<ProduceResponse>(
      request, *version, client_.settings().request_timeout,
      [this, leader, batch](const Result<Answer<ProduceResponse>>& answer) {
        --in_flight_[leader];
        --unanswered_;
        if (!answer) return fail(batch, answer.error(), true);
        const auto& written = answer->message.responses.front().partition_responses.front();
        const ErrorCode code = written.error_code;
        if (code != ErrorCode::NONE) return fail(batch, Error{code, std::string(name(code))}, true);
        finish(batch, {}, written.base_offset);
      });
}

void PipelinedProducer::fail(const std::shared_ptr<Batch>& batch, const Status& status,
                             bool may_be_written) {
  is_stale_ = is_stale_ || is_retriable(status.code());
  const bool is_in_time = client_.now() < batch->records.front().added + settings_.delivery_timeout;
  if (is_retriable(status.code()) && is_in_time && (settings_.retries || !may_be_written))
    waiting_.push_front(batch);
  else
    finish(batch, status, Offset());
}

void PipelinedProducer::finish(const std::shared_ptr<Batch>& batch, const Status& status,
                               Offset first) {
  const MonoTime now = client_.now();
  int64_t next = first.value;
  for (const Record& record : batch->records) {
    buffered_bytes_ -= kRecordBytes + record.bytes;
    on_done_(status,
             {record.number, batch->partition, Offset(next), now - record.added, record.bytes});
    if (next >= 0) ++next;
  }
}

}  // namespace quokka
