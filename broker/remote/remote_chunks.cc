#include "broker/remote/remote_chunks.h"

#include <algorithm>

#include <fmt/core.h>

#include "coord/remote/layout.h"
#include "coord/remote/stored_documents.h"
#include "protocol/records/record_batch.h"

namespace quokka {

size_t SegmentMap::chunk_from(Offset offset) const {
  const auto is_below = [offset](const ChunkPlace& chunk) { return chunk.end <= offset.value; };
  return static_cast<size_t>(std::ranges::partition_point(chunks, is_below) - chunks.begin());
}

int64_t SegmentMap::memory_bytes() const {
  return static_cast<int64_t>(chunks.size() * sizeof(ChunkPlace) +
                              aborted.capacity() * sizeof(AbortedEntry));
}

int64_t Chunk::memory_bytes() const {
  return static_cast<int64_t>(bytes().size() + batches.capacity() * sizeof(Batch));
}

Result<std::shared_ptr<const SegmentMap>> download_segment_map(ObjectStore& store,
                                                               const std::string& folder,
                                                               const RemoteSegment& segment) {
  auto map = std::make_shared<SegmentMap>();
  int64_t position = 0;
  if (segment.bytes > kChunkBytes) {
    const auto content = read_remote_index(store, folder, segment, remote_layout::kIndex);
    if (!content) return content.error();
    const Result<OffsetIndex> index = OffsetIndex::decode(bytes_of(*content), segment.bytes);
    if (!index) return index.error();
    for (const OffsetIndex::Entry& entry : index->entries()) {
      if (entry.position - position < kChunkBytes) continue;
      map->chunks.emplace_back(position, entry.position, segment.name.base + entry.relative_offset);
      position = entry.position;
    }
  }
  if (position < segment.bytes) map->chunks.emplace_back(position, segment.bytes, segment.name.end);

  const auto content = read_remote_index(store, folder, segment, remote_layout::kTxnIndex);
  if (!content) return content.error();
  auto aborted = decode_txn_index(bytes_of(*content));
  if (!aborted) return aborted.error();
  map->aborted = *std::move(aborted);
  return std::shared_ptr<const SegmentMap>(std::move(map));
}

std::string chunk_key(const std::string& folder, const RemoteName& name, const ChunkPlace& place) {
  return remote_layout::object_key(folder, name, "@") + std::to_string(place.position);
}

Result<std::shared_ptr<const Chunk>> download_chunk(ObjectStore& store, DiskCache& disk,
                                                    const std::string& folder,
                                                    const RemoteName& name,
                                                    const ChunkPlace& place) {
  const std::string key = remote_layout::object_key(folder, name, remote_layout::kLog);
  const std::string cache_key = chunk_key(folder, name, place);
  const auto size = static_cast<size_t>(place.bytes);
  auto chunk = std::make_shared<Chunk>();
  chunk->content = std::make_unique_for_overwrite<uint8_t[]>(size);
  const MutableBytes content(chunk->content.get(), size);
  const bool is_cached = disk.read(cache_key, content);
  if (!is_cached) {
    const Result<bool> found = store.read(key, place.position, content);
    if (!found) return found.error();
    if (!*found) return missing_object(store, key);
  }

  BatchCursor cursor(content);
  Offset next = name.base;
  for (int64_t position = 0; position < place.bytes;) {
    const auto batch = cursor.next();
    if (!batch || !batch->crc_is_valid() || batch->base_offset() < next ||
        batch->last_offset() < next || batch->last_offset().value >= place.end) {
      return Error{ErrorCode::CORRUPT_MESSAGE,
                   fmt::format("the batch at position {} of {} is damaged",
                               place.position + position, object_url(store, key))};
    }
    next = batch->next_offset();
    position = static_cast<int64_t>(cursor.position());
    chunk->batches.push_back({batch->last_offset(), position});
  }
  if (!is_cached) disk.write(cache_key, content);
  return std::shared_ptr<const Chunk>(std::move(chunk));
}

}  // namespace quokka
