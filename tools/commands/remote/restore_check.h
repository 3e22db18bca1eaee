// Checks that a cluster serves a restored topic.
#pragma once

#include <ostream>

#include "tools/commands/remote/restore_plan.h"

namespace quokka {

struct RestoredExtents {
  const CatalogTopic& stored;
  const std::optional<TopicDefinition>& definition;  // nullopt if the cluster had the topic already
  const std::vector<RemoteExtent>& partitions;
};

// Waits until the offsets of each partition cover its extent and its first batch can be fetched,
// and prints the offsets. `store` is the cluster's store.
Status check_restored_topic(TieredCluster& cluster, ObjectStore& store,
                            const RestoredExtents& topic, Duration timeout, std::ostream& out);

}  // namespace quokka
