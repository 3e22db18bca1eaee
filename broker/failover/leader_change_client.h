// Sends the controller's PrepareLeaderChange requests.
#pragma once

#include "broker/subsystem/node_context.h"
#include "coord/controller/leader_changes.h"

namespace quokka {

// Asks leaders to let their followers catch up before a planned leader change. The requests bypass
// the controller's queues, where they could wait behind the creation of logs. FailoverSubsystem
// owns it and calls it on the coordination loop.
class LeaderChangeClient {
 public:
  explicit LeaderChangeClient(NodeContext& context);

  // `done` runs once all leaders have responded or timed out, never within the call.
  void prepare(const PartitionsByLeader& planned, Task done);

 private:
  BrokerClient client_;
};

}  // namespace quokka
