// Estimates the traffic of each partition that this broker leads, for the balancer. The broker
// meters only topics, so a topic's rates are divided among its partitions by the growth of their
// logs. The record path pays nothing for this.
//
// BalanceSubsystem owns it. Its methods take the lock of every partition, so call them on the pool.
#pragma once

#include <cstdint>
#include <unordered_map>
#include <vector>

#include "broker/metrics/traffic.h"
#include "broker/replica/partition.h"
#include "protocol/base/mutex.h"

namespace quokka {

class PartitionRates {
 public:
  static constexpr Duration kSampleInterval = Duration::seconds(30);

  // Bytes per second from producers and to consumers, over about the last minute.
  struct Rate {
    int64_t bytes_in = 0, bytes_out = 0;
  };
  using Rates = std::unordered_map<TopicPartition, Rate>;

  // `traffic` must outlive this object.
  explicit PartitionRates(Traffic& traffic) : traffic_(traffic) {}

  // Records the log end offsets. Call it every kSampleInterval.
  void sample(const std::vector<PartitionPtr>& replicas) EXCLUDES(mutex_);
  // Without a sample, the partitions of a topic get equal shares.
  Rates estimate(const std::vector<PartitionPtr>& replicas) const EXCLUDES(mutex_);

 private:
  using LogEnds = std::unordered_map<TopicPartition, Offset>;

  Traffic& traffic_;
  mutable Mutex mutex_;
  LogEnds older_ GUARDED_BY(mutex_);
  LogEnds newer_ GUARDED_BY(mutex_);
};

}  // namespace quokka
