// Reads the current epochs of some brokers from ZooKeeper.
#pragma once

#include <map>
#include <optional>
#include <set>

#include "coord/session/zookeeper_session.h"
#include "protocol/base/function.h"
#include "protocol/base/ids.h"

namespace quokka {

// The epoch is -1 if the broker is not registered, and nullopt if the read has failed.
using RegisteredEpochs = std::map<BrokerId, std::optional<BrokerEpoch>>;

// Calls `done` on the session's loop after the last response. `brokers` must not be empty.
void read_registrations(ZookeeperSession& session, const std::set<BrokerId>& brokers,
                        Function<void(const RegisteredEpochs&)> done);

}  // namespace quokka
