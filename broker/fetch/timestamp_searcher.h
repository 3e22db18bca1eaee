// Searches logs for offsets by timestamp, with a timeout.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "broker/fetch/running_reads.h"
#include "broker/replica/partition.h"
#include "protocol/base/function.h"
#include "protocol/base/loop.h"

namespace quokka {

class ColdReadPool;

// A partition with the arguments of Partition::plan_timestamp_search.
struct TimestampQuery {
  PartitionPtr partition;
  LeaderEpoch current_leader_epoch;
  bool leader_only = true;
  std::optional<int64_t> timestamp;  // nullopt searches for the largest timestamp
  Duration remote_timeout{};         // TimestampSearcher::kTimeout unless it is positive
};

struct TimestampMatch {
  Partition::OffsetView offsets;            // when the search began
  std::optional<TimestampedOffset> record;  // nullopt if no record matches
};

// One entry for each query, in the same order. nullopt means that the client should retry: the pool
// was full, the search timed out, or an earlier search still hangs in the same log directory.
using TimestampMatches = std::vector<std::optional<Result<TimestampMatch>>>;

// Corrects the matches from the local segments with the records that are only in remote storage. It
// is called on the loop, and calls the last argument once on that loop.
using RemoteTimestampSearch = std::function<void(
    Loop&, const std::vector<TimestampQuery>&, TimestampMatches, Function<void(TimestampMatches)>)>;

// Runs the searches of one request one after another on the cold read pool, because they may read
// records that are not in the page cache. It does not interrupt a search that has begun.
// FetchReader owns it, and any event loop may call it.
class TimestampSearcher {
 public:
  // Below the clients' default request.timeout.ms of 30 s. It is longer than the timeout of a
  // fetch, because the application may see the error and one search can take many reads.
  static constexpr Duration kTimeout = Duration::seconds(10);

  // The pool must outlive the searcher, and the searcher all tasks of the pool.
  explicit TimestampSearcher(ColdReadPool& cold_reads) : cold_reads_(cold_reads) {}

  // Call it before the first search.
  void set_remote(RemoteTimestampSearch remote) { remote_ = std::move(remote); }

  // Call it on `loop`. `done` runs once on that loop, with the searches that have finished after
  // kTimeout and the remote timeout. If the pool is full, it runs within this call.
  void search(Loop& loop, std::vector<TimestampQuery> queries,
              Function<void(TimestampMatches)> done);

 private:
  ColdReadPool& cold_reads_;
  RemoteTimestampSearch remote_;
  // Separate from the reads of fetches, so that a long search does not hold those back.
  RunningReads running_;
};

}  // namespace quokka
