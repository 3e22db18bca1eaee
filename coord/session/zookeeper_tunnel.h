// A secured way to ZooKeeper for its C client, which opens plain TCP connections itself: Debian
// builds it without TLS and SASL.
//
//   C client -> port of this process -> TLS, login -> ZooKeeper server
//
// The tunnel logs in before it passes on the server's confirmation of the session, so that the C
// client never uses a connection without login.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "protocol/base/loop.h"
#include "protocol/client/host_port.h"
#include "protocol/client/stream.h"
#include "protocol/security/sasl_client.h"

namespace boost::asio {
class io_context;
}

namespace quokka {

class ZookeeperTunnel {
 public:
  using OnLogin = Function<void(Result<std::unique_ptr<SaslClient>>)>;
  struct Settings {
    std::vector<HostPort> servers;  // their names are resolved for each connection
    Duration connect_timeout = Duration::seconds(6);  // TLS included; the login has as long again
    // Makes the login for one connection to a server, and gives it to `done` on the loop, at once
    // or later. Empty: there is none.
    std::function<void(const std::string& host, OnLogin done)> make_login;
    std::string user;  // for messages
  };

  // `streams` reach the servers, with TLS if that is wanted. `io` is the context that `loop` runs.
  // All outlive this. Made on the loop's thread or before it runs, destroyed when it does not run.
  ZookeeperTunnel(boost::asio::io_context& io, Loop& loop, Streams& streams, Settings settings);
  ~ZookeeperTunnel();
  ZookeeperTunnel(const ZookeeperTunnel&) = delete;
  ZookeeperTunnel& operator=(const ZookeeperTunnel&) = delete;

  // Any thread. Addresses for the C client, one for each server; none if this machine has no
  // loopback address.
  const std::vector<HostPort>& entrances() const;
  // Any thread. Why the last attempt to reach a server failed; empty after one that succeeded.
  std::string problem() const;

 private:
  struct Core;
  struct Passage;
  const std::shared_ptr<Core> core_;
};

}  // namespace quokka
