// Shortens a group id for an error message, which must also fit into a string of the protocol.
// PURE.
#pragma once

#include <string>

namespace quokka {

inline std::string shown_group_id(const std::string& id) {
  constexpr size_t kBytesMax = 1000;
  return id.size() <= kBytesMax ? id : id.substr(0, kBytesMax) + "...";
}

}  // namespace quokka
