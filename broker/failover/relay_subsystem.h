// The subsystem that carries control requests across network cuts.
#pragma once

#include <string>

#include "broker/peers/peer_router.h"
#include "broker/subsystem/node_context.h"
#include "coord/relay/relay.h"

namespace quokka {

// Provides PeerRouter, and serves the streams that other brokers relay to this one. The node
// owns it and calls it on the coordination loop.
class RelaySubsystem final : public Subsystem {
 public:
  explicit RelaySubsystem(NodeContext& context);

  void tick() override { relay_.tick(); }

 private:
  void connect_to_self(const std::string& listener, ZookeeperRelay::Connected done);

  NodeContext& context_;
  ZookeeperRelay relay_;
  PeerRouter router_;
  Scope scope_;
};

}  // namespace quokka
