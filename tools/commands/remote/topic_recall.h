// quokka remote recall.
#pragma once

#include <ostream>

#include "tools/commands/remote/tiered_cluster.h"

namespace quokka {

// Brings a topic's records back to the disks of all its replicas, deletes them from the store, and
// removes the topic's tiering configs. The next step follows from these configs alone, so another
// run continues one that was interrupted. If it fails while a replica lacks records, it turns
// tiering on again.
Status recall_topic(TieredCluster& cluster, const std::string& topic,
                    std::optional<Duration> timeout, std::ostream& out);

}  // namespace quokka
