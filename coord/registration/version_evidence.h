// Reads what ZooKeeper knows about the protocol version of a cluster, and stores that version.
// The functions return at once, and `done` runs on the session's loop.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "coord/session/zookeeper_session.h"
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

void read_version_evidence(ZookeeperSession& session, Function<void(Result<VersionEvidence>)> done);

// Reads the registrations of these brokers, and leaves out Quokka's and those that are gone.
void read_kafka_brokers(ZookeeperSession& session, std::vector<BrokerId> ids,
                        Function<void(Result<KafkaBrokers>)> done);

void store_cluster_version(ZookeeperSession& session, const znodes::ClusterVersion& version,
                           Function<void(Status)> done);

}  // namespace quokka
