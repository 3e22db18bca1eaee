// The config keys of Kafka's producer, consumer and admin client.
#pragma once

#include <span>
#include <string_view>

namespace quokka {

std::span<const std::string_view> client_keys();
// Also true for the keys of serializers and other classes, which client_keys() does not list.
bool is_client_key(std::string_view key);

}  // namespace quokka
