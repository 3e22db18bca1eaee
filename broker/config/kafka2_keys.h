// The broker keys that Kafka 3.0 removed: host.name, port, advertised.host.name, advertised.port,
// quota.producer.default and quota.consumer.default.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/properties.h"

namespace quokka {

bool is_kafka2_key(std::string_view name);

// Returns the values of `listeners` and `advertised.listeners` that Kafka 2 derives from the old
// keys in `file`. A key that the file sets itself is left out, because it takes precedence.
Properties listeners_of_kafka2(const Properties& file);

// Returns warnings that say what to write instead of the old keys in `file`. `error` is what is
// wrong with the listeners that they stand for, or empty.
std::vector<std::string> kafka2_key_warnings(const Properties& file, std::string_view error);

}  // namespace quokka
