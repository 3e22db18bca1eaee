// Validates the replicas that a client assigns to new partitions. PURE.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "coord/znodes/topic.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"

namespace quokka {

struct BrokerRack {
  BrokerId id;
  std::optional<std::string> rack;
};

// An assignment that a client asks for. INVALID_REPLICA_ASSIGNMENT unless partitions are 0, 1, 2 ..., all have equally many replicas, none twice.
Status validate_new_assignment(const znodes::ReplicaLists& assignment);
// Of partitions to be added to a topic whose partitions have `replication_factor` replicas.
Status validate_added_assignment(const znodes::ReplicaLists& added, int32_t first_partition, int32_t replication_factor,
                                 const std::vector<BrokerRack>& brokers);

}  // namespace quokka
