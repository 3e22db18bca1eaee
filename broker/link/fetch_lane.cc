#include "broker/link/fetch_lane.h"

#include <utility>
#include <vector>

#include "coord/link/source_batches.h"
#include "protocol/messages/api_versions.h"

namespace quokka::links {
namespace {

constexpr int32_t kFetchWaitMs = 500;
constexpr Duration kOverdueAfter = Duration::seconds(8);
constexpr int32_t kNearbyBytes = 4 << 20, kLaneBytesMax = 64 << 20;
// A response below this size is followed by a short pause. One request then carries many batches,
// which saves most of the CPU that a steady trickle would cost both clusters.
constexpr int64_t kSmallResponseBytes = 256 << 10;
constexpr Duration kGatherTime = Duration::millis(5);
// Without topic ids, a topic could be deleted and created again unnoticed during a longer pause.
constexpr Duration kUnwatchedMax = Duration::seconds(3);

}  // namespace

struct FetchLane::Appended {
  Status status;
  MirrorFacts facts{};
  int64_t bytes = 0;
  LeaderEpoch source_epoch{};
  bool suspects_purge = false;
};

FetchLane::FetchLane(Ports ports, const HostPort& broker, bool has_ids)
    : ports_(ports),
      has_ids_(has_ids),
      connection_(ports.source.open_connection(broker, kFetchTimeout)),
      scope_(ports.source.loop()) {}

FetchLane::~FetchLane() {
  for (auto& [name, member] : members_) member.partition->lane = nullptr;
}

TopicId FetchLane::id_of(const MirroredPartition& partition) const {
  return uses_ids() ? partition.source_topic_id : TopicId();
}

void FetchLane::add(const MirroredPartitionPtr& partition) {
  if (members_.empty()) verified_at_ = scope_.loop().now();
  partition->lane = this;
  members_[partition->source] = {partition};
  changed_.insert(partition->source);
  plan_fetch();
}

void FetchLane::remove(MirroredPartition& partition) {
  credit(partition);
  partition.lane = nullptr;
  if (has_session_ || is_in_flight_) session_.forget(partition.source, id_of(partition));
  changed_.erase(partition.source);
  appending_.erase(&partition);
  members_.erase(partition.source);
  plan_fetch();
}

void FetchLane::credit(MirroredPartition& partition) const {
  if (members_.at(partition.source).is_confirmed)
    partition.lag.on_unchanged(partition.position(), confirmed_at_);
}

std::string FetchLane::why_overdue() const {
  const MonoTime now = scope_.loop().now();
  if (is_throttled_ && now - verified_at_ > kOverdueAfter) return kThrottledProblem;
  const bool is_overdue = is_in_flight_ && version_ >= 0 && now - sent_at_ > kOverdueAfter;
  return is_overdue ? "Its leader in the source does not respond." : "";
}

void FetchLane::plan_fetch() {
  if (is_in_flight_ || !appending_.empty() || members_.empty() || timer_.is_pending()) return;
  timer_.call_at(next_fetch_at_, [this] { fetch(); });
}

void FetchLane::fetch() {
  if (members_.empty()) return;
  const MonoTime now = scope_.loop().now();
  // The wait is short, because the operator may change the throttle.
  if (now < ports_.budget.free_at())
    return timer_.call_at(std::min(ports_.budget.free_at(), now + Duration::seconds(1)),
                          [this] { fetch(); });
  if (version_ < 0) return choose_version();
  if (!uses_ids() && now - verified_at_ > kUnwatchedMax) return release_all(nullptr);
  if (!has_session_) session_.end(session_.id());
  session_.begin_request();
  joining_.clear();
  if (has_session_) {
    for (const TopicPartition& each : changed_) add_to_request(members_.at(each));
  } else {
    const auto first = members_.upper_bound(last_served_);
    for (auto at = first; at != members_.end(); ++at) add_to_request(at->second);
    for (auto at = members_.begin(); at != first; ++at) add_to_request(at->second);
  }
  changed_.clear();
  FetchRequest request;
  request.max_wait_ms = kFetchWaitMs;
  request.min_bytes = 1;
  request.max_bytes = ports_.budget.response_bytes(wanted_bytes_);
  session_.fill(request, [this](const std::string& topic) {
    const auto next = members_.lower_bound({topic, PartitionIndex(0)});
    return next != members_.end() && next->first.topic == topic;
  });
  if (!has_session_) request.forgotten_topics_data = {};
  is_in_flight_ = true;
  sent_at_ = now;
  send<FetchResponse>(
      *connection_, request, version_,
      scope_.bind([this, bytes_max = request.max_bytes](Result<Answer<FetchResponse>> got) {
        on_response(std::move(got), bytes_max);
      }));
  session_.on_sent();
}

void FetchLane::choose_version() {
  is_in_flight_ = true;
  auto on_versions = [this, asked_at =
                                scope_.loop().now()](Result<Answer<ApiVersionsResponse>> response) {
    is_in_flight_ = false;
    const Result<int16_t> version = response ? common_version(response->message, ApiKey::FETCH)
                                             : SourceClient::unreachable(response.error());
    if (!version) return release_all(&version.error());
    verified_at_ = scope_.loop().now();
    quickest_ = verified_at_ - asked_at;
    version_ = has_ids_ ? *version : std::min<int16_t>(*version, kFetchWithIdsVersion - 1);
    plan_fetch();
  };
  send<ApiVersionsResponse>(*connection_, ApiVersionsRequest(), 0, scope_.bind(on_versions));
}

void FetchLane::add_to_request(Member& member) {
  const MirroredPartition& partition = *member.partition;
  member.sent = partition.cursor.offset();
  if (!member.is_confirmed) joining_.push_back(partition.source);
  FollowerSession::Entry entry;
  entry.partition = partition.source.partition;
  entry.current_leader_epoch = partition.route ? partition.route->leader.epoch : LeaderEpoch();
  entry.fetch_offset = member.sent;
  if (version_ >= kFetchWithEpochsVersion)
    entry.last_fetched_epoch = partition.cursor.source_epoch();
  entry.partition_max_bytes = kLaneBytesMax;
  session_.keep(partition.source, id_of(partition));
  session_.add(partition.source, id_of(partition), entry);
}

void FetchLane::on_failure(const Result<Answer<FetchResponse>>& response) {
  is_in_flight_ = false;
  const bool had_session = std::exchange(has_session_, false);
  // The source has evicted the session, and a full fetch gets a new one.
  if (response && had_session) return plan_fetch();
  version_ = -1;
  wanted_bytes_ = FetchBudget::kResponseBytesMin;
  if (response.code() == ErrorCode::REQUEST_TIMED_OUT) ports_.budget.on_slow_source();
  const Error error = response ? source_error(response->message.error_code, "a fetch")
                               : SourceClient::unreachable(response.error());
  release_all(&error);
}

void FetchLane::on_response(Result<Answer<FetchResponse>> response, int32_t bytes_max) {
  if (!response || response->message.error_code != ErrorCode::NONE) return on_failure(response);
  const MonoTime now = scope_.loop().now();
  const Duration throttle = SourceClient::throttle_of(response->message.throttle_time_ms);
  // Only a response within a session may omit the partitions that are unchanged. A throttled one
  // omits all, and says nothing about them.
  is_throttled_ = throttle > Duration() && response->message.responses.empty();
  const bool covers_all = has_session_ && !is_throttled_;
  const auto holder = std::make_shared<Answer<FetchResponse>>(*std::move(response));
  has_session_ = session_.on_response(holder->message.session_id);
  int64_t bytes = 0;
  for (const auto& topic : holder->message.responses) {
    const std::string* by_id = uses_ids() ? session_.topic_name(topic.topic_id) : nullptr;
    TopicPartition name{by_id != nullptr ? *by_id : std::string(topic.topic), {}};
    for (const PartitionResponse& fetched : topic.partitions) {
      name.partition = fetched.partition_index;
      const auto member = members_.find(name);
      if (member != members_.end() && member->second.sent.value >= 0)
        bytes += on_partition(member->second, fetched, holder);
    }
  }
  // The response omits a partition that has left and joined again, if nothing has changed.
  for (const TopicPartition& name : joining_) {
    const auto member = members_.find(name);
    if (member == members_.end() || member->second.sent.value < 0) continue;
    if (!covers_all) {
      if (!member->second.is_confirmed) changed_.insert(name);
      continue;
    }
    member->second.is_confirmed = true;
    member->second.partition->cursor.on_accepted();
    if (!member->second.partition->is_busy) member->second.partition->on_progress();
  }
  is_in_flight_ = false;
  if (covers_all) confirmed_at_ = sent_at_;
  if (is_throttled_)
    ports_.budget.on_slow_source();
  else
    verified_at_ = now;
  ports_.budget.on_fetched(bytes, now);
  adapt_size(bytes, bytes_max);
  next_fetch_at_ =
      std::max(now + throttle, bytes < kSmallResponseBytes ? sent_at_ + kGatherTime : now);
  plan_fetch();
}

int64_t FetchLane::on_partition(Member& member, const PartitionResponse& fetched,
                                const ResponsePtr& holder) {
  const MirroredPartitionPtr partition = member.partition;
  const MonoTime now = scope_.loop().now();
  const bool is_diverging = fetched.diverging_epoch.end_offset.value >= 0;
  if (is_diverging || fetched.error_code != ErrorCode::NONE) {
    const ErrorCode code = is_diverging ? ErrorCode::OFFSET_OUT_OF_RANGE : fetched.error_code;
    if (code == ErrorCode::OFFSET_OUT_OF_RANGE)
      partition->cursor.on_rejected(fetched.diverging_epoch.end_offset);
    partition->fail(source_error(code, "partition " + partition->source.str()), now);
    ports_.place(partition);
    return 0;
  }
  credit(*partition);
  partition->on_source_offsets(fetched.log_start_offset, fetched.high_watermark, sent_at_);
  member.is_confirmed = true;
  partition->cursor.on_accepted();
  const Bytes records = fetched.records.bytes.value_or(Bytes());
  if (records.empty()) {
    partition->on_progress();
    return 0;
  }
  if (!partition->is_busy && BatchCursor(records).next()) last_served_ = partition->source;
  if (!partition->is_busy) append(partition, records, holder);
  return std::ssize(records);
}

void FetchLane::append(const MirroredPartitionPtr& partition, Bytes records,
                       const ResponsePtr& holder) {
  Loop& loop = scope_.loop();
  partition->is_busy = true;
  appending_.insert(partition.get());
  const bool is_outdated = partition->is_outdated(*partition->log.replica()->config(), loop.now());
  auto work = [&loop, log = partition->log, from = partition->cursor.offset(), records, holder,
               is_outdated, log_end = partition->log_end]() -> Appended {
    // The response belongs to this lane, so its leader epochs are patched in place.
    const MutableBytes writable(const_cast<uint8_t*>(records.data()), records.size());
    Result<SourceBatches> batches = prepare_batches(writable, from, log.epoch());
    if (!batches) return {batches.error()};
    if (!batches->base || batches->end <= log_end) return {};
    if (batches->base < log_end) {
      Result<std::vector<uint8_t>> rest = without_records_below(batches->bytes(), log_end);
      if (!rest) return {rest.error()};
      batches->converted = *std::move(rest);
    }
    if (is_outdated && batches->has_gaps) return {.status = {}, .suspects_purge = true};
    Status status = log.append(from, batches->bytes(), loop.wall_now());
    return {std::move(status), facts_of(*log.replica()), std::ssize(batches->bytes()),
            batches->source_epoch};
  };
  partition->on_disk(scope_, std::move(work),
                     [this, partition, round = partition->round](const Appended& outcome) {
                       on_appended(partition, round, outcome);
                     });
}

void FetchLane::on_appended(const MirroredPartitionPtr& partition, uint64_t round,
                            const Appended& outcome) {
  partition->is_busy = false;
  appending_.erase(partition.get());
  if (!outcome.status) {
    partition->fail({ErrorCode::KAFKA_STORAGE_ERROR, outcome.status.error().message},
                    scope_.loop().now());
  } else if (outcome.suspects_purge) {
    if (round == partition->round) partition->cursor.on_purge_suspected();
  } else if (outcome.bytes > 0) {
    ports_.bytes_in.mark(static_cast<uint64_t>(outcome.bytes));
    partition->cursor.on_appended(outcome.facts.log_end, outcome.source_epoch);
    partition->on_appended(outcome.facts, outcome.bytes);
    if (round == partition->round) partition->on_progress();
    if (partition->lane == this) changed_.insert(partition->source);
  }
  ports_.place(partition);
  plan_fetch();
}

// Small responses stay in the CPU's cache, but each one costs a round trip. So they grow only while
// the round trip is much of a full response's time, and not so far that a slow network times out.
void FetchLane::adapt_size(int64_t bytes, int32_t bytes_max) {
  const Duration took = scope_.loop().now() - sent_at_;
  quickest_ = std::min(quickest_, took);
  if (bytes < bytes_max / 2) return;
  if (took < Duration::seconds(3)) ports_.budget.on_quick_response();
  const bool is_distant = quickest_ > Duration::millis(10) && took.us < 3 * quickest_.us;
  if (took > Duration::seconds(3))
    wanted_bytes_ = std::max(FetchBudget::kResponseBytesMin, wanted_bytes_ / 2);
  else if (took < Duration::seconds(1) && (wanted_bytes_ < kNearbyBytes || is_distant))
    wanted_bytes_ = std::min<int64_t>(kLaneBytesMax, wanted_bytes_ * 2);
}

void FetchLane::release_all(const Error* error) {
  std::vector<MirroredPartitionPtr> released;
  for (const auto& [name, member] : members_) released.push_back(member.partition);
  for (const MirroredPartitionPtr& partition : released) {
    if (error != nullptr)
      partition->fail(*error, scope_.loop().now());
    else
      partition->restart();
    ports_.place(partition);
  }
}

}  // namespace quokka::links
