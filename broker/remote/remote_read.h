// One attempt to read remote records without blocking.
#pragma once

#include <optional>

#include "broker/remote/download_cache.h"
#include "broker/remote/remote_chunks.h"
#include "broker/remote/tiered_partition.h"

namespace quokka {

// The state that all remote reads of a broker share. Chunks have a cache of their own, so that they
// cannot crowd out the pages and segment maps through which they are found.
struct RemoteReadContext {
  ObjectStore& store;
  DiskCache& disk;
  DownloadCache& metadata;
  DownloadCache& chunks;
  TierMeters meters;
};

// Returns records of one chunk if the caches have it. Otherwise it starts the next download that is
// needed, and returns no records. Either way it reads ahead. Returns nullopt if the offsets up to
// the first local segment have no records, as in a topic that was once compacted.
//
// Only damaged and missing objects cause an error. During an outage the result is empty, so that
// the fetch waits as usual, and its other partitions are not affected.
std::optional<Result<SourceRecords>> read_remote(RemoteReadContext& context,
                                                 const TieredPartitionPtr& partition,
                                                 const SourceRead& read);

}  // namespace quokka
