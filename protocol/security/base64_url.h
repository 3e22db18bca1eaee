// The base64url encoding that JWTs use (RFC 4648, section 5), without padding.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace quokka {

// Returns nullopt unless the whole text is valid base64url.
std::optional<std::vector<uint8_t>> from_base64_url(std::string_view text);

}  // namespace quokka
