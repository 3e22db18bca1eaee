// What the four APIs of delegation tokens have in common.
#pragma once

#include <string_view>

#include "broker/request/call.h"

namespace quokka {

// Only clients that have authenticated, and not with a token, may make or change tokens. So whoever
// steals a token cannot prolong it.
inline bool may_ask_for_delegation_tokens(const Peer& peer) {
  return !peer.has_delegation_token && peer.principal != "User:ANONYMOUS";
}

// "User:alice" taken apart, as messages have it.
struct PrincipalParts {
  explicit PrincipalParts(std::string_view principal)
      : type(principal.substr(0, principal.find(':'))),
        name(principal.substr(type.size() < principal.size() ? type.size() + 1 : type.size())) {}
  std::string_view type, name;
};

}  // namespace quokka
