#include "coord/balance/planner/testing/model_cluster.h"

#include <algorithm>
#include <cmath>

namespace quokka::planning {

void ModelCluster::add_brokers(int count, int racks) {
  for (int i = 0; i < count; ++i) {
    const auto id = static_cast<int32_t>(brokers.size());
    BrokerLoad& broker = brokers.emplace_back();
    broker.id = BrokerId(id);
    if (racks > 0) broker.rack = std::to_string(id % racks);
  }
}

TopicLoad& ModelCluster::add_topic() {
  topics.push_back({.name = std::to_string(topics.size())});
  return topics.back();
}

PartitionLoad& ModelCluster::add_partition(const std::vector<int>& replicas, int64_t bytes) {
  if (topics.empty()) add_topic();
  PartitionLoad partition;
  partition.topic = static_cast<uint32_t>(topics.size() - 1);
  if (!partitions.empty() && partitions.back().topic == partition.topic)
    partition.index = partitions.back().index.next();
  partition.leader = BrokerId(replicas.front());
  partition.bytes = bytes;
  partition.replicas.reserve(replicas.size());
  for (const int broker : replicas)
    partition.replicas.push_back({.broker = BrokerId(broker), .bytes = bytes});
  return partitions.emplace_back(std::move(partition));
}

void ModelCluster::add_spread_topic(int count, int factor, int broker_count, int64_t bytes,
                                    double skew, std::mt19937& random) {
  add_topic();
  std::normal_distribution<double> normal;
  std::vector<int> replicas(factor);
  for (int i = 0; i < count; ++i) {
    for (int r = 0; r < factor; ++r)
      replicas[r] = (static_cast<int>(partitions.size()) + r) % broker_count;
    add_partition(replicas,
                  std::llround(static_cast<double>(bytes) * std::exp(skew * normal(random))));
  }
}

void ModelCluster::stop(int broker, bool is_lost) {
  brokers[broker].is_live = false;
  brokers[broker].has_lost_replicas = is_lost;
  brokers[broker].rack.reset();
  for (PartitionLoad& partition : partitions) {
    if (partition.leader == BrokerId(broker)) partition.leader = BrokerId();
    for (ReplicaLoad& replica : partition.replicas) {
      if (replica.broker == BrokerId(broker)) {
        replica.is_offline = true;
        replica.is_in_sync = false;
      }
      if (partition.leader == BrokerId() && replica.is_in_sync) partition.leader = replica.broker;
    }
  }
}

PartitionLoad& ModelCluster::find(const TopicPartition& name) {
  const auto topic = static_cast<uint32_t>(std::stoul(name.topic));
  return std::partition_point(partitions.begin(), partitions.end(), [&](const PartitionLoad& each) {
    return each.topic < topic;
  })[name.partition.value];
}

void ModelCluster::apply(const BalancePlan& plan) {
  const auto put = [&](const TopicPartition& name, BrokerId broker, const std::string& path) {
    const std::vector<LogDirLoad>& dirs = brokers[broker.value].dirs;
    for (ReplicaLoad& replica : find(name).replicas)
      for (size_t dir = 0; dir < dirs.size(); ++dir)
        if (replica.broker == broker && dirs[dir].path == path)
          replica.dir = static_cast<int16_t>(dir);
  };
  for (const PlannedMove& move : plan.moves) {
    PartitionLoad& partition = find(move.partition);
    std::vector<ReplicaLoad> replicas;
    for (const BrokerId broker : move.to) {
      replicas.push_back({.broker = broker, .bytes = partition.bytes});
      for (const ReplicaLoad& old : partition.replicas)
        if (old.broker == broker) replicas.back().dir = old.dir;
    }
    partition.replicas = replicas;
    partition.leader = move.to.front();
    partition.hold = PartitionHold::none;
    for (const ReplicaDirectory& each : move.directories)
      put(move.partition, each.broker, each.path);
  }
  for (const PlannedDirMove& move : plan.dir_moves) put(move.partition, move.broker, move.to);
}

int64_t copied_bytes(const BalancePlan& plan) {
  int64_t bytes = 0;
  for (const PlannedMove& move : plan.moves) bytes += move.bytes;
  return bytes;
}

}  // namespace quokka::planning
