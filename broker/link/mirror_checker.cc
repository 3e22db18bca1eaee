#include "broker/link/mirror_checker.h"

#include <algorithm>
#include <map>
#include <utility>

#include "protocol/base/log.h"
#include "protocol/records/record_batch.h"

namespace quokka::links {
namespace {

constexpr int64_t kProbeBytesMax = 16 << 20;
// Records that expire within this time do not make a mirror incomplete. It allows for clock skew.
constexpr Duration kClockSkewMax = Duration::seconds(600);

int32_t probe_bytes(const ComparedRange& range, int32_t misses) {
  const int64_t expected = std::min<int64_t>(range.limit - range.from, 64) * (16 << 10);
  return static_cast<int32_t>(std::min(kProbeBytesMax, expected << std::min(2 * misses, 16)));
}

bool is_long(const ComparedRange& range) { return range.limit - range.from > 1; }

bool is_uploaded(const MirroredPartition& partition, Offset offset) {
  const MirrorFacts facts = facts_of(*partition.log.replica());
  return facts.log_start <= offset && offset < facts.local_start;
}

// True if the log should begin with the source's first record that has not expired.
bool follows_start(const MirroredPartition& partition, const LogConfig& config) {
  return partition.follows_deletions && (!config.cleanup_delete || config.retention_bytes < 0);
}

MirrorCursor::LocalLog local_log_of(const MirroredPartition& partition, const MirrorFacts& facts,
                                    MonoTime now) {
  const LogConfig& config = *facts.config;
  // Without a topic id, the source's topic may be a new one.
  const bool is_purged = partition.follows_deletions && !partition.source_topic_id.is_zero() &&
                         !config.cleanup_compact && config.retention_ms < 0 &&
                         config.retention_bytes < 0;
  return {facts.local_start,
          facts.log_end,
          config.cleanup_compact,
          facts.has_open_transactions,
          partition.is_outdated(config, now),
          facts.compacted_end,
          is_purged,
          facts.log_start,
          partition.lacked_end.value >= 0 && (partition.may_copy_again || partition.is_on_trial)};
}

// Records whether the mirror lacks unexpired records at its start. `unexpired` is the result of the
// lookup, or null if none was needed. The config may have changed since that lookup.
void check_start(MirroredPartition& partition, const MirrorFacts& facts, Offset source_start,
                 const Result<Offset>* unexpired, MonoTime now) {
  const bool has_failed = unexpired != nullptr && !*unexpired;
  const bool is_known =
      unexpired != nullptr && !has_failed && follows_start(partition, *facts.config);
  const bool lacks = is_known ? **unexpired < facts.log_start
                              : partition.is_on_trial && source_start < facts.log_start;
  partition.lacked_end = lacks ? facts.log_start : Offset();
  partition.recheck_at = has_failed ? std::optional(now + Duration::seconds(10)) : std::nullopt;
  partition.checked_config = facts.config;
}

Error unknown_expiry(const Error& lookup) {
  return {lookup.code,
          "The mirror waits for ListOffsets by timestamp to show whether the source's earlier "
          "records have expired. If the source does not support that request, "
          "`quokka link resume --accept-differences` copies the partition again. " +
              lookup.message};
}

}  // namespace

void MirrorChecker::add(const MirroredPartitionPtr& partition) {
  QUOKKA_CHECK(partition->route.has_value(), "a partition is checked without a source broker");
  partition->is_busy = true;
  if (queued_.empty()) scope_.post([this] { begin_steps(); });
  queued_.push_back({partition, partition->round,
                     partition->route.value_or(MirroredPartition::Route()),
                     partition->cursor.range()});
}

void MirrorChecker::begin_steps() {
  using Step = MirrorCursor::Step;
  std::map<std::string, Items> unbounded, emptied;  // by the source broker's address
  std::map<QueueKey, Items> uncompared;
  for (Item& item : std::exchange(queued_, {})) {
    const MirroredPartition& partition = *item.partition;
    const Step step = partition.round == item.round ? partition.cursor.step() : Step::stopped;
    if (step == Step::ask_bounds)
      unbounded[item.route.address.str()].push_back(item);
    else if (step == Step::ask_expiry)
      emptied[item.route.address.str()].push_back(item);
    else if (step == Step::compare)
      uncompared[{item.route.address.str(), is_uploaded(partition, item.range.from)}].push_back(
          item);
    else if (step == Step::fill)
      fill(item);
    else if (step == Step::truncate)
      tails_.remove(partition, scope_.bind([this, item](const Status& status) {
        finish(item, status, [&] { item.partition->is_wanted = false; });
      }));
    else
      finish(item, {});
  }
  for (auto& [broker, items] : unbounded) spawn(scope_, ask_bounds(std::move(items)));
  for (auto& [broker, items] : emptied) spawn(scope_, ask_expiry(std::move(items)));
  for (auto& [key, items] : uncompared) {
    const auto [waiting, is_idle] = uncompared_.try_emplace(key);
    waiting->second.insert(waiting->second.end(), items.begin(), items.end());
    if (is_idle) spawn(scope_, compare_all(key));
  }
}

void MirrorChecker::finish(const Item& item, const Status& status,
                           const std::function<void()>& apply) {
  MirroredPartition& partition = *item.partition;
  partition.is_busy = false;
  if (partition.round == item.round && !status)
    partition.fail(status.error(), scope_.loop().now());
  else if (partition.round == item.round && apply)
    apply();
  place_(item.partition);
}

Async<ListedOffsets> MirrorChecker::list_unexpired(Items items, Duration margin) {
  ListedOffsets unexpired;
  std::map<int64_t, LeaderEpochsByPartition> by_retention;
  for (const Item& item : items) {
    const LogConfigPtr config = item.partition->log.replica()->config();
    if (!config->cleanup_delete || config->retention_ms < 0)
      unexpired.emplace(item.partition->source, Offset(0));
    else
      by_retention[config->retention_ms][item.partition->source] = item.route.leader.epoch;
  }
  for (const auto& each : by_retention) {
    const int64_t since_ms =
        std::max<int64_t>(0, scope_.loop().wall_now().ms + margin.to_millis() - each.first);
    ListedOffsets listed = co_await source_.list_offsets(items.front().route.address, each.second,
                                                         OffsetKind::log_start, since_ms);
    unexpired.merge(listed);
  }
  co_return unexpired;
}

// It uses no margin, because that would let the mirror skip records that are about to expire.
Async<NoResult> MirrorChecker::ask_expiry(Items items) {
  const ListedOffsets listed = co_await list_unexpired(items, Duration());
  for (const Item& item : items) {
    MirrorCursor& cursor = item.partition->cursor;
    const Result<Offset>& unexpired = listed.at(item.partition->source);
    finish(item, {}, [&] {
      if (unexpired)
        cursor.on_expiry(*unexpired);
      else if (!cursor.on_unknown_expiry())
        item.partition->fail(unknown_expiry(unexpired.error()), scope_.loop().now());
    });
  }
  co_return {};
}

Async<NoResult> MirrorChecker::ask_bounds(Items items) {
  LeaderEpochsByPartition asked;
  for (const Item& item : items) asked[item.partition->source] = item.route.leader.epoch;
  const HostPort broker = items.front().route.address;
  const ListedOffsets starts = co_await source_.list_offsets(broker, asked, OffsetKind::log_start);
  Items shorter;
  for (const Item& item : items) {
    const MirrorFacts facts = facts_of(*item.partition->log.replica());
    const Result<Offset>& start = starts.at(item.partition->source);
    if (start && *start < facts.log_start && follows_start(*item.partition, *facts.config))
      shorter.push_back(item);
  }
  const ListedOffsets listed = co_await list_unexpired(std::move(shorter), kClockSkewMax);
  const MonoTime asked_at = scope_.loop().now();
  ListedOffsets ends = starts;
  Result<int16_t> fetch_version = int16_t{0};
  if (std::ranges::any_of(starts, [](const auto& each) { return each.second.ok(); })) {
    ends = co_await source_.list_offsets(broker, asked, OffsetKind::high_watermark);
    fetch_version = co_await source_.prepare(broker, ApiKey::FETCH);
  }
  for (const Item& item : items) {
    MirroredPartition& partition = *item.partition;
    const Result<Offset>&start = starts.at(partition.source), &end = ends.at(partition.source);
    Status status = !end ? end.error() : !start ? start.error() : Status();
    if (status && !fetch_version) status = fetch_version.error();
    finish(item, status, [&] {
      const MirrorFacts facts = facts_of(*partition.log.replica());
      const MonoTime now = scope_.loop().now();
      const auto found = listed.find(partition.source);
      const Result<Offset>* unexpired = found == listed.end() ? nullptr : &found->second;
      if (unexpired != nullptr && !*unexpired && partition.is_on_trial)
        return partition.fail(unexpired->error(), now);
      check_start(partition, facts, *start, unexpired, now);
      const MirrorCursor::LocalLog log = local_log_of(partition, facts, now);
      partition.log_end = facts.log_end;
      if (*start > facts.log_end) partition.skipped_to = *start;
      if (facts.log_end == Offset(0))
        partition.first_offset = *start;
      else if (log.is_purged && *start > log.end)
        log_info_every(
            Duration::seconds(10),
            "The mirror {} lacks offsets {} to {}, which DeleteRecords has removed from its source",
            partition.log.replica()->name(), log.end, *start + -1);
      partition.on_source_offsets(*start, *end, asked_at);
      partition.cursor.on_bounds(
          log, {*start, *end, item.route.leader.epoch, *fetch_version >= kFetchWithEpochsVersion});
    });
  }
  co_return {};
}

Async<NoResult> MirrorChecker::compare_all(QueueKey key) {
  Items& waiting = uncompared_.at(key);
  while (!waiting.empty()) {
    // An adoption reads whole topics, so it obeys the link's throttle.
    const Duration wait = std::min(budget_.free_at() - scope_.loop().now(), Duration::seconds(1));
    if (wait > Duration() && is_long(waiting.front().range))
      co_await pause_for(scope_.loop(), wait);
    auto end = waiting.begin();
    for (int64_t room = budget_.response_bytes(kProbeBytesMax, is_long(end->range));
         end != waiting.end() && room > 0; ++end)
      room -= probe_bytes(end->range, end->partition->probe_misses);
    const Items items(waiting.begin(), end);
    waiting.erase(waiting.begin(), end);
    co_await compare(items, waiting);
  }
  uncompared_.erase(key);
  co_return {};
}

Async<NoResult> MirrorChecker::compare(Items items, Items& waiting) {
  std::vector<FetchRequest::FetchTopic::FetchPartition> entries(items.size());
  std::vector<FetchRequest::FetchTopic> topics;
  for (const Item& item : items) {
    auto& entry = entries[topics.size()];
    entry.partition = item.partition->source.partition;
    entry.current_leader_epoch = item.route.leader.epoch;
    entry.fetch_offset = item.range.from;
    entry.partition_max_bytes = probe_bytes(item.range, item.partition->probe_misses);
    topics.push_back({item.partition->source.topic, {}, {&entry, 1}});
  }
  FetchRequest request;
  request.max_wait_ms = 500 << std::min(items.front().partition->probe_misses, 4);
  request.min_bytes = 1;
  request.max_bytes = budget_.response_bytes(kProbeBytesMax, is_long(items.front().range));
  request.topics = topics;
  const HostPort broker = items.front().route.address;
  Result<int16_t> version = co_await source_.prepare(broker, ApiKey::FETCH);
  if (version) version = std::min<int16_t>(*version, kFetchWithIdsVersion - 1);
  const auto response = co_await source_.send<FetchResponse>(broker, request, version);
  if (response ? response->message.responses.empty()
               : response.code() == ErrorCode::REQUEST_TIMED_OUT)
    budget_.on_slow_source();
  else if (response)
    budget_.on_quick_response();
  if (!response) {
    for (const Item& item : items) finish(item, response.error());
    for (const Item& item : std::exchange(waiting, {})) finish(item, response.error());
    co_return {};
  }
  std::map<TopicPartition, const FetchResponse::FetchableTopicResponse::PartitionData*> fetched;
  for (const auto& topic : response->message.responses)
    for (const auto& each : topic.partitions)
      fetched[{std::string(topic.topic), each.partition_index}] = &each;
  for (const Item& item : items) {
    const TopicPartition& source = item.partition->source;
    const auto* found = fetched[source];
    // A consumer's quota yields a response without partitions. A restart of the comparison would
    // spend the quota on the same reads again, and might never get further.
    if (found == nullptr && response->message.throttle_time_ms > 0) {
      finish(item, {}, [&] {
        item.partition->on_problem({ErrorCode::THROTTLING_QUOTA_EXCEEDED, kThrottledProblem},
                                   scope_.loop().now());
      });
      continue;
    }
    ErrorCode code = found == nullptr ? ErrorCode::THROTTLING_QUOTA_EXCEEDED : found->error_code;
    if (code == ErrorCode::NONE && found->high_watermark < item.range.limit)
      code = ErrorCode::OFFSET_NOT_AVAILABLE;
    if (code != ErrorCode::NONE) {
      finish(item, source_error(code, "partition " + source.str()));
      continue;
    }
    const Bytes records = found->records.bytes.value_or(Bytes());
    co_await compare_fetched(item, &item == &items.front(), records, found->high_watermark);
  }
  co_return {};
}

// Only the first partition of a request gets a batch of any size, or from remote storage.
Async<NoResult> MirrorChecker::compare_fetched(const Item& item, bool is_first, Bytes fetched,
                                               Offset source_end) {
  MirroredPartition& partition = *item.partition;
  // A read from remote storage may have been too slow, or compaction has removed the last batches.
  const bool may_be_empty =
      is_first && partition.probe_misses >= 4 && partition.log.replica()->config()->cleanup_compact;
  if (!BatchCursor(fetched).next() && !may_be_empty) {
    partition.probe_misses = std::min(partition.probe_misses + 1, 8);
    // An error would restart a search for successors, whose first reads would reset the misses.
    const bool is_error = is_first && !partition.cursor.successor_search();
    finish(item, is_error ? source_error(ErrorCode::OFFSET_NOT_AVAILABLE,
                                         "partition " + partition.source.str())
                          : Status());
    co_return {};
  }
  partition.probe_misses = 0;
  if (is_long(item.range)) budget_.on_fetched(std::ssize(fetched), scope_.loop().now());
  const int32_t bytes_max =
      std::max(probe_bytes(item.range, 0), static_cast<int32_t>(fetched.size()));
  Result<std::vector<uint8_t>> uploaded = std::vector<uint8_t>();
  if (is_uploaded(partition, item.range.from))
    uploaded = co_await read_uploaded_batches(fetch_reader_, scope_.loop(), partition.log.replica(),
                                              item.range.from, bytes_max);
  if (!uploaded || partition.round != item.round) {
    finish(item, uploaded ? Status() : uploaded.error());
    co_return {};
  }
  const std::shared_ptr<SuccessorSearch> successors = partition.cursor.successor_search();
  const bool has_ours =
      item.range.from < partition.log_end && !partition.cursor.reads_only_source();
  auto work = [log = partition.log, range = item.range, has_ours, successors, source_end, bytes_max,
               ours = *std::move(uploaded),
               theirs =
                   std::vector(fetched.begin(), fetched.end())]() mutable -> Result<Comparison> {
    if (ours.empty() && has_ours) {
      Result<std::vector<uint8_t>> local = log.read(range.from, bytes_max);
      if (!local) return Error{ErrorCode::KAFKA_STORAGE_ERROR, local.error().message};
      if (facts_of(*log.replica()).local_start > range.from)
        return Error{ErrorCode::OFFSET_NOT_AVAILABLE,
                     "Retention has deleted the records that were being compared."};
      ours = *std::move(local);
    }
    if (!successors) return compare_records(ours, theirs, range);
    const Result<Offset> next = successors->read(ours, theirs, range.from, source_end);
    if (!next) return next.error();
    return Comparison{*next};
  };
  Awaited<Result<Comparison>> compared(scope_.loop());
  scope_.on_pool(pool_, std::move(work), compared.callback());
  const Result<Comparison> comparison = co_await compared;
  finish(item, comparison ? Status() : comparison.error(), [&] {
    partition.cursor.on_compared(*comparison);
    if (successors && partition.cursor.may_append())
      log_info(
          "The source has compacted the last records of the mirror {}, and its later records "
          "replace them",
          partition.log.replica()->name());
    if (!comparison->is_different && comparison->next < item.range.limit) partition.on_progress();
  });
  co_return {};
}

void MirrorChecker::fill(const Item& item) {
  item.partition->on_disk(
      scope_,
      [log = item.partition->log, end = item.range.from, now = scope_.loop().wall_now()] {
        return log.append(end, {}, now);
      },
      [this, item](const Status& status) {
        finish(item, status, [&] {
          item.partition->log_end = item.range.from;
          item.partition->cursor.on_appended(item.range.from, LeaderEpoch());
        });
      });
}

}  // namespace quokka::links
