// Decides with which configs a topic is restored, and whether that is safe.
#pragma once

#include "tools/commands/remote/store_catalog.h"
#include "tools/commands/remote/tiered_cluster.h"

namespace quokka {

struct RestoreOverrides {
  Properties configs = {};
  std::optional<int16_t> replication_factor = {};
};

// Reads every manifest of the topic. Fails if retention.ms would delete records at once, unless the
// overrides have that key.
Result<TopicDefinition> plan_restore(ObjectStore& store, const CatalogTopic& topic,
                                     const RestoreOverrides& overrides, WallTime now);

}  // namespace quokka
