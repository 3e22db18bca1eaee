// Removes /controller for a controller that is suspected to have failed.
#pragma once

#include "coord/session/zookeeper_session.h"
#include "coord/znodes/failure_report.h"

namespace quokka {

// Removes the znode only if it belongs to the registration `suspect`, and only in the controller
// epoch in which that was checked. So several witnesses may do this at once, and a late one does
// not depose the successor. `done` gets the epoch that has ended, or -1 if this call removed
// nothing. It runs on the session's loop.
void depose_controller(ZookeeperSession& session, Incarnation suspect,
                       Function<void(ControllerEpoch)> done);

}  // namespace quokka
