// CreateDelegationToken (key 38), versions 0-3: creates a token with which a client can
// authenticate as the token's owner (KIP-48). Any broker serves it. Since version 3 a client can
// create a token for another owner (KIP-373), which needs CreateTokens on that user.
#include "protocol/messages/create_delegation_token.h"

#include <algorithm>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/security/audited_changes.h"
#include "broker/security/delegation_token_requests.h"
#include "broker/security/delegation_token_store.h"
#include "protocol/base/loop.h"

namespace quokka {

namespace create_delegation_token {
namespace {

constexpr std::string_view kUser = "User";

using Wish = DelegationTokenStore::Wish;

CreateDelegationTokenResponse response_for(int16_t version, std::string_view owner,
                                           std::string_view requester) {
  const PrincipalParts of_owner(owner), of_requester(requester);
  CreateDelegationTokenResponse response;
  response.principal_type = of_owner.type;
  response.principal_name = of_owner.name;
  if (version < 3) return response;  // older versions have no requester fields
  response.token_requester_principal_type = of_requester.type;
  response.token_requester_principal_name = of_requester.name;
  return response;
}

void refuse(CallPtr call, const Wish& wish, ErrorCode error) {
  CreateDelegationTokenResponse response =
      response_for(call->version(), wish.owner, wish.requester);
  response.error_code = error;
  response.issue_timestamp_ms = response.expiry_timestamp_ms = response.max_timestamp_ms = -1;
  reply(std::move(call), response);
}

void answer(CallPtr call, const DelegationTokens::Token& token) {
  CreateDelegationTokenResponse response =
      response_for(call->version(), token.details.owner, token.details.requester);
  response.issue_timestamp_ms = token.details.issue_timestamp_ms;
  response.expiry_timestamp_ms = token.details.expiry_timestamp_ms;
  response.max_timestamp_ms = token.details.max_timestamp_ms;
  response.token_id = token.details.token_id;
  response.hmac = token.hmac;
  reply(std::move(call), response);
}

Wish wish_of(const CreateDelegationTokenRequest& request, const std::string& requester) {
  const std::string_view owner = request.owner_principal_name.value_or("");
  Wish wish;
  wish.owner = owner.empty() ? requester
                             : std::string(request.owner_principal_type.value_or("")) + ":" +
                                   std::string(owner);
  wish.requester = requester;
  for (const auto& each : request.renewers)
    wish.renewers.push_back(std::string(each.principal_type) + ":" +
                            std::string(each.principal_name));
  wish.lifetime_ms = request.max_lifetime_ms;
  return wish;
}

ErrorCode check(const CreateDelegationTokenRequest& request, const Wish& wish, const Access& access,
                const Peer& peer) {
  if (!may_ask_for_delegation_tokens(peer)) return ErrorCode::DELEGATION_TOKEN_REQUEST_NOT_ALLOWED;
  if (wish.owner != wish.requester &&
      !access.allows_special(Operation::create_tokens, ResourceType::user, wish.owner))
    return ErrorCode::DELEGATION_TOKEN_AUTHORIZATION_FAILED;
  const bool are_users = std::all_of(request.renewers.begin(), request.renewers.end(),
                                     [](const auto& each) { return each.principal_type == kUser; });
  return are_users ? ErrorCode::NONE : ErrorCode::INVALID_PRINCIPAL_TYPE;
}

void handle(CallPtr call, Decoded<CreateDelegationTokenRequest> decoded, const Access& access,
            DelegationTokenStore& store, Loop& coordination) {
  Wish wish = wish_of(decoded.request, call->peer().principal);
  wish.audited_as = requester_of(*call);
  ErrorCode error = check(decoded.request, wish, access, call->peer());
  if (error == ErrorCode::NONE && !store.enabled())
    error = ErrorCode::DELEGATION_TOKEN_AUTH_DISABLED;
  if (error != ErrorCode::NONE) return refuse(std::move(call), wish, error);
  coordination.post([&store, call = std::move(call), wish = std::move(wish)]() mutable {
    store.create(wish, [call = std::move(call),
                        wish](const Result<DelegationTokens::TokenPtr>& token) mutable {
      if (token) return answer(std::move(call), **token);
      log_error("Failed to create a delegation token of {}: {}", wish.owner, token.error().message);
      refuse(std::move(call), wish, token.code());
    });
  });
}

}  // namespace
}  // namespace create_delegation_token

void handle_create_delegation_token(Services& services, CallPtr call) {
  run_handler(&create_delegation_token::handle, services, std::move(call));
}

}  // namespace quokka
