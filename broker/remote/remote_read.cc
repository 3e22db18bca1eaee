#include "broker/remote/remote_read.h"

#include <algorithm>

#include "coord/remote/layout.h"

namespace quokka {
namespace {

// A reader gets the full read-ahead only when it reaches a chunk that was read ahead, so that a
// look at a single record stays cheap.
constexpr int kFirstReadAheadChunks = 1, kReadAheadChunks = 8;
constexpr int64_t kSharedPartsMax = 6;
constexpr int64_t kMetadataBytesEstimate = 16 << 10;

using Loaded = DownloadCache::Loaded;

std::vector<AbortedTransaction> aborted_between(const SegmentMap& map, Offset from, Offset end) {
  std::vector<AbortedTransaction> found;
  for (auto entry = std::ranges::lower_bound(map.aborted, from, {}, &AbortedEntry::last_offset);
       entry != map.aborted.end(); ++entry) {
    if (entry->first_offset < end) found.push_back({entry->producer_id, entry->first_offset});
    if (entry->last_stable_offset >= end) break;
  }
  return found;
}

// Walks through the chunks from the fetch offset on. The first one that has records or is not in
// memory decides the result, and the following ones are read ahead.
class ChunkWalk {
 public:
  ChunkWalk(RemoteReadContext& context, const TieredPartitionPtr& partition, const SourceRead& read)
      : context_(context), partition_(partition), read_(read), offset_(read.request.offset) {}

  std::optional<Result<SourceRecords>> run() {
    const Offset local_start = read_.snapshot.local_log_start;
    const ManifestPtr manifest = partition_->manifest();
    if (manifest && offset_ >= manifest->start) {
      end_ = std::min(partition_->readable_end(*manifest), local_start);
      (void)visit_segments(
          *manifest, offset_, [this](const RemoteName& name) { return page(name); },
          [this](const RemoteSegment& segment) { return visit(segment); });
    }
    if (!result_ && end_ < local_start) {
      look_up(context_.metadata, partition_->folder(), 0, [partition = partition_] {
        const Result<ManifestPtr> read = partition->refresh_manifest();
        return read ? Result<Loaded>(Loaded()) : read.error();
      });
    }
    return std::move(result_);
  }

 private:
  // Sets the result if there is none yet and the value is not in memory.
  DownloadCache::Lookup look_up(DownloadCache& cache, std::string key, int64_t bytes,
                                std::function<Result<Loaded>()> load) {
    auto reported = [meters = context_.meters, partition = partition_, load = std::move(load),
                     manifest = partition_->manifest()]() -> Result<Loaded> {
      Result<Loaded> loaded = load();
      meters.count(loaded.ok(), 0);
      if (loaded.code() == kMissingObject) {
        // Retention may have deleted the object. The next read then finds that in the manifest.
        const Result<ManifestPtr> now = partition->refresh_manifest();
        if (now && manifest && (*now)->sequence > manifest->sequence) return Loaded();
      }
      if (!loaded) partition->on_read_failed(loaded.error());
      return loaded;
    };
    DownloadCache::Lookup found =
        cache.get({std::move(key), bytes, result_.has_value(), std::move(reported)});
    if (found.value || result_) return found;
    const ErrorCode code = found.error ? found.error->code : ErrorCode::NONE;
    if (code == ErrorCode::CORRUPT_MESSAGE || code == kMissingObject) {
      result_ = Error{ErrorCode::KAFKA_STORAGE_ERROR, found.error->message};
    } else {
      result_ = SourceRecords();
      (*result_)->awaited = found.awaited;
    }
    return found;
  }

  Result<std::shared_ptr<const RemoteSegments>> page(const RemoteName& name) {
    const std::string& folder = partition_->folder();
    const auto load = [&store = context_.store, folder, name]() -> Result<Loaded> {
      const auto page = read_manifest_page(store, folder, name);
      if (!page) return page.error();
      return Loaded{*page, static_cast<int64_t>((*page)->capacity() * sizeof(RemoteSegment))};
    };
    const std::string key = remote_layout::object_key(folder, name, remote_layout::kPage);
    const auto value = look_up(context_.metadata, key, kMetadataBytesEstimate, load).value;
    if (!value) return Error();  // ends the walk
    return std::static_pointer_cast<const RemoteSegments>(value);
  }

  std::shared_ptr<const SegmentMap> map_of(const RemoteSegment& segment) {
    const std::string& folder = partition_->folder();
    const auto load = [&store = context_.store, folder, segment]() -> Result<Loaded> {
      const auto map = download_segment_map(store, folder, segment);
      if (!map) return map.error();
      return Loaded{*map, (*map)->memory_bytes()};
    };
    const std::string key = remote_layout::object_key(folder, segment.name, remote_layout::kIndex);
    const int64_t bytes =
        kMetadataBytesEstimate + segment.aborted_transactions * int64_t{sizeof(AbortedEntry)};
    return std::static_pointer_cast<const SegmentMap>(
        look_up(context_.metadata, key, bytes, load).value);
  }

  // These two return false to end the walk.
  bool visit(const RemoteSegment& segment) {
    const Offset end = std::min(segment.end, end_);
    if (std::max(segment.name.base, offset_) >= end) return false;
    if (segment.is_gap()) {
      // A consumer skips the gap for good, so a repair that has filled it must be known.
      if (result_ || partition_->is_manifest_fresh()) return true;
      end_ = segment.name.base;
      return false;
    }
    const std::shared_ptr<const SegmentMap> map = map_of(segment);
    if (!map) return read_ahead_-- > 0;
    for (size_t i = map->chunk_from(offset_); i < map->chunks.size(); ++i) {
      if (!visit_chunk(segment.name, map, map->chunks[i], end)) return false;
      if (map->chunks[i].end >= end.value) break;
    }
    return true;
  }

  bool visit_chunk(const RemoteName& name, const std::shared_ptr<const SegmentMap>& map,
                   const ChunkPlace& place, Offset end) {
    const std::string& folder = partition_->folder();
    const auto load = [&context = context_, folder, name, map, &place]() -> Result<Loaded> {
      const auto chunk = download_chunk(context.store, context.disk, folder, name, place);
      if (!chunk) return chunk.error();
      return Loaded{*chunk, (*chunk)->memory_bytes()};
    };
    const bool is_read_ahead = result_.has_value();
    const std::string key = chunk_key(folder, name, place);
    const DownloadCache::Lookup found = look_up(context_.chunks, key, place.bytes, load);
    if (!found.value && !found.awaited) return false;
    if (!is_read_ahead && found.was_read_ahead) read_ahead_ = kReadAheadChunks;
    if (!is_read_ahead && found.value) {
      const auto& chunk = *static_cast<const Chunk*>(found.value.get());
      place.end = chunk.batches.back().last_offset.next().value;
      if (take_records(chunk, *map, end)) context_.chunks.release(key);
    }
    return !result_ || read_ahead_-- > 0;
  }

  // Sets the result if the chunk has records in [offset_, end). Returns true if none of them
  // remain.
  bool take_records(const Chunk& chunk, const SegmentMap& map, Offset end) {
    const auto batch_at = [&chunk](Offset offset) {
      return std::ranges::lower_bound(chunk.batches, offset, {}, &Chunk::Batch::last_offset);
    };
    const auto first = batch_at(offset_), limit = batch_at(end);
    if (first >= limit) return true;
    result_ = SourceRecords();
    const auto visible = std::min(limit, batch_at(read_.snapshot.end));
    if (first >= visible) return false;
    const int64_t from = first == chunk.batches.begin() ? 0 : std::prev(first)->end_position;
    const auto last = std::prev(std::ranges::upper_bound(std::next(first), visible,
                                                         from + read_.request.bytes_max, {},
                                                         &Chunk::Batch::end_position));
    const Bytes batches = chunk.bytes().subspan(static_cast<size_t>(from),
                                                static_cast<size_t>(last->end_position - from));
    SourceRecords& records = **result_;
    const bool fits =
        read_.request.min_one_message || std::ssize(batches) <= read_.request.bytes_max;
    records.buffer_bytes = fits ? std::ssize(batches) : read_.request.bytes_max;
    // A response that shares a chunk keeps all of it in memory, so small parts are copied.
    if (records.buffer_bytes * kSharedPartsMax >= std::ssize(chunk.bytes()) &&
        !read_.lists_batches) {
      records.buffer = {chunk.content, batches.data()};
    } else {
      records.copy_from(batches.first(static_cast<size_t>(records.buffer_bytes)));
    }
    records.base_offset = BatchView(batches).base_offset();
    records.first_batch_bytes = first->end_position - from;
    records.has_more = true;
    if (read_.request.isolation == Isolation::read_committed)
      records.aborted = aborted_between(map, offset_, last->last_offset.next());
    return fits && std::next(last) == limit;
  }

  RemoteReadContext& context_;
  const TieredPartitionPtr& partition_;
  const SourceRead& read_;
  const Offset offset_;
  Offset end_;  // of the offsets that the manifest can serve
  int read_ahead_ = kFirstReadAheadChunks;
  std::optional<Result<SourceRecords>> result_;
};

}  // namespace

std::optional<Result<SourceRecords>> read_remote(RemoteReadContext& context,
                                                 const TieredPartitionPtr& partition,
                                                 const SourceRead& read) {
  return ChunkWalk(context, partition, read).run();
}

}  // namespace quokka
