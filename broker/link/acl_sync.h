// Copies the source's ACLs, and deletes those copies again that the source no longer has.
#pragma once

#include "broker/link/link_control.h"

namespace quokka::links {

// Runs on the coordination loop. The link notes an ACL before it creates it, and never deletes one
// that it has not noted.
Async<Status> sync_acls(LinkControl& control);

}  // namespace quokka::links
