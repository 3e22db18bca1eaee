// The settings that kafka-configs reads and writes in ZooKeeper itself, because no broker runs yet:
// the passwords of users, and the settings of brokers.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "protocol/base/properties.h"
#include "protocol/base/result.h"
#include "tools/commands/config_entities.h"

namespace quokka {

// Both print the result to standard output. INVALID_REQUEST if the broker runs: then its settings
// have to be changed with --bootstrap-server. `ensemble` and `tls` are those of
// ToolSession::open().
Status describe_in_zookeeper(const std::string& ensemble, const Properties& tls,
                             const std::vector<ConfigEntity>& entities);
Status alter_in_zookeeper(const std::string& ensemble, const Properties& tls,
                          const std::vector<ConfigEntity>& entities,
                          const std::map<std::string, std::string>& added,
                          const std::set<std::string>& removed);

}  // namespace quokka
