// Tells the releases of Kafka apart, by their API versions and their topic configs. PURE.
#pragma once

#include <span>
#include <string_view>

#include "protocol/messages/api_versions.h"

namespace quokka {

// Returns the newest release whose additions the broker has, such as "2.8", or "" if the broker is
// older than Kafka 2.1.
std::string_view kafka_release(std::span<const ApiVersionsResponse::ApiVersion> apis);

// Returns the release that added a topic config, or "" if Kafka 2.1 has it or no release does.
std::string_view release_of_topic_config(std::string_view key);

}  // namespace quokka
