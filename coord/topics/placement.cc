#include "coord/topics/placement.h"

#include <algorithm>
#include <set>

namespace quokka {
namespace {

Error invalid_assignment(std::string message) { return Error{ErrorCode::INVALID_REPLICA_ASSIGNMENT, std::move(message)}; }

std::string list_text(const std::vector<BrokerId>& brokers) {
  std::string text;
  for (BrokerId each : brokers) text += (text.empty() ? "" : ", ") + std::to_string(each.value);
  return text;
}

bool has_duplicates(const std::vector<BrokerId>& brokers) { return std::set<BrokerId>(brokers.begin(), brokers.end()).size() != brokers.size(); }

}  // namespace

Status validate_new_assignment(const znodes::ReplicaLists& assignment) {
  if (assignment.empty()) return invalid_assignment("The assignment has no partitions.");
  int32_t expected = 0;
  const size_t replication_factor = assignment.begin()->second.size();
  for (const auto& [partition, replicas] : assignment) {
    if (partition.value != expected++) return invalid_assignment("partitions should be a consecutive 0-based integer sequence");
    if (replicas.size() != replication_factor) return invalid_assignment("All partitions should have the same number of replicas");
    if (replicas.empty()) return invalid_assignment("Cannot have replication factor of 0 for partition id " + std::to_string(partition.value) + ".");
    if (has_duplicates(replicas)) {
      return invalid_assignment("Duplicate replica assignment found: " + list_text(replicas) + " for partition " + std::to_string(partition.value));
    }
  }
  return {};
}

Status validate_added_assignment(const znodes::ReplicaLists& added, int32_t first_partition, int32_t replication_factor,
                                 const std::vector<BrokerRack>& brokers) {
  int32_t expected = first_partition;
  for (const auto& [partition, replicas] : added) {
    const std::string id = std::to_string(partition.value);
    if (partition.value != expected++) return invalid_assignment("partitions should be a consecutive integer sequence from " + std::to_string(first_partition));
    if (replicas.empty()) return invalid_assignment("Cannot have replication factor of 0 for partition id " + id + ".");
    if (has_duplicates(replicas)) {
      return invalid_assignment("Duplicate brokers not allowed in replica assignment: " + list_text(replicas) + " for partition id " + id + ".");
    }
    for (BrokerId replica : replicas) {
      if (std::any_of(brokers.begin(), brokers.end(), [&](const BrokerRack& each) { return each.id == replica; })) continue;
      return Error{ErrorCode::BROKER_NOT_AVAILABLE, "Some brokers specified for partition id " + id + " are not available. Specified brokers: " +
                                                        list_text(replicas) + ", broker " + std::to_string(replica.value) + " is not live."};
    }
  }
  for (const auto& [partition, replicas] : added) {
    if (static_cast<int32_t>(replicas.size()) == replication_factor) continue;
    return invalid_assignment("Inconsistent replication factor between partitions, partition 0 has " + std::to_string(replication_factor) +
                              " while partition " + std::to_string(partition.value) + " has replication factor " + std::to_string(replicas.size()) + ".");
  }
  return {};
}

}  // namespace quokka
