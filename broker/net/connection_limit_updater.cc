#include "broker/net/connection_limit_updater.h"

#include "broker/net/server.h"
#include "broker/quota/client_quotas.h"
#include "protocol/base/ip_address.h"
#include "protocol/base/log.h"

namespace quokka {

Status ConnectionLimitUpdater::resolve_hosts(const BrokerConfig& config) {
  return hosts_.resolve(config.max_connections_per_ip_overrides);
}

ConnectionSettings ConnectionLimitUpdater::limits(const BrokerConfig& config) const {
  ConnectionSettings settings;
  settings.all = {config.max_connections, config.max_connection_creation_rate};
  settings.listeners = config.listener_limits;
  const ClientQuotas::Windows windows = ClientQuotas::windows_of(config);
  settings.rate_window = windows.average;
  settings.delay_max = windows.sample;
  settings.per_ip = config.max_connections_per_ip;
  settings.per_ip_overrides = hosts_.by_address(config.max_connections_per_ip_overrides);
  return settings;
}

void ConnectionLimitUpdater::apply(const BrokerConfig& config, Server& server) {
  hosts_.retain(config.max_connections_per_ip_overrides);
  if (const Status resolved = resolve_hosts(config); !resolved)
    log_error("{}", resolved.error().message);
  server.set_connection_limits(limits(config));
}

void ConnectionLimitUpdater::set_creation_rate(const std::optional<std::string>& host,
                                               std::optional<int32_t> per_second, Server& server) {
  if (!host) return server.set_ip_connection_rate(std::nullopt, per_second);
  if (const std::optional<std::string> numeric = canonical_ip_address(*host))
    return server.set_ip_connection_rate(numeric, per_second);
  // Kafka accepts a host name as the entity of this quota. Resolving it blocks.
  host_lookups_.run([&server, host_name = *host, per_second] {
    const Result<std::string> found = address_of_host(host_name);
    if (!found)
      return log_error(
          "Ignoring connection_creation_rate of {}, because that host cannot be resolved: {}",
          host_name, found.error().message);
    server.set_ip_connection_rate(*found, per_second);
  });
}

}  // namespace quokka
