// Keeps leaderships away from suspected brokers, from brokers in maintenance, from full disks, and
// for tiered partitions from brokers that cannot use the object store. The controller applies it to
// the result of every election, so that the election rules need not know about any of these.
//
// ControllerCore owns it.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <utility>

#include "coord/controller/eligible_replicas.h"
#include "coord/controller/full_disks.h"
#include "coord/controller/picture.h"
#include "coord/controller/store_reports.h"

namespace quokka {

class Maintenance {
 public:
  // The references must outlive this object. Without `eligible`, it ignores network cuts.
  Maintenance(const Picture& picture, const FullDisks& full_disks, std::set<BrokerId> brokers,
              const EligibleReplicas* eligible = nullptr)
      : picture_(picture),
        full_disks_(full_disks),
        eligible_(eligible),
        brokers_(std::move(brokers)) {}

  const std::set<BrokerId>& brokers() const { return brokers_; }
  void set_brokers(std::set<BrokerId> brokers) { brokers_ = std::move(brokers); }
  StoreReports& store_reports() { return store_reports_; }

  // Returns a clause such as "is in maintenance" if `broker` should not lead instead of `other`.
  std::optional<std::string> why_avoided(const TopicPartition& tp, BrokerId broker,
                                         BrokerId other) const;
  // Returns the best replica that is online and in the ISR of `state`, if it is better than the
  // leader. The criteria are, from the most important: suspicion and cuts, free space (a leader
  // without it rejects records), access to the object store, maintenance and probation. Probation
  // is ignored for the current leader, and if `is_requested` is true. The partition must exist.
  std::optional<BrokerId> substitute_leader(const TopicPartition& tp, const LeaderAndIsr& state,
                                            bool is_requested = false) const;
  // Gives a proposed state its substitute leader, if there is one, in a new leader epoch.
  void replace_leader(const TopicPartition& tp, LeaderAndIsr& proposed, bool is_requested) const;

 private:
  bool is_below_minimum(const TopicPartition& tp) const;
  // Returns how many more of `replicas` would have to reach `leader` for writes with acks=all.
  int64_t missing_followers(const TopicPartition& tp, BrokerId leader,
                            const Replicas& replicas) const;
  // Returns the candidates that must not lead because of their access to the store.
  Replicas without_store(const TopicPartition& tp, BrokerId leader,
                         const Replicas& candidates) const;

  const Picture& picture_;
  const FullDisks& full_disks_;
  const EligibleReplicas* const eligible_;
  std::set<BrokerId> brokers_;
  StoreReports store_reports_;
};

}  // namespace quokka
