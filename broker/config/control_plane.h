// Describes the connections that use control.plane.listener.name (KIP-291): those from the
// controller to the brokers, and those from a broker to the controller.
#pragma once

#include <algorithm>
#include <optional>

#include "broker/config/listeners.h"

namespace quokka {

// Returns `listeners` with the control plane listener in place of the inter-broker listener, or
// nullopt if there is none. Kafka derives the TLS and SASL configs of both kinds of connection by
// the same rules, so the result can be passed to any function that expects the inter-broker one.
inline std::optional<Listeners> control_plane_of(Listeners listeners) {
  if (!listeners.control_plane) return std::nullopt;
  const auto bound =
      std::ranges::find(listeners.bound, *listeners.control_plane, &ListenerEndpoint::listener);
  if (bound == listeners.bound.end()) return std::nullopt;
  listeners.inter_broker = bound->listener;
  listeners.inter_broker_protocol = bound->protocol;
  return listeners;
}

}  // namespace quokka
