#include "broker/link/mirror_checker.h"

#include <algorithm>
#include <map>
#include <utility>

namespace quokka::links {
namespace {

constexpr int64_t kProbeBytesMax = 16 << 20;

// The source's batch usually has the size of the local one. It is only returned whole.
int64_t probe_bytes(const std::optional<BatchPrint>& local, int32_t misses) {
  const int64_t expected = std::max<int64_t>(1024, local ? local->bytes : 0);
  return std::min(kProbeBytesMax, expected << std::min(2 * misses, 16));
}

Result<std::optional<BatchPrint>> first_batch_in(Bytes records) {
  const std::optional<BatchView> first = BatchCursor(records).next();
  if (!first) return std::optional<BatchPrint>();
  std::vector<uint8_t> copy(first->bytes().begin(), first->bytes().end());
  const Result<SourceBatches> batches = prepare_batches(copy, Offset(0), LeaderEpoch());
  if (!batches) return batches.error();
  return batches->first;
}

}  // namespace

void MirrorChecker::add(const MirroredPartitionPtr& partition) {
  QUOKKA_CHECK(partition->route.has_value(), "a partition is checked without a source broker");
  partition->is_busy = true;
  if (queued_.empty()) scope_.post([this] { begin_steps(); });
  queued_.push_back({partition, partition->round,
                     partition->route.value_or(MirroredPartition::Route()),
                     partition->cursor.offset()});
}

void MirrorChecker::begin_steps() {
  using Step = MirrorCursor::Step;
  std::map<std::string, Items> unbounded, uncompared;  // by the source broker's address
  for (Item& item : std::exchange(queued_, {})) {
    const MirroredPartition& partition = *item.partition;
    const Step step = partition.round == item.round ? partition.cursor.step() : Step::stopped;
    if (step == Step::ask_bounds)
      unbounded[item.route.address.str()].push_back(item);
    else if (step == Step::compare)
      uncompared[item.route.address.str()].push_back(item);
    else if (step == Step::fill)
      fill(item);
    else if (step == Step::truncate)
      tails_.remove(partition, scope_.bind([this, item](const Status& status) {
        finish(item, status, [&] { item.partition->is_wanted = false; });
      }));
    else
      finish(item, {});
  }
  for (auto& [broker, items] : unbounded) ask_bounds(std::move(items));
  for (auto& [broker, items] : uncompared) read_local(std::move(items));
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

void MirrorChecker::ask_bounds(Items items) {
  LeaderEpochsByPartition asked;
  for (const Item& item : items) asked[item.partition->source] = item.route.leader.epoch;
  const HostPort broker = items.front().route.address;
  // Responses arrive in order, so the start is known by the time of the end, and not above it.
  const auto starts = std::make_shared<ListedOffsets>();
  source_.list_offsets(broker, asked, OffsetKind::log_start,
                       [starts](ListedOffsets listed) { *starts = std::move(listed); });
  auto on_ends = [this, starts, items = std::move(items)](const ListedOffsets& ends) {
    const MonoTime now = scope_.loop().now();
    for (const Item& item : items) {
      MirroredPartition& partition = *item.partition;
      const Result<Offset>& end = ends.at(partition.source);
      const auto found = starts->find(partition.source);
      const Result<Offset>& start = found == starts->end() ? end : found->second;
      const Status status = !end ? end.error() : !start ? start.error() : Status();
      finish(item, status, [&] {
        const MirrorFacts facts = facts_of(*partition.log.replica());
        const bool is_outdated = partition.is_outdated(*facts.config, now);
        partition.log_end = facts.log_end;
        if (facts.log_end == Offset(0)) partition.first_offset = *start;
        partition.on_source_offsets(*start, *end, now);
        partition.cursor.on_bounds({facts.local_start, facts.log_end, facts.config->cleanup_compact,
                                    facts.has_open_transactions, is_outdated},
                                   *start, *end);
      });
    }
  };
  source_.list_offsets(broker, asked, OffsetKind::high_watermark, scope_.bind(std::move(on_ends)));
}

void MirrorChecker::read_local(Items items) {
  using Prints = std::vector<Result<std::optional<BatchPrint>>>;
  std::vector<std::pair<MirrorLog, Offset>> reads;
  for (const Item& item : items) reads.emplace_back(item.partition->log, item.offset);
  auto read = [reads = std::move(reads)] {
    Prints prints;
    for (const auto& [log, offset] : reads) prints.push_back(log.print_at(offset));
    return prints;
  };
  scope_.on_pool(pool_, std::move(read), [this, items = std::move(items)](Prints prints) mutable {
    Items readable;
    for (size_t i = 0; i < items.size(); ++i) {
      if (!prints[i]) {
        finish(items[i], Error{ErrorCode::KAFKA_STORAGE_ERROR, prints[i].error().message});
        continue;
      }
      items[i].local = *prints[i];
      readable.push_back(std::move(items[i]));
    }
    compare(std::move(readable));
  });
}

void MirrorChecker::compare(Items items) {
  if (items.empty()) return;
  Items probed;
  std::vector<FetchRequest::FetchTopic::FetchPartition> entries;
  for (int64_t bytes = 0; !items.empty() && bytes < kProbeBytesMax; items.pop_back()) {
    const Item& item = probed.emplace_back(std::move(items.back()));
    auto& entry = entries.emplace_back();
    entry.partition = item.partition->source.partition;
    entry.current_leader_epoch = item.route.leader.epoch;
    entry.fetch_offset = item.offset;
    entry.partition_max_bytes =
        static_cast<int32_t>(probe_bytes(item.local, item.partition->probe_misses));
    bytes += entry.partition_max_bytes;
  }
  std::vector<FetchRequest::FetchTopic> topics;
  for (size_t i = 0; i < probed.size(); ++i)
    topics.push_back({probed[i].partition->source.topic, {}, {&entries[i], 1}});
  FetchRequest request;
  request.max_bytes = 2 * kProbeBytesMax;
  request.topics = topics;
  const HostPort broker = probed.front().route.address;
  source_.send<FetchResponse>(
      broker, request, kFetchVersion,
      scope_.bind([this, probed, items](const Result<Answer<FetchResponse>>& response) mutable {
        if (response) {
          on_probed(probed, response->message);
          return compare(std::move(items));
        }
        for (const Item& item : probed) finish(item, response.error());
        for (const Item& item : items) finish(item, response.error());
      }));
}

void MirrorChecker::on_probed(const Items& probed, const FetchResponse& response) {
  std::map<TopicPartition, const FetchResponse::FetchableTopicResponse::PartitionData*> fetched;
  for (const auto& topic : response.responses)
    for (const auto& each : topic.partitions)
      fetched[{std::string(topic.topic), each.partition_index}] = &each;
  for (const Item& item : probed) {
    MirroredPartition& partition = *item.partition;
    const auto found = fetched.find(partition.source);
    // A consumer's quota yields a response without partitions.
    ErrorCode code = ErrorCode::THROTTLING_QUOTA_EXCEEDED;
    if (found != fetched.end()) code = found->second->error_code;
    if (code == ErrorCode::NONE && found->second->high_watermark <= item.offset)
      code = ErrorCode::OFFSET_NOT_AVAILABLE;
    const Result<std::optional<BatchPrint>> theirs =
        code == ErrorCode::NONE ? first_batch_in(found->second->records.bytes.value_or(Bytes()))
                                : source_error(code, "partition " + partition.source.str());
    finish(item, theirs ? Status() : theirs.error(), [&] {
      // Only the first partition of a request gets a batch of any size, or from remote storage.
      const bool is_final = theirs->has_value() || &item == &probed.front();
      partition.probe_misses = is_final ? 0 : partition.probe_misses + 1;
      if (is_final) partition.cursor.on_compared(item.local, *theirs);
    });
  }
}

void MirrorChecker::fill(const Item& item) {
  item.partition->on_disk(
      scope_,
      [log = item.partition->log, end = item.offset, now = scope_.loop().wall_now()] {
        return log.append(end, {}, now);
      },
      [this, item](const Status& status) {
        finish(item, status, [&] {
          item.partition->log_end = item.offset;
          item.partition->cursor.on_appended(item.offset, LeaderEpoch());
        });
      });
}

}  // namespace quokka::links
