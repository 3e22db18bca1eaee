// Resolves the hosts that per-address connection limits name.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "protocol/base/mutex.h"
#include "protocol/base/result.h"

namespace quokka {

// The address that Java's InetAddress.getByName returns: the first IPv4 address of the host, or
// else its first address. It is spelled as Peer::address is. Blocks on DNS unless the host is
// numeric.
Result<std::string> address_of_host(const std::string& host);

// Remembers the addresses of the hosts in max.connections.per.ip.overrides, so that threads which
// must not block can apply the overrides. The broker owns it. Any thread.
class HostAddresses {
 public:
  using Limits = std::map<std::string, int32_t>;

  // Resolves the hosts that are not known yet, and blocks meanwhile. The error names a host
  // that has no address.
  Status resolve(const Limits& by_host) EXCLUDES(mutex_);
  // Forgets every host that `by_host` does not name.
  void retain(const Limits& by_host) EXCLUDES(mutex_);
  // Hosts that are not resolved yet are left out. If two hosts share an address, the lower limit
  // applies.
  Limits by_address(const Limits& by_host) const EXCLUDES(mutex_);

 private:
  mutable Mutex mutex_;
  std::map<std::string, std::string> addresses_ GUARDED_BY(mutex_);
};

}  // namespace quokka
