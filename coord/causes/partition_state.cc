#include "coord/causes/partition_state.h"

#include <utility>

namespace quokka {

std::string_view name(PartitionState state) {
  switch (state) {
    case PartitionState::offline:
      return "offline";
    case PartitionState::under_min_isr:
      return "under-min-isr";
    case PartitionState::under_replicated:
      return "under-replicated";
    case PartitionState::in_sync:
      break;
  }
  return "in-sync";
}

PartitionState state_of(const ClusterView& view, const PartitionView& partition,
                        int32_t min_insync_replicas) {
  if (!view.is_live(partition.leader)) return PartitionState::offline;
  if (partition.isr.size() >= partition.replicas.size()) return PartitionState::in_sync;
  return std::cmp_less(partition.isr.size(), min_insync_replicas)
             ? PartitionState::under_min_isr
             : PartitionState::under_replicated;
}

}  // namespace quokka
