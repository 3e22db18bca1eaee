// Downloads a remote segment in chunks of whole batches. The functions block.
#pragma once

#include <atomic>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "broker/remote/disk_cache.h"
#include "coord/remote/manifest.h"
#include "protocol/objects/object_store.h"
#include "protocol/records/segment_index.h"

namespace quokka {

inline constexpr int64_t kChunkBytes = 4 << 20;

struct ChunkPlace {
  ChunkPlace(int64_t from, int64_t to, Offset limit)
      : position(from), bytes(to - from), end(limit.value) {}

  const int64_t position, bytes;
  // All records of the chunk are below it. The offset index gives only an upper bound, which the
  // first read makes exact.
  mutable std::atomic<int64_t> end;
};

// The summary of a segment's indexes that fetches need.
struct SegmentMap {
  std::deque<ChunkPlace> chunks;
  std::vector<AbortedEntry> aborted;  // in the order of their markers

  // The index of the first chunk that may have a record at or above `offset`, or chunks.size().
  size_t chunk_from(Offset offset) const;
  int64_t memory_bytes() const;
};

// Batches whose CRCs and offsets have been verified.
struct Chunk {
  struct Batch {
    Offset last_offset;
    int64_t end_position = 0;
  };

  std::shared_ptr<uint8_t[]> content;
  std::vector<Batch> batches;  // never empty

  Bytes bytes() const { return {content.get(), static_cast<size_t>(batches.back().end_position)}; }
  int64_t memory_bytes() const;
};

Result<std::shared_ptr<const SegmentMap>> download_segment_map(ObjectStore& store,
                                                               const std::string& folder,
                                                               const RemoteSegment& segment);

std::string chunk_key(const std::string& folder, const RemoteName& name, const ChunkPlace& place);
Result<std::shared_ptr<const Chunk>> download_chunk(ObjectStore& store, DiskCache& disk,
                                                    const std::string& folder,
                                                    const RemoteName& name,
                                                    const ChunkPlace& place);

}  // namespace quokka
