// Finds the network cuts that affect only the control plane listener.
#pragma once

#include <functional>
#include <map>
#include <set>

#include "broker/peers/broker_client.h"
#include "coord/failover/timing.h"

namespace quokka {

// Heartbeats use the inter-broker listener. So the controller sends ApiVersions requests to the
// control plane listeners of all other brokers, and they send them to the controller's.
// FailoverSubsystem owns this object if the broker has such a listener, and calls it on the
// coordination loop.
class ControlPlaneWatch {
 public:
  // The references must outlive this object.
  ControlPlaneWatch(Loop& loop, Streams& streams, const ViewHolder& view, LinkSettings settings)
      : client_(loop, streams, view, std::move(settings)) {}

  // Call it about once per second. `responds` tells whether a broker's heartbeats are in time. If
  // they are not, its silence says nothing about this listener.
  void check(const std::set<BrokerId>& brokers, const std::function<bool(BrokerId)>& responds,
             FailoverTiming timing);
  // Returns the brokers that have not responded for twice the silence.
  std::set<BrokerId> unreachable() const;

 private:
  struct Contact {
    MonoTime silent_since;
    int unanswered_checks = 0;
    bool is_cut = false;
  };

  void probe(BrokerId id, Duration timeout);

  std::map<BrokerId, Contact> contacts_;
  std::set<BrokerId> in_flight_;
  BrokerClient client_;
};

}  // namespace quokka
