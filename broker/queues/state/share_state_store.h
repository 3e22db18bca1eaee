// The port through which partition leaders and group coordinators reach the share coordinators.
#pragma once

#include "broker/queues/state/share_state.h"
#include "protocol/base/function.h"
#include "protocol/base/result.h"

namespace quokka {

// Sends each operation to the leader of the key's partition of __share_group_state, which may be
// this broker. It creates that topic if needed, and retries for a limited time while the
// coordinator moves or loads.
//
// Any thread may call it. `done` is called once, on any thread, and never before the call returns.
// Success means that the result is committed. After COORDINATOR_NOT_AVAILABLE or REQUEST_TIMED_OUT,
// a change may or may not take effect.
class ShareStateStore {
 public:
  using Done = Function<void(Status)>;
  using Read = Function<void(Result<ShareState>)>;

  // Replaces the state with an empty one. FENCED_STATE_EPOCH if the stored epoch is higher. If it
  // is the same, nothing changes, so that a retry cannot undo deliveries. The leader epoch and the
  // epoch history are kept if `start` is positive and not above the stored start offset.
  virtual void initialize(SharePartitionKey key, int32_t state_epoch, Offset start, Done done) = 0;
  // Also fences leaders with a lower epoch, which get FENCED_LEADER_EPOCH from then on.
  // GROUP_ID_NOT_FOUND if the key was never initialized or was deleted.
  virtual void read(SharePartitionKey key, LeaderEpoch leader_epoch, Read done) = 0;
  // Returns the state without its batches, and fences nobody. The start offset is -1 and the state
  // epoch 0 if there is no state.
  virtual void summarize(SharePartitionKey key, Read done) = 0;
  // Merges `change.batches` into the state and raises its start offset. The result does not depend
  // on repeated or overtaken writes: for each offset, the higher delivery count wins, and then the
  // higher state. Fails like read(), or with FENCED_STATE_EPOCH.
  virtual void write(SharePartitionKey key, ShareState change, Done done) = 0;
  virtual void erase(SharePartitionKey key, Done done) = 0;

 protected:
  ~ShareStateStore() = default;
};

}  // namespace quokka
