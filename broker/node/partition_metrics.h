// Kafka's metrics for each replica on this broker: kafka.cluster:type=Partition and
// kafka.log:type=Log.
#pragma once

#include <vector>

#include "broker/metrics/registry.h"
#include "broker/replica/replica_table.h"
#include "protocol/base/mutex.h"

namespace quokka {

// Reads the replicas at each scrape, and keeps no state for those that are online. The series of a
// replica whose log directory has failed stay, with the last size and offsets, so that a topic does
// not seem to shrink. ReplicationSubsystem owns it, and any thread may call it.
class PartitionMetrics {
 public:
  struct FailedReplica {
    TopicPartition name;
    int64_t bytes = 0;
    Offset log_start, log_end;
  };

  // Both must outlive this object.
  PartitionMetrics(const ReplicaTable& replicas, const LogTable& logs)
      : replicas_(replicas), logs_(logs) {}

  // Call last_values() before the replica table drops the replicas, and keep() afterwards. In this
  // order no scrape has a series twice.
  std::vector<FailedReplica> last_values(const std::vector<TopicPartition>& partitions) const;
  void keep(const std::vector<FailedReplica>& failed) EXCLUDES(mutex_);

  // Briefly takes the lock of each partition.
  void collect(MetricSink& sink) const EXCLUDES(mutex_);

 private:
  const ReplicaTable& replicas_;
  const LogTable& logs_;
  mutable Mutex mutex_;
  // A directory fails at most once, so this is bounded by the number of replicas.
  std::vector<FailedReplica> failed_ GUARDED_BY(mutex_);
};

}  // namespace quokka
