// kafka-delegation-tokens: manages the tokens with which programs authenticate as the token's
// owner.
#include <iostream>

#include "protocol/base/text_parts.h"
#include "protocol/messages/create_delegation_token.h"
#include "protocol/messages/describe_delegation_token.h"
#include "protocol/messages/expire_delegation_token.h"
#include "protocol/messages/renew_delegation_token.h"
#include "protocol/security/crypto.h"
#include "tools/cli/client_tool.h"
#include "tools/cli/local_time.h"
#include "tools/cli/text_columns.h"
#include "tools/commands/tools.h"

namespace quokka {
namespace kafka_delegation_tokens_tool {
namespace {

ToolUsage usage() {
  return {"kafka-delegation-tokens",
          "Creates, renews, expires and describes delegation tokens.",
          {bootstrap_server_option(),
           {"command-config", Argument::TEXT,
            "REQUIRED: Properties file with client configs. Token requests need an authenticated "
            "user."},
           {"create", Argument::NONE, "Create a token."},
           {"renew", Argument::NONE, "Extend the expiry time of a token."},
           {"expire", Argument::NONE, "Change the expiry time of a token, or expire it now."},
           {"describe", Argument::NONE, "List the tokens that the user is authorized to describe."},
           {"owner-principal", Argument::OPTIONAL_TEXT,
            "The owner of the token to create, or of the tokens to describe, such as User:alice."},
           {"renewer-principal", Argument::OPTIONAL_TEXT,
            "Another principal that may renew the new token. May be repeated."},
           {"max-life-time-period", Argument::LONG,
            "For --create: how long the token can be renewed, in ms. -1 uses "
            "delegation.token.max.lifetime.ms."},
           {"renew-time-period", Argument::LONG,
            "For --renew: the time until the token expires, in ms. -1 uses "
            "delegation.token.expiry.time.ms."},
           {"expiry-time-period", Argument::LONG,
            "For --expire: the time until the token expires, in ms. -1 expires it now."},
           {"hmac", Argument::OPTIONAL_TEXT,
            "The HMAC of the token to renew or expire, as --create and --describe print it."}}};
}

std::optional<std::string> mistake_in(const Options& options) {
  if (options.has("create") + options.has("renew") + options.has("expire") +
          options.has("describe") !=
      1)
    return "Command must include exactly one action: --create, --renew, --expire or --describe";
  if (!options.has("command-config")) return "Missing required argument \"[command-config]\"";
  for (const auto& [action, needed] :
       {std::pair{"create", "max-life-time-period"}, std::pair{"renew", "renew-time-period"},
        std::pair{"renew", "hmac"}, std::pair{"expire", "expiry-time-period"},
        std::pair{"expire", "hmac"}})
    if (options.has(action) && !options.has(needed))
      return "Missing required argument \"[" + std::string(needed) + "]\"";
  if (const auto hmac = options.text("hmac"); hmac && !from_base64(*hmac))
    return "The value of --hmac is not base64";
  for (const char* option : {"owner-principal", "renewer-principal"})
    for (const std::string& each : options.texts(option))
      if (const size_t colon = each.find(':'); colon == std::string::npos || colon == 0)
        return "--" + std::string(option) + " " + each +
               ": expected a string in format principalType:principalName, such as User:alice";
  return std::nullopt;
}

std::string shown(int64_t time_ms) { return local_time({time_ms}, "%Y-%m-%dT%H:%M"); }

void print_row(const std::vector<std::string>& cells) {
  const std::vector<TextColumn> columns{{"", 15}, {"", 30}, {"", 15}, {"", 15},
                                        {"", 25}, {"", 15}, {"", 15}, {"", 15}};
  std::cout << "\n" << text_of_row(columns, cells) << "\n";
}
void print_header() {
  print_row(
      {"TOKENID", "HMAC", "OWNER", "REQUESTER", "RENEWERS", "ISSUEDATE", "EXPIRYDATE", "MAXDATE"});
}

std::string principal(std::string_view type, std::string_view name) {
  return std::string(type) + ":" + std::string(name);
}

// Returns the type and name of each principal.
std::vector<std::pair<std::string, std::string>> principals(const Options& options,
                                                            const char* option) {
  std::vector<std::pair<std::string, std::string>> all;
  for (const std::string& each : options.texts(option)) {
    const std::string_view text = trimmed(each);
    const size_t colon = text.find(':');
    all.emplace_back(text.substr(0, colon), text.substr(colon + 1));
  }
  return all;
}

Error refusal(ErrorCode code) {
  switch (code) {
    case ErrorCode::DELEGATION_TOKEN_AUTH_DISABLED:
      return {
          code,
          "Delegation Token feature is not enabled: the brokers need delegation.token.secret.key."};
    case ErrorCode::DELEGATION_TOKEN_REQUEST_NOT_ALLOWED:
      return {code,
              "Delegation Token requests are not allowed on PLAINTEXT/1-way SSL channels and on "
              "delegation token authenticated channels."};
    case ErrorCode::DELEGATION_TOKEN_NOT_FOUND:
      return {code, "Delegation Token is not found on server."};
    case ErrorCode::DELEGATION_TOKEN_OWNER_MISMATCH:
      return {code, "Specified Principal is not valid Owner/Renewer."};
    case ErrorCode::DELEGATION_TOKEN_EXPIRED:
      return {code, "Delegation Token is expired."};
    default:
      return {code, std::string(name(code))};
  }
}

template <class Response, class Request>
Result<Answer<Response>> ask(BlockingClient& client, const Request& request) {
  auto answer = client.call_controller<Response>(request);
  if (answer && answer->message.error_code != ErrorCode::NONE)
    return refusal(answer->message.error_code);
  return answer;
}

Status create(const Options& options, BlockingClient& client) {
  const auto owners = principals(options, "owner-principal"),
             renewers = principals(options, "renewer-principal");
  std::vector<CreateDelegationTokenRequest::CreatableRenewers> wanted;
  std::vector<std::string> texts;
  for (const auto& [type, name] : renewers) {
    wanted.push_back({type, name});
    texts.push_back(principal(type, name));
  }
  CreateDelegationTokenRequest request;
  request.renewers = wanted;
  request.max_lifetime_ms = *options.number("max-life-time-period");
  request.owner_principal_type = request.owner_principal_name = std::nullopt;
  if (!owners.empty()) {
    request.owner_principal_type = owners.front().first;
    request.owner_principal_name = owners.front().second;
  }
  std::cout << "Calling create token operation with renewers :[" << joined(texts, ", ")
            << "] , max-life-time-period :" << request.max_lifetime_ms << "\n";
  const auto answer = ask<CreateDelegationTokenResponse>(client, request);
  if (!answer) return answer.error();
  const CreateDelegationTokenResponse& token = answer->message;
  // Before version 3 the response has no requester, and the requester is always the owner.
  const std::string owner = principal(token.principal_type, token.principal_name);
  const std::string requester =
      token.token_requester_principal_name.empty()
          ? owner
          : principal(token.token_requester_principal_type, token.token_requester_principal_name);
  std::cout << "Created delegation token with tokenId : " << token.token_id << "\n";
  print_header();
  print_row({std::string(token.token_id), to_base64(token.hmac), owner, requester,
             "[" + joined(texts, ", ") + "]", shown(token.issue_timestamp_ms),
             shown(token.expiry_timestamp_ms), shown(token.max_timestamp_ms)});
  return {};
}

Status renew(const Options& options, BlockingClient& client) {
  const std::vector<uint8_t> hmac = *from_base64(*options.text("hmac"));
  RenewDelegationTokenRequest request;
  request.hmac = hmac;
  request.renew_period_ms = *options.number("renew-time-period");
  std::cout << "Calling renew token operation with hmac :[hidden] , renew-time-period :"
            << request.renew_period_ms << "\n";
  const auto answer = ask<RenewDelegationTokenResponse>(client, request);
  if (!answer) return answer.error();
  std::cout << "Completed renew operation. New expiry date : "
            << shown(answer->message.expiry_timestamp_ms) << "\n";
  return {};
}

Status expire(const Options& options, BlockingClient& client) {
  const std::vector<uint8_t> hmac = *from_base64(*options.text("hmac"));
  ExpireDelegationTokenRequest request;
  request.hmac = hmac;
  request.expiry_time_period_ms = *options.number("expiry-time-period");
  std::cout << "Calling expire token operation with hmac :[hidden] , expire-time-period :"
            << request.expiry_time_period_ms << "\n";
  const auto answer = ask<ExpireDelegationTokenResponse>(client, request);
  if (!answer) return answer.error();
  std::cout << "Completed expire operation. New expiry date : "
            << shown(answer->message.expiry_timestamp_ms) << "\n";
  return {};
}

Status describe(const Options& options, BlockingClient& client) {
  const auto owners = principals(options, "owner-principal");
  std::vector<DescribeDelegationTokenRequest::DescribeDelegationTokenOwner> wanted;
  std::vector<std::string> texts;
  for (const auto& [type, name] : owners) {
    wanted.push_back({type, name});
    texts.push_back(principal(type, name));
  }
  DescribeDelegationTokenRequest request;
  if (owners.empty())
    request.owners = std::nullopt;
  else
    request.owners = Array(wanted);
  if (owners.empty())
    std::cout << "Calling describe token operation for current user.\n";
  else
    std::cout << "Calling describe token operation for owners: [" << joined(texts, ", ") << "]\n";
  const auto answer = ask<DescribeDelegationTokenResponse>(client, request);
  if (!answer) return answer.error();
  std::cout << "Total number of tokens : " << answer->message.tokens.size();
  print_header();
  for (const auto& token : answer->message.tokens) {
    std::vector<std::string> renewers;
    for (const auto& renewer : token.renewers)
      renewers.push_back(principal(renewer.principal_type, renewer.principal_name));
    const std::string owner = principal(token.principal_type, token.principal_name);
    print_row({std::string(token.token_id), to_base64(token.hmac), owner,
               token.token_requester_principal_name.empty()
                   ? owner
                   : principal(token.token_requester_principal_type,
                               token.token_requester_principal_name),
               "[" + joined(renewers, ", ") + "]", shown(token.issue_timestamp),
               shown(token.expiry_timestamp), shown(token.max_timestamp)});
  }
  return {};
}

Status run(const Options& options, BlockingClient& client) {
  if (options.has("create")) return create(options, client);
  if (options.has("renew")) return renew(options, client);
  return options.has("expire") ? expire(options, client) : describe(options, client);
}

}  // namespace
}  // namespace kafka_delegation_tokens_tool

int kafka_delegation_tokens(const std::vector<std::string>& arguments) {
  namespace tool = kafka_delegation_tokens_tool;
  return run_client_tool({tool::usage(), tool::mistake_in, tool::run}, arguments);
}

}  // namespace quokka
