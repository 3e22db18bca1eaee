// Tells the release of a Kafka broker from the API versions that it lists.
#pragma once

#include <span>
#include <string_view>

#include "protocol/messages/api_versions.h"

namespace quokka {

// Returns the newest release whose additions the broker has, such as "2.8", or "" if the broker is
// older than Kafka 2.1.
std::string_view kafka_release(std::span<const ApiVersionsResponse::ApiVersion> apis);

}  // namespace quokka
