// The proposal of kafka-reassign-partitions --generate, which the balancer's planner makes.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "coord/topics/placement.h"
#include "tools/commands/reassignment_plan.h"

namespace quokka {

class BlockingClient;

using PartitionSizes = std::map<TopicPartition, int64_t>;

// Returns the size of each partition's largest replica. It skips brokers that are offline or deny
// DescribeLogDirs, so partitions may be missing.
PartitionSizes partition_sizes(BlockingClient& client, const ReplicaAssignments& assignments);

// Places every partition on `brokers`, evenly and with few copied bytes. `brokers` ascend by id. A
// partition without a size counts as empty. It fails as Kafka does if there are too few brokers, or
// if only some have a rack.
Result<ReplicaAssignments> propose_assignments(const ReplicaAssignments& current,
                                               const std::vector<BrokerRack>& brokers,
                                               const PartitionSizes& sizes);

}  // namespace quokka
