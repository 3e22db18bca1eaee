// AllocateProducerIds (key 67), version 0: a block of producer ids for a broker (KIP-730), from the controller.
//
// NOT_CONTROLLER elsewhere, BROKER_ID_NOT_REGISTERED and STALE_BROKER_EPOCH for a broker that is not, or no longer, the registered one.
#include "protocol/messages/allocate_producer_ids.h"
#include "broker/control/control_requests.h"
#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "coord/controller/runner.h"

namespace quokka {

namespace allocate_producer_ids {
namespace {

void handle(CallPtr call, Decoded<AllocateProducerIdsRequest> decoded, ControllerRunner& controller, ControlRequests& control, Loop& coordination) {
  const auto allocate = [&controller, request = decoded.request](Function<void(Result<ProducerIdRange>)> then) {
    controller.allocate_producer_ids(request.broker_id, request.broker_epoch, std::move(then));
  };
  auto respond = [answered = std::move(call)](Result<ProducerIdRange> range) mutable {
    AllocateProducerIdsResponse response;
    response.error_code = range.code();
    if (range) {
      response.producer_id_start = range->first;
      response.producer_id_len = range->count;
    }
    reply(std::move(answered), response);
  };
  if (!controller.is_active()) return respond(Error{ErrorCode::NOT_CONTROLLER, {}});
  // The requesting broker may be Kafka, or may not have reached a restored ZooKeeper yet.
  coordination.post([&control, &coordination, allocate, respond = std::move(respond)]() mutable {
    allocate_unused_ids<ProducerIdRange>(control.guard(), coordination, allocate, std::move(respond));
  });
}

}  // namespace
}  // namespace allocate_producer_ids

void handle_allocate_producer_ids(Services& services, CallPtr call) { run_handler(&allocate_producer_ids::handle, services, std::move(call), &deny<AllocateProducerIdsResponse>); }

}  // namespace quokka
