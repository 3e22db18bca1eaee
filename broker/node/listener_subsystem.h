// The subsystem that opens the broker to other brokers and to clients.
#pragma once

#include <memory>
#include <optional>

#include "broker/node/inter_broker_gate.h"
#include "broker/node/listener_changes.h"
#include "broker/subsystem/node_context.h"

namespace quokka {

class CoordinationSubsystem;

// Drives the CallSource port: it opens the listeners, keeps them in line with the configs, and
// decides when clients are admitted. The node owns it and calls it on the coordination loop.
class ListenerSubsystem final : public Subsystem {
 public:
  ListenerSubsystem(NodeContext& context, CoordinationSubsystem& coordination);

  // The steps of the start, in this order.
  // Binds the listeners, and completes the advertised addresses in NodeContext::config().
  // It takes a callback, because has_listened() must also change during a stop.
  void listen(CallHandler& handler, StepDone done);
  // Accepts connections and serves the requests of brokers.
  void admit_brokers();
  // Serves clients as soon as the controller has sent the cluster's metadata. A client that got an
  // empty Metadata response before that would believe that its topics do not exist.
  Async<Status> admit_clients();

  // True once listen() has ended, also with an error.
  bool has_listened() const { return has_listened_; }
  // Opens and closes listeners until they are the wanted ones, and reloads their security configs.
  // Does nothing before the listeners are open.
  void follow(const Listeners& wanted);
  void reconfigure(const BrokerConfig& config) override;
  // Stops accepting requests, waits for those in flight, and closes all connections.
  void close(Task done);

 private:
  void follow_changes();
  std::string origin_of_listeners() const;
  bool knows_cluster();
  void warn_of_silent_controller() const;

  NodeContext& context_;
  CoordinationSubsystem& coordination_;
  CallSource& calls_;
  std::unique_ptr<BrokerRecognition> recognition_;
  std::unique_ptr<InterBrokerGate> gate_;
  std::unique_ptr<ListenerChanges> changes_;
  bool has_listened_ = false;
  MonoTime brokers_admitted_at_;
  std::optional<MonoTime> brokers_known_at_;
};

}  // namespace quokka
