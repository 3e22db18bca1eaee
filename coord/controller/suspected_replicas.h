// Takes suspects, and followers that are cut from their leader, out of ISRs, as far as a wrong
// report does no harm: the partition keeps a leader that seems alive, and min.insync.replicas
// members. Maintenance moves the leaderships.
//
// ControllerCore owns it and calls it on the coordination loop.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "coord/controller/eligible_replicas.h"
#include "coord/controller/picture.h"

namespace quokka {

class SuspectedReplicas {
 public:
  // The references must outlive this object.
  SuspectedReplicas(const Picture& picture, const EligibleReplicas& eligible, BrokerId controller)
      : picture_(picture), eligible_(eligible), controller_(controller) {}

  // A follower that is cut from its leader counts too. The partition must exist.
  bool has_suspect_in_sync(const TopicPartition& tp) const;
  // A replica has just reported its min.insync.replicas. That value is more exact than the
  // controller's estimate, but only until the next event.
  void on_log(const std::string& topic, const ReplicaLog& log);
  void forget_reports() { just_reported_.clear(); }

  // Returns the members of the ISR of `state` that should leave it.
  Replicas leaving(const TopicPartition& tp, const LeaderAndIsr& state) const;
  // Removes them from a proposed state, in a new leader epoch.
  void shrink(const TopicPartition& tp, LeaderAndIsr& proposed) const;

 private:
  std::optional<int32_t> minimum(const TopicPartition& tp, const LeaderAndIsr& state) const;

  const Picture& picture_;
  const EligibleReplicas& eligible_;
  const BrokerId controller_;
  std::map<std::string, int32_t> just_reported_;
};

}  // namespace quokka
