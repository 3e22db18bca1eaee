// Converts the group coordinator's descriptions into the facts of coord/causes/group_causes.h.
#pragma once

#include <string>

#include "broker/group/group_values.h"
#include "coord/causes/group_causes.h"

namespace quokka {

ClassicGroupFacts group_facts(const std::string& group, const GroupDescription& description);
ConsumerGroupFacts group_facts(const std::string& group,
                               const ConsumerGroupDescription& description);

}  // namespace quokka
