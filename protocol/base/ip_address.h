// Gives every IP address one spelling, so that addresses can be compared as text.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace quokka {

// Returns the spelling of inet_ntop, which Peer::address has: "::1" for Java's "0:0:0:0:0:0:0:1".
// Brackets and a zone ("%eth0") are dropped, and an IPv4-mapped address becomes IPv4. Returns
// nullopt if the text is not a numeric address.
std::optional<std::string> canonical_ip_address(std::string_view text);

}  // namespace quokka
