// Gives each source file the name of its logger.
#pragma once

#include <string_view>

namespace quokka {

// The name is that of the file's folder: "net" for broker/net/connection.cc. Operators set levels
// by these names, so code that has moved keeps the name of its former folder.
constexpr std::string_view component_of(std::string_view file) {
  const size_t end = file.rfind('/');
  if (end == std::string_view::npos) return "main";
  const std::string_view path = file.substr(0, end);
  if (path.ends_with("queues/delivery") || path.ends_with("queues/groups")) return "share";
  if (path.ends_with("queues/state")) return "share_state";
  return path.substr(path.rfind('/') + 1);
}

}  // namespace quokka
