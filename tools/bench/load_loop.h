// Where the connections of a load live: one thread that waits for them and for points in time.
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

  // TLS and logins are as `client` has them. `client` outlives this.
  explicit LoadLoop(const BlockingClientSettings& client);

  MonoTime now() const { return loop_.now(); }
  WallTime wall_now() const { return loop_.wall_now(); }
  // Waits until something happens, at most until `end`, and runs the callbacks of all that
  // happened.
  void wait(MonoTime end);

  // Waits for the connection. Errors: NETWORK_EXCEPTION and those of a refused login.
  Result<std::unique_ptr<Stream>> connect(const HostPort& broker);
  // Does not wait; for brokers that connect() has reached before.
  void start_connect(const HostPort& broker, OnConnected done);

 private:
  // The first address of the broker that takes connections. Numeric.
  Status find_address(const HostPort& broker);
  Result<std::unique_ptr<Stream>> wait_for_connection(
      const std::function<void(OnConnected)>& start);

  const BlockingClientSettings& client_;
  WaitingLoop loop_;
  // Plain connections are polled; those with TLS or a login are Asio's.
  std::unique_ptr<PolledStreams> polled_;
  TcpStreams asio_{loop_.io_context(), loop_, NameLookups::shared(), -1, client_.tls};
  std::optional<SaslStreams> sasl_;
  std::map<std::string, std::string> addresses_;  // by host and port
};

}  // namespace quokka
