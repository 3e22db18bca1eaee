// PrepareLeaderChange (key 20001), version 0: the controller is about to elect other leaders for
// partitions that this broker leads. The request needs no fencing, because it only delays acks=1.
#include "protocol/messages/prepare_leader_change.h"

#include <set>
#include <utility>
#include <vector>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/replica/leader_change.h"
#include "broker/replica/replica_table.h"

namespace quokka {
namespace prepare_leader_change_api {
namespace {

void handle(CallPtr call, Decoded<PrepareLeaderChangeRequest> decoded, ReplicaTable& replicas) {
  std::vector<PartitionPtr> partitions;
  std::set<const Partition*> seen;
  for (const PrepareLeaderChangeRequest::Topic& topic : decoded.request.topics)
    for (const PartitionIndex index : topic.partitions)
      if (PartitionPtr found = replicas.find(topic.name, index);
          found && seen.insert(found.get()).second)
        partitions.push_back(std::move(found));
  Loop& loop = call->loop();
  prepare_leader_change(partitions, loop, [call = std::move(call)](bool has_caught_up) mutable {
    reply(std::move(call), PrepareLeaderChangeResponse{
                               has_caught_up ? ErrorCode::NONE : ErrorCode::REQUEST_TIMED_OUT});
  });
}

}  // namespace
}  // namespace prepare_leader_change_api

void handle_prepare_leader_change(Services& services, CallPtr call) {
  run_handler(&prepare_leader_change_api::handle, services, std::move(call),
              &deny<PrepareLeaderChangeResponse>);
}

}  // namespace quokka
