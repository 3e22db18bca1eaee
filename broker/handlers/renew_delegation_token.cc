// RenewDelegationToken (key 39), versions 0-2: postpones the expiry of a token, at most to the
// maximum lifetime that it was created with. Only its owner and renewers may do that. Any broker
// serves it.
#include "protocol/messages/renew_delegation_token.h"

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/security/delegation_token_requests.h"

namespace quokka {

namespace renew_delegation_token {
namespace {

void handle(CallPtr call, Decoded<RenewDelegationTokenRequest> decoded, DelegationTokenStore& store,
            Loop& coordination) {
  change_token_expiry<RenewDelegationTokenResponse>(
      std::move(call), decoded.request.hmac, decoded.request.renew_period_ms,
      &DelegationTokenStore::renew, store, coordination);
}

}  // namespace
}  // namespace renew_delegation_token

void handle_renew_delegation_token(Services& services, CallPtr call) {
  run_handler(&renew_delegation_token::handle, services, std::move(call));
}

}  // namespace quokka
