// What ZooKeeper knows of the records that a broker has: evidence that an empty log directory is the mount point of a disk that is missing.
#pragma once

#include <vector>

#include "coord/session/async_session.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"

namespace quokka {

// The partitions of which the broker is an in-sync replica, and no registered broker is another one. If the broker came with an empty log, it could be elected,
// and the other replicas would truncate theirs to that. Reads the state of every partition assigned to the broker.
Async<Result<std::vector<TopicPartition>>> find_sole_replicas(AsyncSession zk, BrokerId broker);

}  // namespace quokka
