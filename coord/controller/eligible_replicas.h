// Maintains the eligible leader replicas (ELR, KIP-966) in the states that the controller writes.
//
// A replica that leaves the ISR has every committed record until the high watermark advances. The
// leader learns of the ELR together with the smaller ISR, and then commits nothing until the
// controller has emptied the ELR. Safety therefore does not depend on the two agreeing on
// min.insync.replicas: a leader that has enough replicas requests that write with AlterPartition.
//
// ControllerCore owns it. LogInquiries runs the elections that use the ELR.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "coord/controller/log_inquiries.h"
#include "coord/controller/picture.h"

namespace quokka {

class EligibleReplicas {
 public:
  // Returns a topic's min.insync.replicas as far as the controller's own broker knows it. That
  // broker learns of every change, but of a new topic's configs only if it has a replica.
  using ConfiguredMinimum = std::function<int32_t(const std::string& topic)>;

  // The references must outlive this object. `configured` may be empty.
  EligibleReplicas(const Picture& picture, const LogInquiries& inquiries,
                   ConfiguredMinimum configured)
      : picture_(picture), inquiries_(inquiries), configured_(std::move(configured)) {}

  // Records the min.insync.replicas that a replica has reported.
  void on_log(const std::string& topic, const ReplicaLog& log);
  // Must precede the removal of the broker from the picture.
  void on_broker_gone(BrokerId id);
  void forget_topic(const std::string& topic) { reported_.erase(topic); }

  // Returns the eligibility that goes with `next`, the successor of the partition's current state.
  // `asked` is the request of a leader that has proposed `next`.
  Eligibility after(const TopicPartition& tp, const LeaderAndIsr& next,
                    const AlterIsr& asked = {}) const;
  // The same for a step of a reassignment. The replicas that it takes out of the ISR are deleted.
  Eligibility after_reassignment(const TopicPartition& tp, const LeaderAndIsr& next) const;

  // Returns the size below which the ISR of a partition commits nothing. It may be too low unless
  // has_report() is true, or the controller's broker has a replica.
  int32_t estimated_minimum(const std::string& topic, const Assignment& assignment) const;
  bool has_report(const std::string& topic) const { return reported_.contains(topic); }

 private:
  // True if this controller has seen a broker that keeps no ELR vanish or lose the replica's disk.
  bool has_failed_without_elr(BrokerId leader, const TopicPartition& tp) const;
  // Sets `shared_end` and `receivers` in `result`, which has the other fields.
  void add_sharing(const PartitionPicture& partition, const LeaderAndIsr& next,
                   const AlterIsr& asked, Eligibility& result) const;

  const Picture& picture_;
  const LogInquiries& inquiries_;
  const ConfiguredMinimum configured_;
  std::map<std::string, int32_t> reported_;
  std::set<BrokerId> vanished_;  // Their last registration ended without a controlled shutdown.
};

// Makes the cautious assumptions about a state from before `own_controllers_since`. Controllers of
// Kafka and earlier releases record no outages, and may have let a leader commit despite the ELR.
LeaderAndIsr after_foreign_controllers(LeaderAndIsr state, const Replicas& replicas,
                                       ControllerEpoch own_controllers_since);

}  // namespace quokka
