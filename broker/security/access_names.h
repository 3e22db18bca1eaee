// Converts ACLs to and from their form in ZooKeeper. PURE.
#pragma once

#include <string>

#include "broker/security/access_rules.h"
#include "coord/znodes/acl.h"
#include "protocol/base/result.h"

namespace quokka {

// Fails with UNKNOWN_SERVER_ERROR, which names the unknown value.
Result<AccessRule> rule_of(const znodes::AclEntry& entry);
znodes::AclEntry entry_of(const AccessRule& rule);

// Returns the path of the resource's znode, or "" if its name cannot be that of a znode.
std::string znode_of(const ResourcePattern& resource);

}  // namespace quokka
