// Applies the configs and quotas that limit connections to a running server.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "broker/config/broker_config.h"
#include "broker/net/host_addresses.h"
#include "broker/net/server_settings.h"
#include "protocol/base/serial.h"

namespace quokka {

class Server;

// Turns max.connections, the related configs and connection_creation_rate into limits of the
// server. They may name hosts, whose addresses it resolves on the pool and caches. The broker owns
// it. Methods that block are for pool threads, and the others may be called on any thread.
class ConnectionLimitUpdater {
 public:
  explicit ConnectionLimitUpdater(Pool& pool) : host_lookups_(pool) {}

  // Blocks. Resolves the hosts in max.connections.per.ip.overrides. The error names a host that has
  // no address.
  Status resolve_hosts(const BrokerConfig& config);
  // Hosts that are not resolved yet are left out.
  ConnectionSettings limits(const BrokerConfig& config) const;
  // Blocks. Resolves new hosts, forgets removed ones, and sets the limits. Errors are logged.
  void apply(const BrokerConfig& config, Server& server);
  // Sets the rate of an address or host, or the default rate if `host` is nullopt.
  void set_creation_rate(const std::optional<std::string>& host, std::optional<int32_t> per_second,
                         Server& server);

 private:
  HostAddresses hosts_;
  Serial host_lookups_;
};

}  // namespace quokka
