// The code that the four delegation token APIs share.
#pragma once

#include <string_view>

#include "broker/request/call.h"

namespace quokka {

// Only clients that have authenticated by other means than a token may create or change tokens.
// This keeps the holder of a stolen token from extending its life.
inline bool may_ask_for_delegation_tokens(const Peer& peer) {
  return !peer.has_delegation_token && peer.principal != "User:ANONYMOUS";
}

// Splits a principal such as "User:alice" into the two fields that messages have.
struct PrincipalParts {
  explicit PrincipalParts(std::string_view principal)
      : type(principal.substr(0, principal.find(':'))),
        name(principal.substr(type.size() < principal.size() ? type.size() + 1 : type.size())) {}
  std::string_view type, name;
};

}  // namespace quokka
