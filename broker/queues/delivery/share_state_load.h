// The steps by which a partition leader takes over the state of a share partition.
#pragma once

#include "broker/config/group_config.h"
#include "broker/queues/delivery/share_ports.h"
#include "broker/queues/state/share_state_store.h"
#include "broker/replica/partition.h"

namespace quokka {

struct ShareStateLoad {
  SharePartitionKey key;
  PartitionPtr replica;
  LeaderEpoch leader_epoch;
  std::shared_ptr<const GroupConfig> config;
};

struct LoadedShareState {
  ShareState state;
  // How many offsets were skipped, if this load applied share.auto.offset.reset=latest.
  int64_t skipped_at_start = 0;
};
using ShareStateLoaded = Function<void(Result<LoadedShareState>)>;

// Reads the state, which fences earlier leaders. If the state has no start offset, it applies
// share.auto.offset.reset and stores the result, so that a later leader cannot choose a higher one.
// Call it on `loop`. `done` runs there later, with a state whose start offset is not negative.
void load_share_state(Loop& loop, const SharePorts& ports, ShareStateLoad load,
                      ShareStateLoaded done);

}  // namespace quokka
