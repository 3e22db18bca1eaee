#include "broker/runtime/zookeeper_access.h"

#include "coord/session/connect_string.h"
#include "coord/session/zookeeper_client.h"

namespace quokka {

ZookeeperAccess::ZookeeperAccess(const ZookeeperSecurity& security, const BrokerConfig& config) {
  SessionSecurity& sessions = SessionSecurity::of_process();
  sessions.set_acl = security.set_acl;
  const Result<ConnectString> connect = parse_connect_string(config.zookeeper_connect);
  if (security.is_plain() || !connect)
    return;  // the first session reports an invalid connect string
  passing_ = std::make_unique<Passing>();
  EventLoop& loop = passing_->loop;
  if (security.login && security.login->kerberos)
    passing_->tickets = std::make_unique<ThreadPool>(1, 1000, "zk-tickets");
  ZookeeperTunnel::Settings settings =
      tunnel_settings(security, *connect, loop, passing_->tickets.get());
  settings.connect_timeout = Duration::millis(config.zookeeper_session_timeout_ms / 3);
  passing_->streams = std::make_unique<TcpStreams>(loop.io_context(), loop, NameLookups::shared(),
                                                   -1, security.tls);
  passing_->tunnel = std::make_unique<ZookeeperTunnel>(loop.io_context(), loop, *passing_->streams,
                                                       std::move(settings));
  sessions.tunnel = passing_->tunnel.get();
  loop.start();
}

ZookeeperAccess::~ZookeeperAccess() {
  SessionSecurity::of_process() = {};
  if (!passing_) return;
  if (passing_->tickets) passing_->tickets->stop();
  passing_->loop.stop();
}

}  // namespace quokka
