#include "coord/controller/runner/record_comparer.h"

#include <algorithm>
#include <string>
#include <utility>

#include "coord/controller/runner/control_requests.h"
#include "coord/controller/runner/log_prober.h"
#include "protocol/base/log.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/list_offsets.h"
#include "protocol/wire/reader.h"

namespace quokka {
namespace {

// Kafka serves this replica id on followers too, and up to the log end offset.
constexpr BrokerId kFutureLocalReplica{-3};
constexpr int32_t kComparedFetchBytes = 1 << 20;

ControlRequest records_request(const TopicPartition& tp, const RecordQuery& query,
                               const RecordComparison::Read& read) {
  const ReplicaLog& log = query.logs.at(read.broker);
  FetchRequest::FetchTopic::FetchPartition partition;
  partition.partition = tp.partition;
  partition.fetch_offset = read.offset;
  partition.partition_max_bytes = kComparedFetchBytes;
  FetchRequest::FetchTopic topic{tp.topic, {}, {&partition, 1}};
  FetchRequest request;
  request.replica_id =
      log.is_probed && read.offset >= log.high_watermark ? kFutureLocalReplica : kDebuggingReplica;
  request.topics = {&topic, 1};
  request.is_inspection = true;
  return control_request(request, kProbeFetchVersion);
}

ControlRequest log_start_request(const TopicPartition& tp) {
  using Topic = ListOffsetsRequest::ListOffsetsTopic;
  Topic::ListOffsetsPartition partition{tp.partition, LeaderEpoch(), kProbeEarliestOffset};
  Topic topic{tp.topic, {&partition, 1}};
  ListOffsetsRequest request;
  request.replica_id = kDebuggingReplica;
  request.topics = {&topic, 1};
  return control_request(request, kProbeListOffsetsVersion);
}

void log_damaged_batch(const TopicPartition& tp, BrokerId broker, Bytes batches) {
  for (BatchCursor cursor(batches); const auto batch = cursor.next();)
    if (!batch->crc_is_valid())
      return log_error(
          "The batch at offset {} of partition {} on broker {} has a wrong CRC. Do not let an "
          "unclean election keep this log if another one is complete",
          batch->base_offset(), tp, broker);
}

Error rejected_read(ErrorCode error) {
  return {error, "the broker responds with " + std::string(name(error))};
}

}  // namespace

RecordComparer::RecordComparer(Loop& loop, Peers& peers, Callbacks callbacks)
    : loop_(loop), peers_(peers), callbacks_(std::move(callbacks)), scope_(loop) {}

size_t RecordComparer::long_running() const {
  return static_cast<size_t>(
      std::ranges::count_if(running_, [](const auto& each) { return each.second.is_long; }));
}

void RecordComparer::update() {
  std::erase_if(running_, [this](const auto& each) { return drop_if_withdrawn(each.first); });
  while (!requested_.empty() && running_.size() < kRunningMax) begin_first_of(requested_);
  while (!postponed_.empty() && running_.size() < kRunningMax && long_running() < kLongRunningMax)
    begin_first_of(postponed_);
  const bool has_short = running_.size() > long_running();
  if (results_.size() >= (has_short ? kResultsMax : 1))
    scope_.post([this, results = std::exchange(results_, {})]() mutable {
      callbacks_.on_results(std::move(results));
    });
  if (failed_.empty() || has_short || retry_.is_pending()) return;
  retry_.call_after(kRetryPause, [this] {
    requested_.merge(std::exchange(failed_, {}));
    update();
  });
}

bool RecordComparer::drop_if_withdrawn(const TopicPartition& tp) {
  const RecordQuery* query = callbacks_.current_query(tp);
  if (query != nullptr && query->serial == comparisons_.at(tp).serial()) return false;
  comparisons_.erase(tp);
  return true;
}

void RecordComparer::begin_first_of(std::set<TopicPartition>& waiting) {
  const TopicPartition tp = waiting.extract(waiting.begin()).value();
  postponed_.erase(tp);
  failed_.erase(tp);
  if (running_.contains(tp)) return;
  if (comparisons_.contains(tp)) drop_if_withdrawn(tp);
  const RecordQuery* query = callbacks_.current_query(tp);
  if (query == nullptr) return;
  comparisons_.try_emplace(tp, *query);
  running_.try_emplace(tp, loop_);
  advance(tp);
}

void RecordComparer::advance(const TopicPartition& tp) {
  if (drop_if_withdrawn(tp)) {
    running_.erase(tp);
    return;
  }
  const RecordQuery& query = *callbacks_.current_query(tp);
  RecordComparison& comparison = comparisons_.at(tp);
  std::optional<Read> next = comparison.advance(scratch_);
  const bool is_short = !running_.at(tp).is_long;
  for (; next && is_short && loop_.now() < silent_until_[next->broker];
       next = comparison.advance(scratch_))
    comparison.on_failure(*next);
  if (!next) return finish(tp, query.needs_proof && !comparison.is_complete());
  if (comparison.bytes_read() > kShortBytesMax) {
    if (!query.needs_proof) return finish(tp, false);
    if (!running_.at(tp).is_long && long_running() == kLongRunningMax) {
      comparison.pause();
      postponed_.insert(tp);
      running_.erase(tp);
      return;
    }
    running_.at(tp).is_long = true;
    log_info_every(Duration::seconds(30),
                   "The controller is comparing the records of {} partitions after the restore of "
                   "ZooKeeper. Partition {} is at offset {} of {}",
                   comparisons_.size() + requested_.size(), tp, next->offset,
                   query.logs.at(next->broker).end);
  }
  send(tp, *next, records_request(tp, query, *next));
}

void RecordComparer::finish(const TopicPartition& tp, bool has_failed) {
  RecordComparison& comparison = comparisons_.at(tp);
  if (has_failed) failing_since_.try_emplace(tp, loop_.now());
  if (!has_failed || loop_.now() >= failing_since_.at(tp) + kFailureWithheldFor)
    results_[tp] = {comparison.serial(), comparison.mismatches()};
  if (has_failed) {
    comparison.pause();
    failed_.insert(tp);
  } else {
    comparisons_.erase(tp);
  }
  running_.erase(tp);
}

void RecordComparer::send(const TopicPartition& tp, const Read& read, ControlRequest request) {
  Scope& scope = running_.at(tp).read;
  scope.restart();
  scope.call_after(kReadTimeout, [this, tp, read] {
    silent_until_[read.broker] = loop_.now() + kReadTimeout;
    on_read(tp, read, Error{ErrorCode::REQUEST_TIMED_OUT, "the broker does not respond"});
  });
  const bool is_fetch = request.api_key == static_cast<int16_t>(ApiKey::FETCH);
  auto on_response = [this, tp, is_fetch, read](Bytes body) {
    const Status status = is_fetch ? on_fetched(tp, read, body) : on_log_start(tp, read, body);
    // Earlier releases do not report their log start offset, and Kafka's retention moves it.
    if (is_fetch && status.code() == ErrorCode::OFFSET_OUT_OF_RANGE)
      return send(tp, read, log_start_request(tp));
    on_read(tp, read, status);
  };
  peers_.send(read.broker, std::move(request), scope.bind(std::move(on_response)));
}

Status RecordComparer::on_fetched(const TopicPartition& tp, const Read& read, Bytes body) {
  Arena arena = Arena::for_frame(body.size());
  const auto response = decode<FetchResponse>(body, kProbeFetchVersion, arena);
  if (!response) return response.error();
  int& repeats = running_.at(tp).repeats;
  for (const auto& topic : response->responses)
    for (const auto& each : topic.partitions) {
      if (each.error_code != ErrorCode::NONE) return rejected_read(each.error_code);
      const Bytes batches = each.records.bytes.value_or(Bytes());
      // Earlier releases never return the records above their high watermark.
      if (batches.empty() && read.offset < each.high_watermark) continue;
      repeats = 0;
      log_damaged_batch(tp, read.broker, batches);
      comparisons_.at(tp).on_batches(read, batches, each.log_start_offset);
      return {};
    }
  if (response->throttle_time_ms == 0)
    return Error{ErrorCode::OFFSET_NOT_AVAILABLE, "the response has no records"};
  // The broker reads the repeated request only after the delay.
  if (++repeats <= kRepeatsMax) return {};
  return Error{ErrorCode::THROTTLING_QUOTA_EXCEEDED, "a consumer quota throttles the controller"};
}

Status RecordComparer::on_log_start(const TopicPartition& tp, const Read& read, Bytes body) {
  Arena arena = Arena::for_frame(body.size());
  const auto response = decode<ListOffsetsResponse>(body, kProbeListOffsetsVersion, arena);
  if (!response) return response.error();
  for (const auto& topic : response->topics)
    for (const auto& each : topic.partitions) {
      if (each.error_code != ErrorCode::NONE) return rejected_read(each.error_code);
      if (each.offset <= read.offset) continue;
      comparisons_.at(tp).on_log_start(read, each.offset);
      return {};
    }
  return rejected_read(ErrorCode::OFFSET_OUT_OF_RANGE);
}

void RecordComparer::on_read(const TopicPartition& tp, const Read& read, const Status& status) {
  if (!status) {
    log_warn_every(Duration::seconds(30),
                   "The controller cannot read the records of partition {} on broker {} to "
                   "compare them after the restore of ZooKeeper: {}",
                   tp, read.broker, status.error().message);
    // A paused comparison may have to go back far, so a long one waits in its place.
    if (Running& running = running_.at(tp); running.is_long && ++running.repeats <= kRepeatsMax) {
      running.read.restart();
      running.read.call_after(kReadTimeout, [this, tp, read] { on_read(tp, read, {}); });
      return;
    }
    comparisons_.at(tp).on_failure(read);
  }
  advance(tp);
  update();
}

}  // namespace quokka
