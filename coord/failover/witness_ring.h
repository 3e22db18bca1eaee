// Decides which brokers watch which. PURE.
#pragma once

#include <cstddef>
#include <vector>

#include "coord/view/cluster_view.h"
#include "coord/znodes/failure_report.h"

namespace quokka {

// A broker watches this many others closely, and has as many witnesses, whatever the size of the
// cluster.
inline constexpr size_t kWitnesses = 3;
// It takes this many of them to suspect a broker without a check through ZooKeeper.
inline constexpr size_t kWitnessesNeeded = 2;

// Returns the brokers that `self` watches: its successors on a ring of the brokers that have
// heartbeats. Racks alternate on the ring, so that most witnesses of a broker survive its rack.
std::vector<Incarnation> watched_by(BrokerId self, const BrokerViews& brokers);

// Returns the brokers that watch `self`.
std::vector<Incarnation> witnesses_of(BrokerId self, const BrokerViews& brokers);

// Returns how many brokers may be suspected of mere silence at a time. More are likelier to be a
// network partition or an overload, in which moving work does harm.
size_t suspects_max(const BrokerViews& brokers);

}  // namespace quokka
