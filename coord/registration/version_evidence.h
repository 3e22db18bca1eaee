// Reads what ZooKeeper knows about the protocol version of a cluster, and stores that version.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "coord/session/async_session.h"
#include "coord/znodes/broker.h"
#include "coord/znodes/cluster_version.h"
#include "protocol/base/result.h"

namespace quokka {

// The newest protocol version of which past controllers have left traces.
enum class ControllerTraces : uint8_t {
  none,        // No controller was ever elected.
  before_2_7,  // /feature is missing or disabled.
  since_2_7,   // /feature has version 1.
  since_2_8,   // Topics also have ids.
  since_3_3,   // /feature has version 2.
};

using KafkaBrokers = std::map<BrokerId, znodes::Broker>;

struct VersionEvidence {
  ControllerTraces traces = ControllerTraces::none;
  std::optional<znodes::ClusterVersion> stored;
  KafkaBrokers kafka_brokers;  // registered, and not marked as Quokka's
};

Async<Result<VersionEvidence>> read_version_evidence(AsyncSession zk);

// Reads the registrations of these brokers, and leaves out Quokka's and those that are gone.
Async<Result<KafkaBrokers>> read_kafka_brokers(AsyncSession zk, std::vector<BrokerId> ids);

Async<Status> store_cluster_version(AsyncSession zk, znodes::ClusterVersion version);

}  // namespace quokka
