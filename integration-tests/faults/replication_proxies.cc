#include "integration-tests/faults/replication_proxies.h"

#include <fmt/format.h>

namespace quokka {

void ReplicationProxies::prepare(SceneOptions& options) {
  options.cluster.keys_of = [this, seed = options.seed](int id, int client_port) -> BrokerKeys {
    Route& route = routes_[id];
    if (!route.proxy) {
      route.broker_port = free_port();
      route.proxy_port = free_port();
      route.proxy = std::make_unique<Proxy>(route.proxy_port, route.broker_port, seed);
    }
    const auto listeners = [client_port](int port) {
      return fmt::format("PLAINTEXT://127.0.0.1:{},BROKERS://127.0.0.1:{}", client_port, port);
    };
    return {{"listeners", listeners(route.broker_port)},
            {"advertised.listeners", listeners(route.proxy_port)},
            {"listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,BROKERS:PLAINTEXT"},
            {"inter.broker.listener.name", "BROKERS"}};
  };
}

}  // namespace quokka
