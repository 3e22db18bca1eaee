// Explains what an operator loses by a key that Kafka, one of its plugins or Confluent Server acts
// upon and Quokka does not, and what to use instead.
#pragma once

#include <optional>
#include <string>

#include "protocol/base/result.h"

namespace quokka {

// For a key without effect. Returns nullopt if nothing is known about the key.
std::optional<std::string> lost_effect_of(const std::string& name);

// INVALID_CONFIG for a key of Confluent Server whose neglect would weaken security or lose data.
Status check_confluent_key(const std::string& name, const std::string& value);

}  // namespace quokka
