// What a broker does in ZooKeeper at its start, before it registers: the chroot (ensure_path on a session without one), the permanent paths, the
// cluster's id, and its own id if it has none. All of it may be done by several brokers at the same time, and again at every start.
//
// A lost connection is waited for and the step done again; an error is left when
// ZooKeeper refuses (no permission) or the session expires meanwhile: then the caller begins again.
#pragma once

#include <string>

#include "coord/session/async_session.h"
#include "coord/session/ensure_path.h"
#include "protocol/base/ids.h"
#include "protocol/base/loop.h"
#include "protocol/base/result.h"

namespace quokka {

// Reads the cluster's id; the first broker makes it up.
Async<Result<std::string>> obtain_cluster_id(AsyncSession zk, Random& random);

// For broker.id.generation.enable: above reserved.broker.max.id and never given before.
Async<Result<BrokerId>> generate_broker_id(AsyncSession zk, int32_t reserved_broker_id_max);

// Returns a number above that of the broker's previous start. It is higher by exactly 1 unless a response was lost.
Async<Result<int32_t>> count_broker_start(AsyncSession zk, BrokerId broker);

}  // namespace quokka
