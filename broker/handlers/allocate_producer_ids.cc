// AllocateProducerIds (key 67), version 0: a block of producer ids for a broker (KIP-730), from the controller.
//
// NOT_CONTROLLER elsewhere, BROKER_ID_NOT_REGISTERED and STALE_BROKER_EPOCH for a broker that is not, or no longer, the registered one.
#include "protocol/messages/allocate_producer_ids.h"
#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "coord/controller/runner.h"

namespace quokka {

namespace allocate_producer_ids {
namespace {

void handle(CallPtr call, Decoded<AllocateProducerIdsRequest> decoded, ControllerRunner& controller) {
  const AllocateProducerIdsRequest& request = decoded.request;
  controller.allocate_producer_ids(request.broker_id, request.broker_epoch, [answered = std::move(call)](Result<ProducerIdRange> range) mutable {
    AllocateProducerIdsResponse response;
    response.error_code = range.code();
    if (range) {
      response.producer_id_start = range->first;
      response.producer_id_len = range->count;
    }
    reply(std::move(answered), response);
  });
}

}  // namespace
}  // namespace allocate_producer_ids

void handle_allocate_producer_ids(Services& services, CallPtr call) { run_handler(&allocate_producer_ids::handle, services, std::move(call), &deny<AllocateProducerIdsResponse>); }

}  // namespace quokka
