// Lets a leader invalidate a partition epoch that its controller does not increment.
#pragma once

#include "broker/replica/leader.h"
#include "coord/session/zookeeper_session.h"
#include "protocol/base/function.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"

namespace quokka {

// Writes the partition's state znode again without a change, so that every controller fails to
// store an ISR that was proposed under `state.partition_epoch`. Kafka's leaders wrote that znode
// themselves before KIP-497, and its controllers still read it after the same notification.
//
// `done` gets a success only if the znode has had a later version with the leader and ISR of
// `state`. It is safe to repeat the call after an error. Call it on the session's loop.
void rewrite_partition_state(ZookeeperSession& session, const TopicPartition& partition,
                             BrokerId leader, const CommittedPartitionState& state,
                             Function<void(Status)> done);

}  // namespace quokka
