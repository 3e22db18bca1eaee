// Detects within a second that ZooKeeper has stopped responding.
#pragma once

#include <optional>
#include <string>

#include "broker/replica/ack_hold.h"
#include "coord/session/zookeeper_session.h"
#include "coord/znodes/paths.h"
#include "protocol/base/scope.h"

namespace quokka {

// The ZooKeeper client reports a silent server only after two thirds of the session timeout.
// Heartbeats owns this object and calls it on the coordination loop.
class ZookeeperProbe {
 public:
  // The references must outlive this object.
  ZookeeperProbe(ZookeeperSession& session, Loop& loop, AckHold& hold)
      : session_(session), hold_(hold), scope_(loop) {}

  // Sends a read if `is_wanted`, or if AckHold waits for a contact: a broker that gets no
  // heartbeats can still learn of a failover from ZooKeeper.
  void probe(bool is_wanted) {
    const MonoTime now = scope_.loop().now();
    if (!(hold_.is_cut_off(now) || is_wanted) || sent_at_ || !session_.is_connected()) return;
    sent_at_ = now;
    session_.exists(std::string(znodes::kController), Watch::no,
                    scope_.bind([this](ZkOutcome outcome, const ZnodeStat&) {
                      sent_at_.reset();
                      if (outcome == ZkOutcome::ok || outcome == ZkOutcome::no_node)
                        hold_.on_contact(scope_.loop().now());
                    }));
  }
  bool is_silent_for(Duration span) const {
    return !session_.is_connected() || (sent_at_ && scope_.loop().now() - *sent_at_ >= span);
  }

 private:
  ZookeeperSession& session_;
  AckHold& hold_;
  std::optional<MonoTime> sent_at_;
  Scope scope_;
};

}  // namespace quokka
