#include "coord/controller/runner/record_comparer.h"

#include <string>
#include <utility>
#include <vector>

#include "coord/controller/runner/control_requests.h"
#include "coord/controller/runner/log_prober.h"
#include "protocol/base/crc32c.h"
#include "protocol/base/log.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/list_offsets.h"
#include "protocol/records/visit_records.h"
#include "protocol/wire/reader.h"

namespace quokka {
namespace {

constexpr size_t kSampledRecordsMax = 256;

ControlRequest sample_fetch(const TopicPartition& tp, Offset offset) {
  FetchRequest::FetchTopic::FetchPartition partition;
  partition.partition = tp.partition;
  partition.fetch_offset = offset;
  partition.partition_max_bytes = 1;  // The first batch is returned in spite of this limit.
  FetchRequest::FetchTopic topic{tp.topic, {}, {&partition, 1}};
  FetchRequest request;
  request.replica_id = kDebuggingReplica;
  request.topics = {&topic, 1};
  request.is_inspection = true;
  return control_request(request, kProbeFetchVersion);
}

ControlRequest sample_search(const TopicPartition& tp, int64_t timestamp_ms) {
  using Topic = ListOffsetsRequest::ListOffsetsTopic;
  Topic::ListOffsetsPartition partition{tp.partition, LeaderEpoch(), timestamp_ms};
  Topic topic{tp.topic, {&partition, 1}};
  ListOffsetsRequest request;
  request.replica_id = kDebuggingReplica;
  request.topics = {&topic, 1};
  return control_request(request, kProbeListOffsetsVersion);
}

Result<RecordComparison::Sample> sample_of_batch(const BatchView& batch, Offset first) {
  RecordComparison::Sample sample{{}, batch.next_offset(), batch.leader_epoch()};
  const auto add = [&](const auto& record) {
    if (record.offset < first) return true;
    if (sample.records.size() == kSampledRecordsMax) {
      sample.end = record.offset;
      return false;
    }
    auto digest = static_cast<uint32_t>(batch.producer_id().value);
    for (const auto& part : {record.key, record.value})
      digest = digest * 31 + crc32c(part.value_or(Bytes()));
    sample.records[record.offset] = {record.timestamp_ms, digest};
    return true;
  };
  DecompressionScratch scratch;
  std::vector<uint8_t> plain;
  if (visit_records(batch, {}, scratch, plain, add)) return sample;
  return Error{ErrorCode::CORRUPT_MESSAGE, "the batch is damaged"};
}

Error rejected_sample(ErrorCode error) {
  return {error, "the broker responds with " + std::string(name(error))};
}

Result<RecordComparison::Sample> fetched_sample(Bytes body, Offset first) {
  Arena arena = Arena::for_frame(body.size());
  const auto response = decode<FetchResponse>(body, kProbeFetchVersion, arena);
  if (!response) return response.error();
  for (const auto& topic : response->responses)
    for (const auto& each : topic.partitions) {
      // Earlier releases do not report their log start offset, so this is no failure.
      if (each.error_code == ErrorCode::OFFSET_OUT_OF_RANGE)
        return RecordComparison::Sample{{}, Offset(INT64_MAX)};
      if (each.error_code != ErrorCode::NONE) return rejected_sample(each.error_code);
      if (const auto batch = BatchCursor(each.records.bytes.value_or(Bytes())).next())
        return sample_of_batch(*batch, first);
    }
  return Error{ErrorCode::OFFSET_NOT_AVAILABLE, response->throttle_time_ms > 0
                                                    ? "a consumer quota throttles the controller"
                                                    : "the response has no records"};
}

Result<RecordComparison::Sample> searched_sample(Bytes body) {
  Arena arena = Arena::for_frame(body.size());
  const auto response = decode<ListOffsetsResponse>(body, kProbeListOffsetsVersion, arena);
  if (!response) return response.error();
  RecordComparison::Sample sample{{}, Offset(INT64_MAX)};
  for (const auto& topic : response->topics)
    for (const auto& each : topic.partitions) {
      if (each.error_code != ErrorCode::NONE) return rejected_sample(each.error_code);
      if (each.offset.value >= 0) sample.records[each.offset] = {each.timestamp};
    }
  return sample;
}

}  // namespace

RecordComparer::RecordComparer(Loop& loop, Peers& peers, Callbacks callbacks)
    : loop_(loop), peers_(peers), callbacks_(std::move(callbacks)), scope_(loop) {}

void RecordComparer::update() {
  std::erase_if(running_, [this](const auto& each) {
    const RecordQuery* query = callbacks_.current_query(each.first);
    return query == nullptr || query->serial != each.second.comparison.query().serial;
  });
  while (!requested_.empty() && running_.size() < kRunningMax) {
    const TopicPartition tp = requested_.extract(requested_.begin()).value();
    const RecordQuery* query = callbacks_.current_query(tp);
    if (query != nullptr && running_.try_emplace(tp, loop_, *query).second) advance(tp);
  }
  if (results_.size() >= (running_.empty() ? 1 : kResultsMax))
    scope_.post([this, results = std::exchange(results_, {})]() mutable {
      callbacks_.on_results(std::move(results));
    });
  if (failed_.empty() || !running_.empty() || retry_.is_pending()) return;
  retry_.call_after(kRetryPause, [this] {
    requested_.merge(std::exchange(failed_, {}));
    update();
  });
}

void RecordComparer::advance(const TopicPartition& tp) {
  Running& running = running_.at(tp);
  RecordComparison& comparison = running.comparison;
  std::optional<RecordComparison::Read> next = comparison.advance();
  for (; next && loop_.now() < silent_until_[next->broker]; next = comparison.advance())
    comparison.on_sample(*next, {});
  if (!next) {
    const bool has_failed = comparison.may_improve();
    if (has_failed) {
      failed_.insert(tp);
      failing_since_.try_emplace(tp, loop_.now());
    }
    if (!has_failed || loop_.now() >= failing_since_.at(tp) + kFailureWithheldFor)
      results_[tp] = {comparison.query().serial, comparison.mismatches()};
    running_.erase(tp);
    return;
  }
  const RecordComparison::Read read = *next;
  running.read.restart();
  running.read.call_after(kReadTimeout, [this, tp, read] {
    silent_until_[read.broker] = loop_.now() + kReadTimeout;
    on_read(tp, read, Error{ErrorCode::REQUEST_TIMED_OUT, "the broker does not respond"});
  });
  const bool is_fetch = read.offset.value >= 0;
  peers_.send(
      read.broker, is_fetch ? sample_fetch(tp, read.offset) : sample_search(tp, read.timestamp_ms),
      running.read.bind([this, tp, is_fetch, read](Bytes body) {
        on_read(tp, read, is_fetch ? fetched_sample(body, read.offset) : searched_sample(body));
      }));
}

void RecordComparer::on_read(const TopicPartition& tp, const RecordComparison::Read& read,
                             Result<RecordComparison::Sample> sample) {
  if (!sample)
    log_warn_every(Duration::seconds(30),
                   "The controller cannot read the records of partition {} on broker {} to "
                   "compare them after the restore of ZooKeeper: {}",
                   tp, read.broker, sample.error().message);
  running_.at(tp).comparison.on_sample(read,
                                       sample ? *std::move(sample) : RecordComparison::Sample());
  advance(tp);
  update();
}

}  // namespace quokka
