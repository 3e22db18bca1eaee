// Invalidates the ISR proposals of Kafka and earlier releases with a new leader epoch.
#pragma once

#include <map>
#include <string>

#include "coord/controller/events.h"
#include "coord/controller/picture.h"

namespace quokka {

// A new leader epoch invalidates every copy of a proposal, on any controller, and every earlier
// fetch. A leader that runs Kafka or an earlier release needs one in three cases:
//
// - It proposes a follower without naming its broker epoch. The follower may have caught up before
//   a restart that lost the end of its log, so it must fetch again in a later leader epoch.
// - Its proposal has an ineligible replica, and the leader epoch did not begin with a fence. After
//   the rejection it commits records without that replica, while a delayed copy may be on its way
//   to a foreign broker that becomes the controller again.
// - It runs Kafka 2.8 or 3.0, which neither retry nor drop a rejected proposal.
//
// ControllerCore owns this object, and calls it on its own thread.
class ProposalFences {
 public:
  explicit ProposalFences(const Picture& picture) : picture_(picture) {}

  // Returns true if the caller must raise the leader epoch and respond with FENCED_LEADER_EPOCH.
  // `error` is the result of check_isr_proposal().
  bool fence(const AlterIsrRequest& request, const AlterIsr& asked, const TopicPartition& tp,
             ErrorCode error);
  void forget_topic(const std::string& name) { by_topic_.erase(name); }

 private:
  // The last leader epoch that was raised for a proposal. Its leader knows this controller, so no
  // proposal of that epoch has gone to an earlier one.
  struct Fence {
    LeaderEpoch leader_epoch;
    BrokerEpoch newest_registration;  // the highest broker epoch at that time
  };

  const Fence* find(const TopicPartition& tp) const;
  bool needs_fence(const AlterIsrRequest& request, const AlterIsr& asked, const TopicPartition& tp,
                   ErrorCode error) const;

  const Picture& picture_;
  std::map<std::string, std::map<PartitionIndex, Fence>> by_topic_;
};

}  // namespace quokka
