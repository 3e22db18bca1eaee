// ExpireDelegationToken (key 40), versions 0-2: makes a token expire after a period, or at once if
// the period is negative. Only its owner and renewers may do that. Any broker serves it.
#include "protocol/messages/expire_delegation_token.h"

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/security/delegation_token_requests.h"

namespace quokka {

namespace expire_delegation_token {
namespace {

void handle(CallPtr call, Decoded<ExpireDelegationTokenRequest> decoded,
            DelegationTokenStore& store, Loop& coordination) {
  change_token_expiry<ExpireDelegationTokenResponse>(
      std::move(call), decoded.request.hmac, decoded.request.expiry_time_period_ms,
      &DelegationTokenStore::expire, store, coordination);
}

}  // namespace
}  // namespace expire_delegation_token

void handle_expire_delegation_token(Services& services, CallPtr call) {
  run_handler(&expire_delegation_token::handle, services, std::move(call));
}

}  // namespace quokka
