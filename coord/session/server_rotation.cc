#include "coord/session/server_rotation.h"

#include <algorithm>
#include <utility>

namespace quokka {

ServerRotation::ServerRotation(std::vector<HostPort> servers) : servers_(std::move(servers)) {}

std::vector<HostPort> ServerRotation::list() const {
  std::vector<HostPort> tried = servers_;
  std::erase_if(tried, [this](const HostPort& each) { return std::find(silent_.begin(), silent_.end(), each) != silent_.end(); });
  if (tried.size() % 2 == 0) tried.push_back(tried.front());
  return tried;
}

bool ServerRotation::on_servers(std::vector<HostPort> servers) {
  if (servers == servers_) return false;
  servers_ = std::move(servers);
  silent_.clear();
  return true;
}

bool ServerRotation::on_silence(std::string_view server) {
  const auto found = std::find_if(servers_.begin(), servers_.end(), [server](const HostPort& each) { return each.str() == server; });
  if (found == servers_.end() || servers_.size() == 1) return false;
  silent_.push_back(*found);
  if (silent_.size() >= servers_.size()) silent_ = {silent_.back()};
  return true;
}

bool ServerRotation::on_connected() { return !std::exchange(silent_, {}).empty(); }

}  // namespace quokka
