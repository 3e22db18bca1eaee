// SaslAuthenticate (key 36), versions 0-2: returns ILLEGAL_SASL_STATE, because a request that
// reaches this handler does not follow a successful SaslHandshake. See sasl_handshake.cc.
#include "protocol/messages/sasl_authenticate.h"

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"

namespace quokka {

namespace sasl_authenticate {
namespace {

void handle(CallPtr call, Decoded<SaslAuthenticateRequest>) {
  SaslAuthenticateResponse response;
  response.error_code = ErrorCode::ILLEGAL_SASL_STATE;
  response.error_message = "SaslAuthenticate request received after successful authentication";
  reply(std::move(call), response);
}

}  // namespace
}  // namespace sasl_authenticate

void handle_sasl_authenticate(Services& services, CallPtr call) {
  run_handler(&sasl_authenticate::handle, services, std::move(call));
}

}  // namespace quokka
