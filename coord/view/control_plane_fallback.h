// Keeps a cluster with a control plane listener working during a rolling upgrade.
#pragma once

#include "coord/view/cluster_view.h"

namespace quokka {

// Quokka 0.2.0 and earlier ignore control.plane.listener.name. They close the connection on an
// inter-broker request if both that listener and the inter-broker listener are PLAINTEXT, and their
// registrations do not identify them. Returns true if a request that fails on `control_plane`
// should therefore be sent to `inter_broker`. A secure connection is never replaced by a plain one.
// Either argument may be nullptr.
inline bool may_fall_back(const Endpoint* control_plane, const Endpoint* inter_broker) {
  return control_plane != nullptr && inter_broker != nullptr &&
         control_plane->security_protocol == 0 && inter_broker->security_protocol == 0;
}

}  // namespace quokka
