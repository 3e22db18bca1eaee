// SaslHandshake (key 17), versions 0-1: returns ILLEGAL_SASL_STATE. On a SASL listener the
// connection serves the request itself (broker/security/sasl_authentication.h), so this handler
// only sees it on listeners without SASL.
#include "protocol/messages/sasl_handshake.h"

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"

namespace quokka {

namespace sasl_handshake {
namespace {

void handle(CallPtr call, Decoded<SaslHandshakeRequest>) {
  log_warn_every_for(call->peer().address, Duration::seconds(60),
                     "Client {} wants to authenticate (SaslHandshake), which listener {} does not "
                     "offer: set security.protocol=PLAINTEXT in that client",
                     call->peer().address, call->peer().listener);
  SaslHandshakeResponse response;
  response.error_code = ErrorCode::ILLEGAL_SASL_STATE;
  reply(std::move(call), response);
}

}  // namespace
}  // namespace sasl_handshake

void handle_sasl_handshake(Services& services, CallPtr call) {
  run_handler(&sasl_handshake::handle, services, std::move(call));
}

}  // namespace quokka
