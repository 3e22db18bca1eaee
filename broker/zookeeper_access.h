// How the ZooKeeper sessions of this process are secured: the tunnel with its TLS and login, and
// whether they protect znodes.
#pragma once

#include <memory>

#include "broker/config/broker_config.h"
#include "broker/net/event_loop.h"
#include "coord/session/zookeeper_security.h"
#include "coord/session/zookeeper_tunnel.h"
#include "protocol/client/tcp_streams.h"

namespace quokka {

class ZookeeperAccess {
 public:
  // Counts for all sessions that begin after this, and end before it is destroyed. `config` names
  // the servers.
  ZookeeperAccess(const ZookeeperSecurity& security, const BrokerConfig& config);
  ~ZookeeperAccess();
  ZookeeperAccess(const ZookeeperAccess&) = delete;
  ZookeeperAccess& operator=(const ZookeeperAccess&) = delete;

 private:
  // The tunnel has an event loop of its own. On a busy one, pings could come so late that the
  // servers end the session.
  struct Passing {
    EventLoop loop{"zk-tunnel"};
    std::unique_ptr<ThreadPool>
        tickets;  // waits for the KDC; nullptr: the login is not with Kerberos
    std::unique_ptr<TcpStreams> streams;
    std::unique_ptr<ZookeeperTunnel> tunnel;
  };

  std::unique_ptr<Passing>
      passing_;  // nullptr: ZooKeeper's C client connects to the servers itself
};

}  // namespace quokka
