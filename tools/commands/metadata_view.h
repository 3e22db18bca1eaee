// Converts a Metadata response to the form on which the rules of coord/causes work.
#pragma once

#include "coord/view/cluster_view.h"
#include "protocol/messages/metadata.h"

namespace quokka {

// The brokers of the view have no endpoints.
ClusterViewPtr view_of(const MetadataResponse& metadata);

}  // namespace quokka
