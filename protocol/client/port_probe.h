// Finds out why a port does not serve a client: it needs another security.protocol, or it belongs
// to ZooKeeper or to an HTTP server.
//
// A broker that restarts also closes connections, so only a response of the port counts as
// evidence. Probes use connections of their own, and never send credentials.
#pragma once

#include <optional>
#include <string>

#include "protocol/client/host_port.h"
#include "protocol/client/stream.h"
#include "protocol/client/waiting_loop.h"

namespace quokka {

// It is used on the loop's thread, and each call blocks until its probes have ended.
class PortProbe {
 public:
  // `transport` opens the client's connections without SASL. It and `loop` outlive the probe.
  PortProbe(WaitingLoop& loop, Streams& transport, bool uses_tls, HostPort address)
      : loop_(loop), transport_(transport), uses_tls_(uses_tls), address_(std::move(address)) {}

  // For a connection that failed with `error` before the broker had reported its API versions.
  // Returns the mistake and its remedy, or nullopt if a retry may succeed.
  std::optional<std::string> explain_failed_connection(const Error& error);
  // For a client without SASL whose first request made the broker close the connection.
  std::optional<std::string> explain_closed_connection();

 private:
  std::optional<std::string> wrong_transport(Streams& tcp);
  std::optional<std::string> other_service(Streams& streams);
  // The mechanisms of a Kafka listener, or "" if it has no SASL. nullopt without a valid response.
  std::optional<std::string> sasl_mechanisms(Streams& streams);
  Result<std::unique_ptr<Stream>> connect(Streams& streams);
  // The first bytes of the response. Empty if there is none.
  std::string response_to(Streams& streams, const std::string& request);

  WaitingLoop& loop_;
  Streams& transport_;
  const bool uses_tls_;
  const HostPort address_;
};

}  // namespace quokka
