// Secures the ZooKeeper sessions of this process. It sets up the tunnel that provides TLS and SASL
// authentication, and determines whether the sessions protect their znodes with ACLs.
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
  // Applies to all sessions that begin after this call. They must end before this object is
  // destroyed. `config` names the ZooKeeper servers.
  ZookeeperAccess(const ZookeeperSecurity& security, const BrokerConfig& config);
  ~ZookeeperAccess();
  ZookeeperAccess(const ZookeeperAccess&) = delete;
  ZookeeperAccess& operator=(const ZookeeperAccess&) = delete;

 private:
  // The tunnel has its own event loop. On a busy loop, pings could be delayed so long that the
  // servers expire the session.
  struct Passing {
    EventLoop loop{"zk-tunnel"};
    // Runs the blocking calls to the KDC; nullptr without Kerberos.
    std::unique_ptr<ThreadPool> tickets;
    std::unique_ptr<TcpStreams> streams;
    std::unique_ptr<ZookeeperTunnel> tunnel;
  };

  // Nullptr if ZooKeeper's C client connects to the servers directly.
  std::unique_ptr<Passing> passing_;
};

}  // namespace quokka
