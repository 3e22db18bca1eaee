// The parts of the broker that request handlers work with, found by their type. A handler names those that it uses as its parameters (handler.h).
#pragma once

#include <atomic>
#include <cstdint>
#include <string>

#include "protocol/base/ids.h"

namespace quokka {

class Authorizer;
class ClientQuotas;
class ConfigStore;
class Configuration;
class ControlRequests;
class ControllerRunner;
class DelegationTokenStore;
class Explainer;
class FetchSessions;
class GroupCoordinator;
class LogDirectories;
class Loop;
class Pool;
class ProducerIds;
class ReplicaTable;
class ReplicationThrottle;
class RuleStore;
class ScratchPool;
class TopicConfigs;
class TopicCreator;
class Traffic;
class TransactionCoordinator;
class TransactionVerifier;
class ViewHolder;
class ZookeeperSession;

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

template <class Part>
struct Held {
  Part* part;
};
template <class... Parts>
struct HeldParts : Held<Parts>... {
  HeldParts(Parts*... parts) : Held<Parts>{parts}... {}
};

// Put together by broker/node. The parts outlive every call.
class Services {
 public:
  // The Loop is that of everything that talks to ZooKeeper: ZookeeperSession and ConfigStore are called on it.
  using Parts = HeldParts<const BrokerIdentity, const FinalizedFeatures, const ConsumerProtocol, const Configuration, TopicConfigs, ReplicaTable,
                          LogDirectories, ViewHolder, FetchSessions, ProducerIds, GroupCoordinator, TransactionCoordinator, TransactionVerifier,
                          ControllerRunner, ControlRequests, TopicCreator, Loop, ZookeeperSession, ConfigStore, ReplicationThrottle, ClientQuotas,
                          Pool, Traffic, ScratchPool, const Authorizer, RuleStore, DelegationTokenStore, Explainer>;

  explicit Services(const Parts& parts) : parts_(parts) {}

  template <class Part>
  Part& get() const {
    return *static_cast<const Held<Part>&>(parts_).part;
  }

 private:
  const Parts parts_;
};

}  // namespace quokka
