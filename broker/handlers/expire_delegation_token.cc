// ExpireDelegationToken (key 40), versions 0-2: makes a token expire after a period, or at once if
// the period is negative. Only its owner and renewers may do that. Any broker serves it.
#include "protocol/messages/expire_delegation_token.h"

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/security/audited_changes.h"
#include "broker/security/delegation_token_requests.h"
#include "broker/security/delegation_token_store.h"
#include "protocol/base/loop.h"

namespace quokka {

namespace expire_delegation_token {
namespace {

void answer(CallPtr call, const Result<int64_t>& expiry_ms) {
  ExpireDelegationTokenResponse response;
  response.error_code = expiry_ms.code();
  response.expiry_timestamp_ms = expiry_ms ? *expiry_ms : -1;
  reply(std::move(call), response);
}

void handle(CallPtr call, Decoded<ExpireDelegationTokenRequest> decoded,
            DelegationTokenStore& store, Loop& coordination) {
  if (!may_ask_for_delegation_tokens(call->peer()))
    return answer(std::move(call), Error{ErrorCode::DELEGATION_TOKEN_REQUEST_NOT_ALLOWED, ""});
  if (!store.enabled())
    return answer(std::move(call), Error{ErrorCode::DELEGATION_TOKEN_AUTH_DISABLED, ""});
  const Bytes hmac = decoded.request.hmac;
  DelegationTokenStore::Extension extension{{hmac.begin(), hmac.end()},
                                            call->peer().principal,
                                            decoded.request.expiry_time_period_ms,
                                            requester_of(*call)};
  coordination.post([&store, call = std::move(call), extension = std::move(extension)]() mutable {
    store.expire(extension, [call = std::move(call)](const Result<int64_t>& expiry_ms) mutable {
      answer(std::move(call), expiry_ms);
    });
  });
}

}  // namespace
}  // namespace expire_delegation_token

void handle_expire_delegation_token(Services& services, CallPtr call) {
  run_handler(&expire_delegation_token::handle, services, std::move(call));
}

}  // namespace quokka
