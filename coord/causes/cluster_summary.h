// Counts the brokers, topics and partitions of a cluster view, and sorts the topics: those with
// offline partitions first, then those below min.insync.replicas, then under-replicated ones. PURE.
#pragma once

#include <cstddef>
#include <map>
#include <string_view>
#include <vector>

#include "coord/causes/partition_state.h"
#include "coord/view/cluster_view.h"

namespace quokka {

struct BrokerSummary {
  const BrokerView* live = nullptr;  // nullptr: it has replicas, but is not registered
  size_t leaders = 0, replicas = 0, out_of_sync = 0;
};

struct TopicSummary {
  const TopicView* topic = nullptr;
  size_t replication_factor = 0;  // of the partition that has the most replicas
  size_t leaderless = 0;          // partitions without a leader that is alive
  size_t under_replicated = 0;    // partitions with a leader, and a replica that is not in sync
  size_t under_min_isr = 0;       // those under-replicated partitions that reject acks=all
  bool is_internal() const;
  // The worst state of its partitions.
  PartitionState state() const;
};

// The pointers are valid as long as `view` lives.
struct ClusterSummary {
  ClusterSummary(ClusterViewPtr of, const MinInsyncReplicasOf& min_insync_replicas);

  // Returns the topics whose name contains `search`, ignoring case.
  std::vector<const TopicSummary*> find(std::string_view search) const;

  ClusterViewPtr view;
  std::map<BrokerId, BrokerSummary> brokers;
  std::vector<TopicSummary> topics;  // unhealthy ones first, internal ones last, else by name
  size_t leaderless = 0, under_replicated = 0, under_min_isr = 0;
};

bool is_leaderless(const ClusterView& view, const PartitionView& partition);

}  // namespace quokka
