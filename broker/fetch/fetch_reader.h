// The entry point of this folder: asynchronous reads of records for clients and followers.
#pragma once

#include <memory>
#include <utility>

#include "broker/fetch/fetch_memory_budget.h"
#include "broker/fetch/fetch_query.h"
#include "broker/fetch/partition_reader.h"
#include "broker/fetch/running_reads.h"
#include "broker/fetch/timestamp_searcher.h"

namespace quokka {

class ColdReadPool;

// A fetch that waits for new records or for cold reads. Call it on the fetch's event loop.
class PendingFetch {
 public:
  virtual ~PendingFetch() = default;
  // Stops waiting for new records. Cold reads still get their time.
  virtual void expire() = 0;
  // Ends the fetch and releases its requester without another call.
  virtual void cancel() = 0;
};

// Reads records from many partitions within byte limits and a deadline. It resolves fetch sessions,
// waits for new records, and moves reads that would block to the cold read pool. It knows nothing
// of connections or message formats. RequestSubsystem owns it, and any event loop may call it.
class FetchReader {
 public:
  // All references must outlive the reader, and the reader all tasks of the loops and the pool.
  FetchReader(BrokerId self, ReplicaTable& replicas, ViewHolder& view,
              ReplicationThrottle& leader_throttle, FetchSessions& sessions,
              ColdReadPool& cold_reads)
      : partition_reader_(self, replicas, view, leader_throttle),
        sessions_(sessions),
        cold_reads_(cold_reads),
        timestamps_(cold_reads),
        memory_budget_(std::make_shared<FetchMemoryBudget>(sessions.settings().partitions_max)) {}

  // Call it before the first fetch, beginning with the source of the newest records. A read goes to
  // the first source that starts at or below its offset.
  void add_source(std::unique_ptr<RecordSource> source) {
    partition_reader_.add_source(std::move(source));
  }

  // Reads the partitions of `wanted` and of its session, if it has one. Call it on `loop`.
  //
  // The fetch completes when it has `bytes_min`, when a partition has an error or sends the client
  // elsewhere, or at the deadline. If that is the case at once and nothing is cold, the requester
  // gets the result before this function returns. A partition whose cold read times out or is
  // rejected has no records and no error, so the client fetches it again.
  //
  // The returned pointer expires when the fetch has ended.
  std::weak_ptr<PendingFetch> fetch(Loop& loop, FetchSessions::Request wanted,
                                    const FetchQuery& query,
                                    std::shared_ptr<FetchRequester> requester);
  // Like the overload above, for a fetch that has no session. It reads `context.wishes`, and also
  // those partitions of `context.quiet` that change while it waits.
  std::weak_ptr<PendingFetch> fetch(Loop& loop, FetchContext context, const FetchQuery& query,
                                    std::shared_ptr<FetchRequester> requester);

  const std::shared_ptr<FetchMemoryBudget>& memory_budget() const { return memory_budget_; }
  // An idle partition is read at least once in this time.
  Duration idle_max() const { return sessions_.settings().quiet_max; }
  TimestampSearcher& timestamps() { return timestamps_; }

 private:
  PartitionReader partition_reader_;
  FetchSessions& sessions_;
  ColdReadPool& cold_reads_;
  RunningReads running_reads_;
  TimestampSearcher timestamps_;
  const std::shared_ptr<FetchMemoryBudget> memory_budget_;
};

}  // namespace quokka
