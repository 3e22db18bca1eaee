#include "broker/net/host_addresses.h"

#include <algorithm>
#include <optional>

#include "protocol/base/ip_address.h"
#include "protocol/client/name_resolver.h"

namespace quokka {

Result<std::string> address_of_host(const std::string& host) {
  if (std::optional<std::string> numeric = canonical_ip_address(host)) return *std::move(numeric);
  const Result<Addresses> found = look_up_host(host);
  if (!found) return found.error();
  const auto v4 =
      std::ranges::find_if(*found, [](const std::string& each) { return !each.contains(':'); });
  const std::string& chosen = v4 == found->end() ? found->front() : *v4;
  return canonical_ip_address(chosen).value_or(chosen);
}

Status HostAddresses::resolve(const Limits& by_host) {
  Status status;
  for (const auto& [host, limit] : by_host) {
    if (MutexLock lock(mutex_); addresses_.contains(host)) continue;
    Result<std::string> address = address_of_host(host);
    if (!address) {
      status =
          Error{ErrorCode::NETWORK_EXCEPTION,
                "max.connections.per.ip.overrides: the host " + host + " cannot be resolved (" +
                    address.error().message + "). Correct or remove its entry"};
      continue;
    }
    MutexLock lock(mutex_);
    addresses_[host] = *std::move(address);
  }
  return status;
}

void HostAddresses::retain(const Limits& by_host) {
  MutexLock lock(mutex_);
  std::erase_if(addresses_, [&](const auto& each) { return !by_host.contains(each.first); });
}

HostAddresses::Limits HostAddresses::by_address(const Limits& by_host) const {
  Limits limits;
  MutexLock lock(mutex_);
  for (const auto& [host, limit] : by_host) {
    const auto known = addresses_.find(host);
    const std::optional<std::string> address =
        known == addresses_.end() ? canonical_ip_address(host) : known->second;
    if (!address) continue;
    int32_t& lowest = limits.try_emplace(*address, limit).first->second;
    lowest = std::min(lowest, limit);
  }
  return limits;
}

}  // namespace quokka
