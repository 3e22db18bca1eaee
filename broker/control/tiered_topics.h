// Finds the tiered topics in ZooKeeper, and checks that a starting broker can serve them.
#pragma once

#include "broker/config/tiering_rules.h"
#include "coord/configs/config_store.h"

namespace quokka {

// `configs` are those of all topics. A topic whose znode cannot be parsed does not count.
TieredTopics tiered_topics_in(const ConfigStore::Configs& configs);

// Must pass before any log is loaded, because a broker without tiered storage would raise the log
// start offsets to its first local segments. `done` runs on the session's loop.
void check_can_serve(const TieredTopics& topics, const ConfigSources& broker,
                     ZookeeperSession& session, Function<void(Status)> done);

}  // namespace quokka
