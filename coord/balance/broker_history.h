// Tracks since when brokers have been live or offline, as far as this controller has seen. A new
// controller starts all these times again, so a failover never makes a broker count as lost. PURE.
//
// BalancerCore owns it.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>

#include "coord/controller/picture.h"
#include "protocol/base/time.h"

namespace quokka {

// The number of replicas of every broker that is registered or has one. It visits all partitions.
std::map<BrokerId, size_t> count_replicas(const Picture& picture);

class BrokerHistory {
 public:
  // Returns true if a broker has joined, left, restarted or lost a log directory, or if the
  // suspicions have changed.
  bool update(const Picture& picture, MonoTime now);

  // The brokers that are not registered. It has those with replicas, and those that this controller
  // has seen registered.
  const std::map<BrokerId, MonoTime>& offline_since() const { return offline_since_; }
  // Adds brokers that the picture does not show, because they are offline and have no replicas.
  void expect(const std::set<BrokerId>& brokers, MonoTime now);
  // 0 for a broker that is not offline, or not live.
  Duration offline_for(BrokerId id, MonoTime now) const;
  Duration live_for(BrokerId id, MonoTime now) const;
  // The brokers that have been offline, or have had an offline log directory, for `timeout`.
  std::set<BrokerId> failed_for(Duration timeout, MonoTime now) const;
  // A suspect is not offline, so it never counts as failed.
  bool is_suspected(BrokerId id) const { return suspicions_.suspects.contains(id); }
  Duration stable_for(MonoTime now) const { return now - changed_at_.value_or(now); }

 private:
  struct Registration {
    BrokerEpoch epoch;
    bool is_shutting_down = false;
    MonoTime since;
    std::optional<MonoTime> dir_failed_at;
  };

  std::map<BrokerId, Registration> registered_;
  std::map<BrokerId, MonoTime> offline_since_;
  Suspicions suspicions_;
  std::optional<MonoTime> changed_at_;
};

}  // namespace quokka
