#include "coord/controller/deferred_joins.h"

#include "protocol/base/guard.h"

namespace quokka {

bool DeferredJoins::defer(const AlterIsrRequest& request, const AlterIsr& asked,
                          const TopicPartition& tp) {
  if (asked.is_withdrawal || !guard_on("H17 h")) return false;
  bool is_deferred = false;
  Replicas unnamed;
  for (size_t i = 0; i < asked.isr.size(); ++i) {
    const BrokerId id = asked.isr[i];
    const LiveBroker* broker = picture_.broker(id);
    const bool has_epoch = i < asked.isr_epochs.size() && asked.isr_epochs[i].value >= 0;
    if (broker == nullptr || has_epoch || contains(picture_.partition(tp)->state->isr, id))
      continue;
    const Deferral current{request.broker, request.connected_at, broker->epoch};
    if (std::exchange(by_topic_[tp.topic][{tp.partition, id}], current) != current)
      is_deferred = true;
    unnamed.push_back(id);
  }
  if (is_deferred) return true;
  for (const BrokerId id : unnamed) by_topic_.at(tp.topic).erase({tp.partition, id});
  return false;
}

}  // namespace quokka
