// Elections that somebody asks for although the partition may have a leader: ElectLeaders,
// /admin/preferred_replica_election, and the regular check of the leader imbalance. Elections that
// a failure makes necessary are not among them.
//
// Owned by ControllerCore, which writes the states that next() returns and reports what became of
// them.
#pragma once

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "coord/controller/effects.h"
#include "coord/controller/events.h"
#include "coord/controller/log_inquiries.h"
#include "coord/controller/picture.h"
#include "protocol/base/result.h"

namespace quokka {

class RequestedElections {
 public:
  struct Elected {
    TopicPartition tp;
    ElectionType type = ElectionType::preferred;
    LeaderAndIsr state;
  };

  // Both outlive it.
  RequestedElections(const Picture& picture, const LogInquiries& inquiries)
      : picture_(picture), inquiries_(inquiries) {}

  // ElectLeaders: take_answer() has a result for each partition when the leaders are written.
  void request(ElectionType type, const std::vector<TopicPartition>& partitions);
  void request_preferred(const std::vector<TopicPartition>& partitions);
  // Preferred leaders for every broker that misses more than so many percent of the partitions that
  // it should lead.
  void request_if_imbalanced(int percent);

  // Takes the elections that were requested, and returns the states that they lead to.
  std::vector<Elected> next();
  void on_written(const TopicPartition& tp, BrokerId leader);
  // The state could not be written, because it had changed: the election is held again.
  void repeat(const TopicPartition& tp, ElectionType type) { requested_.emplace(tp, type); }

  std::optional<PartitionOutcomes> take_answer() { return std::exchange(answer_, std::nullopt); }
  // True if no election is requested.
  bool empty() const { return requested_.empty(); }

 private:
  Result<LeaderAndIsr> elect(const TopicPartition& tp, ElectionType type) const;
  void answer(const TopicPartition& tp, PartitionOutcome outcome);

  const Picture& picture_;
  const LogInquiries& inquiries_;
  std::map<TopicPartition, ElectionType> requested_;
  std::optional<PartitionOutcomes> answer_;
};

}  // namespace quokka
