// The code that the four delegation token APIs share.
#pragma once

#include <string_view>

#include "broker/request/reply.h"
#include "broker/security/audited_changes.h"
#include "broker/security/delegation_token_store.h"

namespace quokka {

// Only clients that have authenticated by other means than a token may create or change tokens.
// This keeps the holder of a stolen token from extending its life.
inline bool may_ask_for_delegation_tokens(const Peer& peer) {
  return !peer.has_delegation_token && peer.principal != "User:ANONYMOUS";
}

// Serves RenewDelegationToken and ExpireDelegationToken. `change` is renew() or expire().
template <class Response>
void change_token_expiry(CallPtr call, Bytes hmac, int64_t period_ms,
                         decltype(&DelegationTokenStore::renew) change, DelegationTokenStore& store,
                         Loop& coordination) {
  const bool is_allowed = may_ask_for_delegation_tokens(call->peer());
  DelegationTokenStore::Extension extension{
      {hmac.begin(), hmac.end()}, call->peer().principal, period_ms, requester_of(*call)};
  auto respond = [call = std::move(call)](const Result<int64_t>& expiry_ms) mutable {
    Response response;
    response.error_code = expiry_ms.code();
    response.expiry_timestamp_ms = expiry_ms ? *expiry_ms : -1;
    reply(std::move(call), response);
  };
  if (!is_allowed) return respond(Error{ErrorCode::DELEGATION_TOKEN_REQUEST_NOT_ALLOWED, ""});
  if (!store.enabled()) return respond(Error{ErrorCode::DELEGATION_TOKEN_AUTH_DISABLED, ""});
  coordination.post(
      [&store, change, extension = std::move(extension), respond = std::move(respond)]() mutable {
        (store.*change)(extension, std::move(respond));
      });
}

// Splits a principal such as "User:alice" into the two fields that messages have.
struct PrincipalParts {
  explicit PrincipalParts(std::string_view principal)
      : type(principal.substr(0, principal.find(':'))),
        name(principal.substr(type.size() < principal.size() ? type.size() + 1 : type.size())) {}
  std::string_view type, name;
};

}  // namespace quokka
