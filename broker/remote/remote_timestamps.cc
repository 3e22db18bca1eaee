#include "broker/remote/remote_timestamps.h"

#include <algorithm>

#include "coord/remote/layout.h"

namespace quokka {
namespace {

using FoundRecord = Result<std::optional<TimestampedOffset>>;

// Returns nullptr unless the known manifest has all records below the local log start offset.
ManifestPtr covering_manifest(const TieredPartition& partition, const TimestampMatch& local) {
  ManifestPtr manifest = partition.manifest();
  const bool covers = manifest && partition.readable_end(*manifest) >= local.offsets.local_start;
  return covers ? manifest : nullptr;
}

// The timestamp to look for in the remote records, or nullopt if the local match stands.
std::optional<int64_t> remote_target(const Manifest& manifest, std::optional<int64_t> timestamp,
                                     const TimestampMatch& local) {
  int64_t largest = -1;
  const auto add = [&](const auto& entries) {
    for (const auto& entry : entries)
      if (entry.name.base < local.offsets.local_start)
        largest = std::max(largest, entry.max_timestamp);
  };
  add(manifest.pages);
  add(manifest.segments);
  if (largest < timestamp.value_or(local.record ? local.record->timestamp : 0)) return std::nullopt;
  return timestamp.value_or(largest);
}

// Finds the first record in [from, end) whose timestamp is at least `timestamp`.
struct RemoteSearch {
  ObjectStore& store;
  DiskCache& disk;
  const std::string& folder;
  int64_t timestamp;
  Offset from, end;

  FoundRecord in_segment(const RemoteSegment& segment) const {
    const auto map = download_segment_map(store, folder, segment);
    if (!map) return map.error();
    Offset first = from;
    if ((*map)->chunks.size() > 1) {
      const auto content = read_remote_index(store, folder, segment, remote_layout::kTimeIndex);
      if (!content) return content.error();
      const Result<TimeIndex> index = TimeIndex::decode(bytes_of(*content));
      if (!index) return index.error();
      if (const auto below = index->lookup(timestamp - 1))
        first = std::max(first, segment.name.base + below->relative_offset);
    }
    for (size_t i = (*map)->chunk_from(first); i < (*map)->chunks.size(); ++i) {
      const auto chunk = download_chunk(store, disk, folder, segment.name, (*map)->chunks[i]);
      if (!chunk) return chunk.error();
      BatchCursor cursor((*chunk)->bytes());
      while (const auto batch = cursor.next()) {
        if (batch->last_offset() >= std::min(end, segment.end)) return {std::nullopt};
        if (batch->max_timestamp_ms() < timestamp) continue;
        if (FoundRecord found = find_record(*batch, timestamp, from); !found || *found)
          return found;
      }
    }
    return {std::nullopt};
  }

  FoundRecord in_manifest(Manifest manifest) const {
    std::erase_if(manifest.pages,
                  [this](const RemotePage& page) { return page.max_timestamp < timestamp; });
    FoundRecord found{std::nullopt};
    const Status status = visit_segments(
        manifest, from,
        [this](const RemoteName& page) { return read_manifest_page(store, folder, page); },
        [&](const RemoteSegment& segment) {
          if (segment.name.base >= end) return false;
          if (!segment.is_gap() && segment.max_timestamp >= timestamp) found = in_segment(segment);
          return found && !*found;
        });
    return status ? found : status.error();
  }
};

// The searches of one request. The pool reads only `is_complete`.
struct PendingSearches {
  TimestampMatches matches;
  Function<void(TimestampMatches)> done;
  size_t open = 0;
  Loop::TimerId timer = 0;
  std::atomic<bool> is_complete{false};

  void complete() {
    is_complete = true;
    std::exchange(done, nullptr)(std::move(matches));
  }
  void on_found(Loop& loop, size_t index, const std::optional<TimestampMatch>& match) {
    if (is_complete) return;
    if (match) matches[index] = *match;
    if (--open > 0) return;
    loop.cancel(timer);
    complete();
  }
};

}  // namespace

std::optional<TimestampMatch> RemoteTimestamps::find(TieredPartition& partition,
                                                     std::optional<int64_t> timestamp,
                                                     TimestampMatch local) {
  if (!covering_manifest(partition, local)) {
    if (const auto read = partition.refresh_manifest(); !read)
      partition.on_read_failed(read.error());
  }
  const ManifestPtr manifest = covering_manifest(partition, local);
  if (!manifest) return std::nullopt;
  const std::optional<int64_t> target = remote_target(*manifest, timestamp, local);
  if (!target) return local;
  // As in Kafka, the largest timestamp may belong to a deleted record.
  const Offset from = timestamp ? local.offsets.log_start : Offset(0);
  const FoundRecord found =
      RemoteSearch{store_, disk_, partition.folder(), *target, from, local.offsets.local_start}
          .in_manifest(*manifest);
  if (!found) {
    partition.on_read_failed(found.error());
    if (found.code() == kMissingObject) (void)partition.refresh_manifest();
    return std::nullopt;
  }
  if (*found) local.record = *found;
  return local;
}

void RemoteTimestamps::search(Loop& loop, const std::vector<TimestampQuery>& queries,
                              TimestampMatches matches, Function<void(TimestampMatches)> done) {
  const auto request = std::make_shared<PendingSearches>();
  for (size_t i = 0; i < queries.size(); ++i) {
    if (!matches[i] || !*matches[i]) continue;
    const TimestampMatch local = **matches[i];
    if (local.offsets.local_start <= local.offsets.log_start) continue;
    const std::optional<int64_t> timestamp = queries[i].timestamp;
    const TieredPartitionPtr partition = tiered_(*queries[i].partition);
    const ManifestPtr manifest = partition ? covering_manifest(*partition, local) : nullptr;
    if (manifest && !remote_target(*manifest, timestamp, local)) continue;
    matches[i].reset();
    if (!partition || pending_ >= kPendingMax) continue;
    ++pending_;
    ++request->open;
    pool_.run([this, &loop, request, i, partition, timestamp, local] {
      const auto match = request->is_complete ? std::nullopt : find(*partition, timestamp, local);
      --pending_;
      loop.post([&loop, request, i, match] { request->on_found(loop, i, match); });
    });
  }
  if (request->open == 0) return done(std::move(matches));
  request->matches = std::move(matches);
  request->done = std::move(done);
  const Duration timeout = queries.front().remote_timeout;
  request->timer = loop.call_after(timeout.us > 0 ? timeout : TimestampSearcher::kTimeout,
                                   [request] { request->complete(); });
}

}  // namespace quokka
