// The names of settings that Kafka's producers, consumers and administration clients have.
#pragma once

#include <string_view>

namespace quokka {

bool is_client_key(std::string_view key);

}  // namespace quokka
