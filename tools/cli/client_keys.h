// The config keys of Kafka's producer, consumer and admin client.
#pragma once

#include <string_view>

namespace quokka {

bool is_client_key(std::string_view key);

}  // namespace quokka
