// A local proxy that adds TLS and SASL to the connections of the ZooKeeper C client. Debian builds
// that client without either, so it can only open plain TCP connections.
//
//   C client -> loopback port of this process -> TLS, SASL -> ZooKeeper server
//
// The tunnel authenticates before it forwards the server's session confirmation, so the C client
// never uses an unauthenticated connection.
//
// One host name may stand for several servers. Each connection begins with the next address of the
// name, because a server outside the quorum accepts connections and then closes them.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "protocol/base/loop.h"
#include "protocol/client/host_port.h"
#include "protocol/client/name_resolver.h"
#include "protocol/security/sasl_client.h"

namespace boost::asio {
class io_context;
}

namespace quokka {

class TcpStreams;

class ZookeeperTunnel {
 public:
  using OnLogin = Function<void(Result<std::unique_ptr<SaslClient>>)>;
  struct ConnectedServer {
    std::string host, address;
    bool has_other_addresses = false;
  };
  struct Settings {
    std::vector<HostPort> servers;                // their names are resolved for each connection
    NameLookups* names = &NameLookups::shared();  // outlives the tunnel
    bool certificate_may_name_address = true;     // instead of the host name
    // The timeout for connecting, including TLS. Authentication gets the same time again.
    Duration connect_timeout = Duration::seconds(6);
    // Creates the SASL client for one connection to a server and passes it to `done` on the loop,
    // immediately or later. It is empty if SASL is not used.
    std::function<void(const ConnectedServer& server, OnLogin done)> make_login;
    std::string user;  // for messages
  };

  // `streams` connects to the servers, with TLS if configured. `io` is the context that `loop`
  // runs. All three must outlive the tunnel. Construct it on the loop's thread or before the loop
  // runs, and destroy it while the loop is not running.
  ZookeeperTunnel(boost::asio::io_context& io, Loop& loop, TcpStreams& streams, Settings settings);
  ~ZookeeperTunnel();
  ZookeeperTunnel(const ZookeeperTunnel&) = delete;
  ZookeeperTunnel& operator=(const ZookeeperTunnel&) = delete;

  // Any thread. Returns the addresses that the C client connects to, one for each server. The list
  // is empty if this machine has no loopback address.
  const std::vector<HostPort>& entrances() const;
  // Any thread. Returns why the last connection attempt failed, or an empty string if it succeeded.
  std::string problem() const;
  // Any thread. Returns the number of connections on which SASL authentication has failed.
  uint64_t authentication_failures() const;

 private:
  struct Core;
  struct Passage;
  const std::shared_ptr<Core> core_;
};

}  // namespace quokka
