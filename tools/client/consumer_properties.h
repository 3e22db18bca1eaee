// Reads consumer settings from properties with Kafka's consumer config keys. An INVALID_CONFIG
// error names the key, its value and the valid values.
#pragma once

#include <string>

#include "protocol/base/properties.h"
#include "protocol/base/result.h"
#include "tools/client/group_membership.h"
#include "tools/client/record_consumer.h"

namespace quokka {

Result<ConsumerSettings> consumer_settings(const Properties& properties);
Result<GroupMembershipSettings> membership_settings(const std::string& group,
                                                    const Properties& properties);

}  // namespace quokka
