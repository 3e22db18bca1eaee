// Envelope (key 58), version 0: wraps a request that a broker forwards for a client. A ZooKeeper
// cluster forwards no requests, so the handler closes the connection, as Kafka does.
#include "protocol/messages/envelope.h"

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"

namespace quokka {

namespace envelope {
namespace {

void handle(CallPtr call, Decoded<EnvelopeRequest>) {
  call->close("it sent an Envelope, and requests are not forwarded in a ZooKeeper cluster");
}

}  // namespace
}  // namespace envelope

void handle_envelope(Services& services, CallPtr call) {
  run_handler(&envelope::handle, services, std::move(call));
}

}  // namespace quokka
