// The ListOffsets requests with which a follower finds out where the leader's log lies.
#pragma once

#include "broker/log/log_tiering.h"
#include "protocol/base/function.h"
#include "protocol/client/typed_call.h"

namespace quokka {

struct LeaderQuery {
  ClientConnection* connection = nullptr;  // nullptr if the leader is not registered
  BrokerId follower;
  TopicPartition partition;
  LeaderEpoch leader_epoch;
};

// Call these on the connection's loop. `done` runs once on that loop, possibly within the call.
void request_leader_offset(const LeaderQuery& query, int16_t version, int64_t timestamp,
                           Function<void(Result<Offset>)> done);
// Follows OFFSET_MOVED_TO_TIERED_STORAGE. The leader describes its remote records itself, so a new
// replica catches up even while the object store is unavailable.
void request_remote_prefix(const LeaderQuery& query, Function<void(Result<RemotePrefix>)> done);

}  // namespace quokka
