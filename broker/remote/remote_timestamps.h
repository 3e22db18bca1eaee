// Searches the remote records of partitions by timestamp.
#pragma once

#include <atomic>

#include "broker/fetch/timestamp_searcher.h"
#include "broker/remote/remote_source.h"

namespace quokka {

// Implements RemoteTimestampSearch. The timestamps in the manifest select one segment, and its time
// index one chunk. A search for a time after all remote records needs no request. The others run in
// parallel on the reader threads. TieringSubsystem owns it, and any event loop may call it.
class RemoteTimestamps {
 public:
  static constexpr size_t kPendingMax = 10'000;

  RemoteTimestamps(ObjectStore& store, DiskCache& disk, Pool& pool, TieredLookup tiered)
      : store_(store), disk_(disk), pool_(pool), tiered_(std::move(tiered)) {}

  void search(Loop& loop, const std::vector<TimestampQuery>& queries, TimestampMatches matches,
              Function<void(TimestampMatches)> done);

 private:
  // Blocks. Returns nullopt if the client should retry.
  std::optional<TimestampMatch> find(TieredPartition& partition, std::optional<int64_t> timestamp,
                                     TimestampMatch local);

  ObjectStore& store_;
  DiskCache& disk_;
  Pool& pool_;
  const TieredLookup tiered_;
  std::atomic<size_t> pending_{0};
};

}  // namespace quokka
