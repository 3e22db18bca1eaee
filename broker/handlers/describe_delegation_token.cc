// DescribeDelegationToken (key 41), versions 0-3: returns the tokens of the given principals, or of
// all, with the HMACs that authenticate them. A client sees the tokens that it owns, requested or
// may renew. For other tokens it needs Describe on the token or DescribeTokens on its owner
// (KIP-373). Version 3 added the requester of a token.
#include "protocol/messages/describe_delegation_token.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/security/delegation_token_requests.h"
#include "broker/security/delegation_token_store.h"

namespace quokka {

namespace describe_delegation_token {
namespace {

using Described = DescribeDelegationTokenResponse::DescribedDelegationToken;
using Renewer = Described::DescribedDelegationTokenRenewer;

constexpr int32_t kDescribeTokens = 1 << static_cast<int32_t>(Operation::describe_tokens);

bool belongs_to(const znodes::DelegationToken& token, const std::set<std::string>& principals) {
  return principals.contains(token.owner) || principals.contains(token.requester) ||
         std::any_of(token.renewers.begin(), token.renewers.end(),
                     [&](const std::string& each) { return principals.contains(each); });
}

bool is_shown(const znodes::DelegationToken& token, const std::string& client,
              const Access& access) {
  return belongs_to(token, {client}) ||
         access.shows(ResourceType::delegation_token, token.token_id) ||
         access.operations(kDescribeTokens, ResourceType::user, token.owner) != 0;
}

Described described(int16_t version, const DelegationTokens::Token& token,
                    const std::vector<Renewer>& renewers) {
  const PrincipalParts owner(token.details.owner), requester(token.details.requester);
  Described one;
  one.principal_type = owner.type;
  one.principal_name = owner.name;
  if (version >= 3) {
    one.token_requester_principal_type = requester.type;
    one.token_requester_principal_name = requester.name;
  }
  one.issue_timestamp = token.details.issue_timestamp_ms;
  one.expiry_timestamp = token.details.expiry_timestamp_ms;
  one.max_timestamp = token.details.max_timestamp_ms;
  one.token_id = token.details.token_id;
  one.hmac = token.hmac;
  one.renewers = renewers;
  return one;
}

void handle(CallPtr call, Decoded<DescribeDelegationTokenRequest> decoded, const Access& access,
            DelegationTokenStore& store) {
  if (!may_ask_for_delegation_tokens(call->peer()))
    return refuse<DescribeDelegationTokenResponse>(std::move(call),
                                                   ErrorCode::DELEGATION_TOKEN_REQUEST_NOT_ALLOWED);
  if (!store.enabled())
    return refuse<DescribeDelegationTokenResponse>(std::move(call),
                                                   ErrorCode::DELEGATION_TOKEN_AUTH_DISABLED);
  std::set<std::string> owners;
  if (decoded.request.owners)
    for (const auto& each : *decoded.request.owners)
      owners.insert(std::string(each.principal_type) + ":" + std::string(each.principal_name));
  std::vector<DelegationTokens::TokenPtr> tokens = store.tokens().all();
  std::erase_if(tokens, [&](const DelegationTokens::TokenPtr& token) {
    return (decoded.request.owners && !belongs_to(token->details, owners)) ||
           !is_shown(token->details, call->peer().principal, access);
  });
  std::vector<std::vector<Renewer>> renewers(tokens.size());
  std::vector<Described> answers;
  for (size_t i = 0; i < tokens.size(); ++i) {
    for (const std::string& each : tokens[i]->details.renewers) {
      const PrincipalParts renewer(each);
      renewers[i].push_back({renewer.type, renewer.name});
    }
    answers.push_back(described(call->version(), *tokens[i], renewers[i]));
  }
  DescribeDelegationTokenResponse response;
  response.tokens = answers;
  reply(std::move(call), response);
}

}  // namespace
}  // namespace describe_delegation_token

void handle_describe_delegation_token(Services& services, CallPtr call) {
  run_handler(&describe_delegation_token::handle, services, std::move(call));
}

}  // namespace quokka
