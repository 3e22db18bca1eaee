// The parts that subsystems offer to request handlers and to each other, found by their type. A
// handler names those that it uses as its parameters (broker/handlers/handler.h).
#pragma once

#include <atomic>
#include <cstdint>
#include <string>

#include "protocol/base/check.h"
#include "protocol/base/ids.h"

namespace quokka {

class AccusedHolder;
class Authorizer;
class Balancer;
class ClientLoads;
class ClientQuotas;
class ClusterLinks;
class ConfigStore;
class Configuration;
class ControlRequests;
class ControllerChannel;
class ControllerRunner;
class DelegationTokenStore;
class Explainer;
class FetchReader;
class GroupConfigs;
class GroupCoordinator;
class HeartbeatResponder;
class Kafka4Gate;
class LeaderEpochRequester;
class LogDirectories;
class Loop;
class PacedSession;
class PartitionRates;
class PeerRouter;
class Pool;
class ProducerConnections;
class ProducerIds;
class QueueInspector;
class Refusals;
class ReplicaFetchers;
class ReplicaTable;
class ReplicationThrottle;
class ReplicationThrottles;
class RestoreGuard;
class RuleStore;
class ScratchPool;
class ShareCoordinator;
class ShareDelivery;
class ShareStateStore;
class StoreAccessTracker;
class TieringGate;
class TieringStatus;
class TopicConfigs;
class TopicCreator;
class Traffic;
class TransactionCoordinator;
class TransactionVerifier;
class ViewHolder;
class ZookeeperSession;
struct HeavyWork;

struct BrokerIdentity {
  BrokerId id;
  std::string cluster_id;
};
struct FinalizedFeatures {
  const std::atomic<int64_t>& epoch;  // version of /feature; -1 unless it is there and enabled
};
struct ConsumerProtocol {
  const std::atomic<bool>& offered;  // every registered broker has it
};

// The features of Kafka 4 that every broker must have: share groups, group configs, subscriptions
// by regular expression, and the migration of live groups.
struct Kafka4Features {
  const std::atomic<bool>& offered;
  const Kafka4Gate* gate = nullptr;  // lets why_not_offered() name the cause
};

template <class Part>
class ServiceSlot {
 protected:
  void fill(Part& part) { part_ = &part; }
  Part* part_ = nullptr;
};

// Holds a pointer to one object of each listed type, and owns none of them. It is filled on the
// coordination loop before the listeners open. Afterwards any thread may read it.
template <class... Listed>
class ServiceTable : private ServiceSlot<Listed>... {
 public:
  // Each object fills the slot of its type or of its base class. It must outlive every request.
  template <class... Provided>
  void provide(Provided&... parts) {
    (fill(parts), ...);
  }

  // nullptr until the part is provided.
  template <class Part>
  Part* find() const {
    return ServiceSlot<Part>::part_;
  }
  template <class Part>
  Part& get() const {
    QUOKKA_CHECK(find<Part>() != nullptr, "no subsystem has provided this part yet");
    return *find<Part>();
  }
  bool is_complete() const { return (... && (find<Listed>() != nullptr)); }

 private:
  using ServiceSlot<Listed>::fill...;
};

// The Loop is the coordination loop: ZookeeperSession, PacedSession and ConfigStore are called on it.
class Services : public ServiceTable<Loop, Pool, const Configuration, TopicConfigs, ViewHolder,
                                     // storage
                                     LogDirectories, RestoreGuard,
                                     // coordination and configs
                                     ZookeeperSession, PacedSession, const BrokerIdentity, const FinalizedFeatures,
                                     const ConsumerProtocol, const Kafka4Features, ConfigStore, const GroupConfigs,
                                     // security and quotas
                                     const Authorizer, RuleStore, DelegationTokenStore, Refusals,
                                     ClientQuotas,
                                     // replication and the controller
                                     ReplicaTable, ReplicationThrottle, ReplicationThrottles,
                                     ControlRequests, ControllerChannel, ControllerRunner,
                                     LeaderEpochRequester, HeartbeatResponder, PeerRouter, ReplicaFetchers,
                                     // coordinators
                                     GroupCoordinator, TransactionCoordinator, TransactionVerifier,
                                     ProducerIds, ProducerConnections,
                                     // tiered storage
                                     const TieringStatus, const TieringGate, const StoreAccessTracker,
                                     // requests
                                     FetchReader, TopicCreator, Traffic, ScratchPool, const HeavyWork, ClientLoads,
                                     // share groups
                                     ShareCoordinator, ShareStateStore, ShareDelivery, QueueInspector,
                                     // balancing
                                     Balancer, PartitionRates,
                                     // links to other clusters
                                     ClusterLinks,
                                     // diagnosis
                                     Explainer, const AccusedHolder> {};

}  // namespace quokka
