// The definition of an under-replicated partition for the metrics.
#pragma once

#include <algorithm>

#include "broker/replica/partition.h"

namespace quokka {

// As in Kafka (KIP-352), a replica that a reassignment is still adding does not count as missing.
// It is false on a follower.
inline bool is_under_replicated(const Partition& partition, const Partition::State& state) {
  if (!state.reassigning) return state.in_sync < state.replicas;
  return std::ranges::any_of(state.absent, [&](const OutOfSyncFollower& each) {
    return !partition.standing(each.id).is_adding;
  });
}

}  // namespace quokka
