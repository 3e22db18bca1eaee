#include "protocol/base/ip_address.h"

#include <arpa/inet.h>

#include <array>

namespace quokka {

std::optional<std::string> canonical_ip_address(std::string_view text) {
  if (text.starts_with('[') && text.ends_with(']')) text = text.substr(1, text.size() - 2);
  if (text.contains('\0')) return std::nullopt;
  std::array<char, INET6_ADDRSTRLEN> spelled{};
  if (in_addr v4{}; inet_pton(AF_INET, std::string(text).c_str(), &v4) == 1)
    return inet_ntop(AF_INET, &v4, spelled.data(), spelled.size());
  in6_addr v6{};
  if (inet_pton(AF_INET6, std::string(text.substr(0, text.find('%'))).c_str(), &v6) != 1)
    return std::nullopt;
  if (IN6_IS_ADDR_V4MAPPED(&v6))
    return inet_ntop(AF_INET, v6.s6_addr + 12, spelled.data(), spelled.size());
  return inet_ntop(AF_INET6, &v6, spelled.data(), spelled.size());
}

}  // namespace quokka
