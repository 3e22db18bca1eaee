// The brokers that seem to have failed although they are still registered in ZooKeeper.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "protocol/base/ids.h"

namespace quokka {

struct Suspect {
  BrokerEpoch epoch;  // of the registration that is suspected
  // A clause that follows the broker's name, such as "refuses connections from brokers 1 and 3".
  std::string cause{};
  bool is_unreachable = true;  // false if it has only reported a disk that hangs
  // The replicas on the disk that hangs. nullopt stands for all replicas of the broker.
  std::optional<std::set<TopicPartition>> partitions{};
  bool is_alive = false;     // It is unreachable, but responds through ZooKeeper.
  bool awaits_ping = false;  // It has only just refused connections, and may still turn out alive.

  bool covers(const TopicPartition& tp) const { return !partitions || partitions->contains(tp); }
  bool operator==(const Suspect&) const = default;
};

// Broker `to` is alive, but does not respond on the connections that broker `from` opens.
struct Cut {
  BrokerId from, to;

  auto operator<=>(const Cut&) const = default;
};
using Cuts = std::set<Cut>;

struct Suspicions {
  std::map<BrokerId, Suspect> suspects{};
  // These brokers have recovered from repeated suspicions only recently. They get leaderships back
  // only on request, or if no other replica can lead.
  std::set<BrokerId> on_probation{};
  Cuts cuts{};

  bool operator==(const Suspicions&) const = default;
};

}  // namespace quokka
