// What a broker does in ZooKeeper at its start, before it registers: the chroot (ensure_path on a session without one), the permanent paths, the
// cluster's id, and its own id if it has none. All of it may be done by several brokers at the same time, and again at every start.
//
// Functions return at once; `done` runs on the session's loop. A lost connection is waited for and the step done again; an error is left when
// ZooKeeper refuses (no permission) or the session expires meanwhile: then the caller begins again.
#pragma once

#include <string>

#include "coord/session/ensure_path.h"
#include "coord/session/zookeeper_session.h"
#include "protocol/base/ids.h"
#include "protocol/base/loop.h"
#include "protocol/base/result.h"

namespace quokka {

// Reads the cluster's id; the first broker makes it up.
void obtain_cluster_id(ZookeeperSession& session, Random& random, Function<void(Result<std::string>)> done);

// For broker.id.generation.enable: above reserved.broker.max.id and never given before.
void generate_broker_id(ZookeeperSession& session, int32_t reserved_broker_id_max, Function<void(Result<BrokerId>)> done);

// Returns a number above that of the broker's previous start. It is higher by exactly 1 unless a response was lost.
void count_broker_start(ZookeeperSession& session, BrokerId broker, Function<void(Result<int32_t>)> done);

}  // namespace quokka
