// Hashes of the live brokers and of the partition states. A broker returns them in its
// UpdateMetadata response, and the controller compares them with its own. If two releases hash the
// same metadata differently, the controller only sends it again.
#pragma once

#include <cstdint>

#include "coord/view/cluster_view.h"

namespace quokka {

// The brokers must be sorted by id.
int64_t brokers_digest(const BrokerViews& brokers);

// These two are equal if the view has exactly the partitions that the update does not delete. They
// read every partition.
int64_t partitions_digest(const ClusterView& view);
int64_t partitions_digest(const ClusterUpdate& update);

}  // namespace quokka
