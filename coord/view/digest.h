// Hashes of metadata, by which the controller checks what a broker's view has. Equal metadata may
// hash differently in another release, which only makes the controller send it again.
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
