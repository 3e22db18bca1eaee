// The configs that kafka-configs reads and writes directly in ZooKeeper, for use before the brokers
// run: the SCRAM credentials of users, and broker configs.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "protocol/base/properties.h"
#include "protocol/base/result.h"
#include "tools/commands/config_entities.h"

namespace quokka {

// Both functions print the result to standard output. They fail with INVALID_REQUEST if the broker
// is running, because its configs must then be changed with --bootstrap-server. `ensemble` and
// `tls` are passed to ToolSession::open().
Status describe_in_zookeeper(const std::string& ensemble, const Properties& tls,
                             const std::vector<ConfigEntity>& entities);
Status alter_in_zookeeper(const std::string& ensemble, const Properties& tls,
                          const std::vector<ConfigEntity>& entities,
                          const std::map<std::string, std::string>& added,
                          const std::set<std::string>& removed);

}  // namespace quokka
