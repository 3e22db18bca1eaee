// Converts the controller's UpdateMetadata request into the values that a ClusterView applies.
#pragma once

#include <cstdint>

#include "coord/view/cluster_view.h"
#include "protocol/messages/update_metadata.h"

namespace quokka {

// The result borrows nothing from the request.
ClusterUpdate update_of(const UpdateMetadataRequest& request, int16_t version);

}  // namespace quokka
