// The single-threaded event loop that runs the connections and timers of a load.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "protocol/client/blocking_client.h"
#include "tools/bench/polled_streams.h"

namespace quokka {

class LoadLoop {
 public:
  using OnConnected = PolledStreams::OnConnected;

  // Uses the TLS and SASL settings of `client`, which must outlive this object.
  explicit LoadLoop(const BlockingClientSettings& client);

  MonoTime now() const { return loop_.now(); }
  WallTime wall_now() const { return loop_.wall_now(); }
  // Waits for events, at most until `end`, and runs their callbacks.
  void wait(MonoTime end);

  // Blocks until the connection is open. Fails with NETWORK_EXCEPTION or an authentication error.
  Result<std::unique_ptr<Stream>> connect(const HostPort& broker);
  // Does not block. Use it only for brokers that connect() has reached before.
  void start_connect(const HostPort& broker, OnConnected done);

 private:
  // Finds and caches the first IP address of the broker that accepts connections.
  Status find_address(const HostPort& broker);
  Result<std::unique_ptr<Stream>> wait_for_connection(
      const std::function<void(OnConnected)>& start);

  const BlockingClientSettings& client_;
  WaitingLoop loop_;
  // Connections with SASL use Asio. All others use epoll directly.
  std::unique_ptr<PolledStreams> polled_;
  TcpStreams asio_{loop_.io_context(), loop_, NameLookups::shared(), -1, client_.tls};
  std::optional<SaslStreams> sasl_;
  std::map<std::string, std::string> addresses_;  // by host and port
};

}  // namespace quokka
