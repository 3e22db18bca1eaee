// Records why a group of the consumer protocol (KIP-848) began a new epoch, in the list that also
// holds the rebalances of classic groups. The list is for administrators and is not stored. PURE.
#pragma once

#include <map>
#include <string>

#include "broker/group/consumer/consumer_change.h"
#include "broker/group/group.h"

namespace quokka {

// Call these before the records of `change` are applied. They do nothing if it begins no epoch.
// `member_id` sent the request that caused the change.
void note_member_change(Group& group, const ConsumerChange& change, const std::string& member_id,
                        WallTime now);
// `reasons` are by the id of each removed member.
void note_removals(Group& group, const ConsumerChange& change,
                   const std::map<std::string, std::string>& reasons, WallTime now);

}  // namespace quokka
