// Builds the inputs of the planner's tests and benchmark, and carries out plans on them.
#pragma once

#include <cstdint>
#include <random>
#include <string>
#include <vector>

#include "coord/balance/planner.h"

namespace quokka::planning {

constexpr int64_t kMiB = 1 << 20;

// Its brokers have the ids 0, 1, 2 and so on, which are also their indexes.
struct ModelCluster : ClusterLoad {
  explicit ModelCluster(int broker_count, int racks = 0) { add_brokers(broker_count, racks); }

  // Broker `id` is in rack `id % racks`.
  void add_brokers(int count, int racks = 0);
  TopicLoad& add_topic();
  // Adds a partition to the last topic. Its first replica leads.
  PartitionLoad& add_partition(const std::vector<int>& replicas, int64_t bytes = 0);
  // Places the partitions round robin on the first `broker_count` brokers, with log-normal sizes
  // whose median is `bytes`.
  void add_spread_topic(int count, int factor, int broker_count, int64_t bytes, double skew,
                        std::mt19937& random);
  // Takes the broker and its replicas offline, and elects other leaders.
  void stop(int broker, bool is_lost);
  // Completes all moves of the plan. The free space stays as it is.
  void apply(const BalancePlan& plan);
  // Topics are named by their index.
  PartitionLoad& find(const TopicPartition& name);
};

int64_t copied_bytes(const BalancePlan& plan);

}  // namespace quokka::planning
