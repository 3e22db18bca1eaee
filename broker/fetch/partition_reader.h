// The steps of a fetch that concern a single partition.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "broker/fetch/fetch_query.h"

namespace quokka {

class ControlNews;
class ReplicaTable;
class ReplicationThrottle;
class ViewHolder;

// The state of one pass over the partitions of a fetch.
struct FetchPass {
  MonoTime now;
  int64_t bytes_left = 0;
  bool min_one_message = false;  // the next batch is returned whole, whatever its size
  // Only the first pass reports a follower's position to the leader. While the fetch waits, a newer
  // request of that follower may report a newer one.
  bool is_first = true;
  Duration quiet_for{};  // see FetchContext
};

// Finds the replica of a partition, decides whether and how far a client may read it, and selects
// the source of the records. It does no I/O and keeps nothing about a fetch. FetchReader owns it,
// and any event loop may call it.
class PartitionReader {
 public:
  PartitionReader(BrokerId self, ReplicaTable& replicas, ViewHolder& view,
                  ReplicationThrottle& leader_throttle)
      : self_(self), replicas_(replicas), view_(view), leader_throttle_(leader_throttle) {}

  // See FetchReader::add_source.
  void add_source(std::unique_ptr<RecordSource> source) { sources_.push_back(std::move(source)); }

  // Sets the replica or the lookup error of each partition, and the topic names of wishes that have
  // a known topic id.
  void look_up(const FetchQuery& query, const FetchRequester& requester,
               std::span<FetchWish> wishes, std::span<FetchedPartition> partitions) const;
  // Fills `result` except for its records. Returns nullopt if the partition must return none.
  std::optional<SourceRead> plan(const FetchQuery& query, const FetchPass& pass,
                                 const FetchWish& wish, Partition& partition,
                                 PartitionRead& result) const;
  ControlNews& control_news() const;
  RecordSource& source_of(const SourceRead& read) const;
  // Counts records that are sent to a follower against the replication throttle.
  void on_replicated(const FetchWish& wish, const PartitionRead& read, MonoTime now) const;

 private:
  bool redirect(const FetchQuery& query, const FetchWish& wish, const Partition& partition,
                PartitionRead& result) const;

  const BrokerId self_;
  ReplicaTable& replicas_;
  ViewHolder& view_;
  ReplicationThrottle& leader_throttle_;
  std::vector<std::unique_ptr<RecordSource>> sources_;
};

}  // namespace quokka
