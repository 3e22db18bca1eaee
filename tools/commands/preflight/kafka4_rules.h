// Checks what the features of Kafka 4 leave behind for Kafka 3.9, which lacks them. PURE.
#pragma once

#include <string>
#include <string_view>

#include "tools/commands/preflight/facts.h"

namespace quokka::preflight_tool {

// Share groups, their state topic, dead-letter topics and group configs.
void check_kafka4_features(const ClusterFacts& cluster, Problems& problems);

// What to do about a group of the consumer protocol that has members.
std::string advice_for_classic_protocol(const ConsumerProtocolGroup& group);

// check_kafka4_features() reports this topic config, so other rules need not.
inline constexpr std::string_view kDeadLetterTopicKey = "errors.deadletterqueue.group.enable";

}  // namespace quokka::preflight_tool
