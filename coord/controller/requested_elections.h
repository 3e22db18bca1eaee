// Runs the elections that are requested although the partition may have a leader: by ElectLeaders,
// by /admin/preferred_replica_election, or by the periodic leader imbalance check. It does not
// handle elections after a failure.
//
// ControllerCore owns it, writes the states that next() returns, and reports the results.
#pragma once

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "coord/controller/effects.h"
#include "coord/controller/events.h"
#include "coord/controller/log_inquiries.h"
#include "coord/controller/maintenance.h"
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

  // All arguments must outlive this object.
  RequestedElections(const Picture& picture, const LogInquiries& inquiries,
                     const Maintenance& maintenance)
      : picture_(picture), inquiries_(inquiries), maintenance_(maintenance) {}

  // Handles ElectLeaders. Once the new leaders are written, take_answer() returns a result for each
  // partition.
  void request(ElectionType type, const std::vector<TopicPartition>& partitions);
  void request_preferred(const std::vector<TopicPartition>& partitions);
  // Requests preferred leader elections for every broker whose leader imbalance exceeds `percent`.
  // The imbalance is the share of its preferred partitions that it does not lead.
  void request_if_imbalanced(int percent);

  // Runs the pending elections and returns the resulting states.
  std::vector<Elected> next();
  void on_written(const TopicPartition& tp, BrokerId leader);
  // Requests the election again, after its write failed because the state had changed.
  void repeat(const TopicPartition& tp, ElectionType type) { requested_.emplace(tp, type); }

  std::optional<PartitionOutcomes> take_answer() { return std::exchange(answer_, std::nullopt); }
  // True if no election is requested.
  bool empty() const { return requested_.empty(); }

 private:
  Result<LeaderAndIsr> elect(const TopicPartition& tp, ElectionType type) const;
  void answer(const TopicPartition& tp, PartitionOutcome outcome);

  const Picture& picture_;
  const LogInquiries& inquiries_;
  const Maintenance& maintenance_;
  std::map<TopicPartition, ElectionType> requested_;
  std::optional<PartitionOutcomes> answer_;
};

}  // namespace quokka
