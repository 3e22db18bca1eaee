#include "coord/controller/proposal_fences.h"

#include <algorithm>

#include "protocol/base/guard.h"

namespace quokka {
namespace {

// Kafka repeats a failed request after 50 ms. A leader that gets no LeaderAndIsr therefore waits
// about five seconds for the responses about its other partitions.
constexpr int kRequestFailuresMax = 100;

}  // namespace

bool ProposalFences::fence(const AlterIsrRequest& request, const AlterIsr& asked,
                           const TopicPartition& tp, ErrorCode error) {
  if (!needs_fence(request, asked, tp, error)) return false;
  Fence fence{request.broker, picture_.partition(tp)->state->leader_epoch.next(), {}};
  for (const auto& [id, broker] : picture_.brokers())
    fence.newest_registration = std::max(fence.newest_registration, broker.epoch);
  const bool may_be_kafka_2 =
      request.version == 0 && !picture_.broker(request.broker)->has_eligibility;
  if (may_be_kafka_2) fence.request_failures_left = kRequestFailuresMax;
  by_topic_[tp.topic].insert_or_assign(tp.partition, fence);
  return true;
}

bool ProposalFences::needs_fence(const AlterIsrRequest& request, const AlterIsr& asked,
                                 const TopicPartition& tp, ErrorCode error) {
  const LeaderAndIsr& state = *picture_.partition(tp)->state;
  if (request.broker != state.leader) return false;
  const bool is_ineligible =
      error == ErrorCode::INELIGIBLE_REPLICA || error == ErrorCode::OPERATION_NOT_ATTEMPTED;
  if (request.version == 0 && (is_ineligible || error == ErrorCode::INVALID_REQUEST)) return true;

  const Fence* last = find(tp);
  const bool is_fenced = last != nullptr && last->leader_epoch == state.leader_epoch;
  // A leader of this release withdraws a rejected proposal by itself.
  if (is_ineligible) return !is_fenced && !picture_.broker(request.broker)->has_generations;
  if (error != ErrorCode::NONE || asked.is_withdrawal || !guard_on("H17 h")) return false;
  for (size_t i = 0; i < asked.isr.size(); ++i) {
    const bool has_epoch = i < asked.isr_epochs.size() && asked.isr_epochs[i].value >= 0;
    const LiveBroker* broker = picture_.broker(asked.isr[i]);
    if (broker == nullptr || has_epoch || contains(state.isr, asked.isr[i])) continue;
    if (!is_fenced || broker->epoch > last->newest_registration) return true;
  }
  return false;
}

bool ProposalFences::fail_request(const TopicPartition& tp) {
  Fence* fence = find(tp);
  if (fence == nullptr || fence->request_failures_left == 0) return false;
  --fence->request_failures_left;
  return true;
}

// The next request may have been built before the leader handled LeaderAndIsr. If the one after it
// still has the old proposal, the leader is Kafka 3.0 or later, which needs the partition's error.
void ProposalFences::on_role_answered(BrokerId broker, const TopicPartition& tp) {
  if (Fence* fence = find(tp); fence != nullptr && fence->leader == broker)
    fence->request_failures_left = std::min(fence->request_failures_left, 1);
}

ProposalFences::Fence* ProposalFences::find(const TopicPartition& tp) {
  const auto topic = by_topic_.find(tp.topic);
  if (topic == by_topic_.end()) return nullptr;
  const auto fence = topic->second.find(tp.partition);
  return fence == topic->second.end() ? nullptr : &fence->second;
}

}  // namespace quokka
