// The subsystem that lets this broker act as the cluster's controller.
#pragma once

#include "broker/node/controller_metrics.h"
#include "broker/peers/controller_peers.h"
#include "broker/subsystem/node_context.h"
#include "coord/controller/runner.h"

namespace quokka {

// Owns the controller, its connections to the brokers and its metrics. The node owns it and calls
// it on the coordination loop.
class ControllerSubsystem final : public Subsystem {
 public:
  explicit ControllerSubsystem(NodeContext& context);

  // Called before the broker registers. It stands for election after each registration.
  void join_election() { runner_.start(); }
  void on_listeners_closing() { runner_.on_listeners_closing(); }
  // Called right before the session is closed, and not in stop(): /controller names this broker
  // until the session ends, so the cluster would have no controller while the logs are flushed.
  void resign() { runner_.stop(); }

  void tick() override;
  void reconfigure(const BrokerConfig& config) override;
  void reconfigure_topic(const std::string& topic, const znodes::ConfigMap& overrides) override;
  void on_registered() override { runner_.on_registered(); }

 private:
  NodeContext& context_;
  ControllerMetrics metrics_;
  ControllerPeers peers_;
  ControllerRunner runner_;
};

}  // namespace quokka
