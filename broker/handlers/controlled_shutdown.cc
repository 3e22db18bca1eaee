// ControlledShutdown (key 7), versions 0-3: the controller moves leadership away from a broker that is about to stop.
//
// Answers with the partitions the broker still leads, because nobody else could take them. Not the controller: STALE_CONTROLLER_EPOCH. Version 2
// brought the broker's epoch (KIP-380); a broker that is not registered is BROKER_NOT_AVAILABLE before and UNKNOWN_SERVER_ERROR since, as in Kafka.
#include <vector>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/peers/heartbeat_responder.h"
#include "coord/controller/runner.h"
#include "protocol/messages/controlled_shutdown.h"

namespace quokka {

namespace controlled_shutdown {
namespace {

void handle(CallPtr call, Decoded<ControlledShutdownRequest> decoded, ControllerRunner& controller, HeartbeatResponder& heartbeats) {
  const BrokerId id = decoded.request.broker_id;
  const BrokerEpoch epoch = decoded.request.broker_epoch;
  controller.controlled_shutdown(id, epoch, [&heartbeats, id, epoch, answered = std::move(call)](ShutdownAnswer answer) mutable {
    // A broker that still leads replicated partitions must be reported at once if it fails.
    if (answer.error == ErrorCode::NONE && answer.remaining.empty()) heartbeats.on_controlled_shutdown(id, epoch);
    ControlledShutdownResponse response;
    const bool elsewhere = answer.error == ErrorCode::NOT_CONTROLLER;
    response.error_code = elsewhere ? ErrorCode::STALE_CONTROLLER_EPOCH : answer.error;
    std::vector<ControlledShutdownResponse::RemainingPartition> remaining;
    for (const TopicPartition& partition : answer.remaining) remaining.push_back({partition.topic, partition.partition});
    response.remaining_partitions = remaining;
    reply(std::move(answered), response);
  });
}

}  // namespace
}  // namespace controlled_shutdown

void handle_controlled_shutdown(Services& services, CallPtr call) { run_handler(&controlled_shutdown::handle, services, std::move(call), &deny<ControlledShutdownResponse>); }

}  // namespace quokka
