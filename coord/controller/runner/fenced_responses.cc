#include "coord/controller/runner/fenced_responses.h"

#include <algorithm>

namespace quokka {
namespace {

// Kafka repeats a failed request after 50 ms. A leader that the controller cannot reach therefore
// waits about five seconds for the responses about its other partitions.
constexpr int kRepeatsMax = 100;

}  // namespace

bool FencedResponses::withhold(const AlterIsrRequest& request, const LiveBroker& leader,
                               const AlterIsrAnswer& response, bool has_pending_requests) {
  // Only Kafka and releases before 0.4.0 register without this capability.
  const bool may_be_kafka = !leader.has_eligibility;
  if (request.version != 0 || !may_be_kafka || response.error != ErrorCode::NONE) return false;
  Proposals fenced;
  for (size_t i = 0; i < response.partitions.size(); ++i) {
    const AlterIsr& asked = request.partitions.at(i);
    if (response.partitions[i].error == ErrorCode::FENCED_LEADER_EPOCH)
      fenced.insert({{asked.topic, asked.partition}, asked.leader_epoch});
  }
  if (fenced.empty()) {
    by_leader_.erase(request.broker);
    return false;
  }
  Withheld& last = by_leader_[request.broker];
  if (last.connected_at != request.connected_at || !std::ranges::includes(last.proposals, fenced)) {
    // The LeaderAndIsr request for a new fence may not have been sent yet.
    last = {request.connected_at, std::move(fenced)};
    return true;
  }
  if (last.has_handled_roles || ++last.repeats >= kRepeatsMax) return false;
  last.has_handled_roles = !has_pending_requests;
  return true;
}

}  // namespace quokka
