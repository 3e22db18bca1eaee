// Keeps leaderships away from brokers in maintenance. The controller applies it to the result of
// every election, so that the election rules need not know about maintenance.
//
// ControllerCore owns it.
#pragma once

#include <optional>
#include <set>
#include <utility>

#include "coord/controller/picture.h"

namespace quokka {

class Maintenance {
 public:
  // The picture must outlive this object.
  explicit Maintenance(const Picture& picture, std::set<BrokerId> brokers = {})
      : picture_(picture), brokers_(std::move(brokers)) {}

  const std::set<BrokerId>& brokers() const { return brokers_; }
  void set_brokers(std::set<BrokerId> brokers) { brokers_ = std::move(brokers); }

  // If the leader of `state` is in maintenance, returns the first replica that is online, in the
  // ISR of `state`, and not in maintenance. The partition must exist.
  std::optional<BrokerId> substitute_leader(const TopicPartition& tp,
                                            const LeaderAndIsr& state) const;
  // Gives a proposed state its substitute leader, if there is one, in a new leader epoch.
  void replace_leader(const TopicPartition& tp, LeaderAndIsr& proposed) const;

 private:
  const Picture& picture_;
  std::set<BrokerId> brokers_;
};

}  // namespace quokka
