#include "coord/controller/proposal_fences.h"

#include <algorithm>

#include "protocol/base/guard.h"

namespace quokka {

bool ProposalFences::fence(const AlterIsrRequest& request, const AlterIsr& asked,
                           const TopicPartition& tp, ErrorCode error) {
  if (!needs_fence(request, asked, tp, error)) return false;
  Fence fence{picture_.partition(tp)->state->leader_epoch.next(), {}};
  for (const auto& [id, broker] : picture_.brokers())
    fence.newest_registration = std::max(fence.newest_registration, broker.epoch);
  by_topic_[tp.topic].insert_or_assign(tp.partition, fence);
  return true;
}

bool ProposalFences::needs_fence(const AlterIsrRequest& request, const AlterIsr& asked,
                                 const TopicPartition& tp, ErrorCode error) const {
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

const ProposalFences::Fence* ProposalFences::find(const TopicPartition& tp) const {
  const auto topic = by_topic_.find(tp.topic);
  if (topic == by_topic_.end()) return nullptr;
  const auto fence = topic->second.find(tp.partition);
  return fence == topic->second.end() ? nullptr : &fence->second;
}

}  // namespace quokka
