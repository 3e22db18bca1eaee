#include "tools/commands/reassignment_proposal.h"

#include <algorithm>
#include <set>

#include "coord/balance/planner.h"
#include "coord/topics/even_placement.h"
#include "protocol/client/blocking_client.h"
#include "protocol/messages/describe_log_dirs.h"

namespace quokka {
namespace reassignment_proposal {
namespace {

std::set<BrokerId> holders_of(const ReplicaAssignments& assignments) {
  std::set<BrokerId> holders;
  for (const auto& [partition, replicas] : assignments)
    holders.insert(replicas.begin(), replicas.end());
  return holders;
}

// The placement of a new partition has the same preconditions, and reports them in Kafka's words.
Status check_brokers(const ReplicaAssignments& current, const std::vector<BrokerRack>& brokers) {
  std::vector<PlacementCandidate> candidates;
  for (const BrokerRack& broker : brokers) candidates.push_back({broker.id, broker.rack});
  std::set<size_t> factors;
  for (const auto& [partition, replicas] : current) {
    if (!factors.insert(replicas.size()).second) continue;
    const auto placed = place_evenly(candidates, {}, 1, static_cast<int32_t>(replicas.size()), 0);
    if (placed) continue;
    if (placed.code() != ErrorCode::UNKNOWN_SERVER_ERROR) return placed.error();
    return invalid_request(
        "Not all brokers have rack information. Add --disable-rack-aware in command line to make "
        "replica assignment without rack information.");
  }
  return {};
}

// Every replica counts as in sync and every disk as unlimited, so that nothing blocks a move.
ClusterLoad load_of(const ReplicaAssignments& current, const std::vector<BrokerRack>& brokers,
                    const PartitionSizes& sizes) {
  std::map<BrokerId, BrokerLoad> by_id;
  for (const BrokerId id : holders_of(current)) by_id[id].is_decommissioned = true;
  for (const BrokerRack& broker : brokers) {
    by_id[broker.id].is_decommissioned = false;
    by_id[broker.id].rack = broker.rack;
  }
  ClusterLoad load;
  for (auto& [id, broker] : by_id) {
    broker.id = id;
    load.brokers.push_back(std::move(broker));
  }
  for (const auto& [partition, replicas] : current) {
    if (load.topics.empty() || load.topics.back().name != partition.topic)
      load.topics.push_back({.name = partition.topic});
    PartitionLoad& added = load.partitions.emplace_back();
    added.topic = static_cast<uint32_t>(load.topics.size() - 1);
    added.index = partition.partition;
    added.leader = replicas.front();
    if (const auto size = sizes.find(partition); size != sizes.end()) added.bytes = size->second;
    for (const BrokerId broker : replicas)
      added.replicas.push_back({.broker = broker, .bytes = added.bytes});
  }
  return load;
}

}  // namespace
}  // namespace reassignment_proposal

PartitionSizes partition_sizes(BlockingClient& client, const ReplicaAssignments& assignments) {
  PartitionSizes sizes;
  for (const BrokerId id : reassignment_proposal::holders_of(assignments)) {
    DescribeLogDirsRequest request;
    request.topics = std::nullopt;
    const auto response = client.call<DescribeLogDirsResponse>(client.broker(id), request);
    if (!response) continue;
    for (const auto& directory : response->message.results)
      for (const auto& topic : directory.topics)
        for (const auto& partition : topic.partitions) {
          int64_t& size = sizes[{std::string(topic.name), partition.partition_index}];
          size = std::max(size, partition.partition_size);
        }
  }
  return sizes;
}

Result<ReplicaAssignments> propose_assignments(const ReplicaAssignments& current,
                                               const std::vector<BrokerRack>& brokers,
                                               const PartitionSizes& sizes) {
  if (const Status checked = reassignment_proposal::check_brokers(current, brokers); !checked)
    return checked.error();
  const BalancePlan plan = plan_moves(reassignment_proposal::load_of(current, brokers, sizes),
                                      {.repair_racks = true, .even_out = true});
  ReplicaAssignments proposed = current;
  for (const PlannedMove& move : plan.moves) proposed[move.partition] = move.to;
  return proposed;
}

}  // namespace quokka
