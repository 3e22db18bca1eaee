// DescribeUserScramCredentials (key 50), version 0: returns the mechanisms and iteration counts of
// the users' SCRAM credentials in ZooKeeper (KIP-554). Kafka's kafka-configs.sh sends it whenever
// it describes users.
//
// A user without credentials gets RESOURCE_NOT_FOUND, and one that is named twice gets
// DUPLICATE_RESOURCE. A null or empty list stands for all users.
#include <map>
#include <memory>
#include <vector>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "coord/configs/config_store.h"
#include "coord/session/paced_session.h"
#include "protocol/base/loop.h"
#include "protocol/base/text_parts.h"
#include "protocol/messages/describe_user_scram_credentials.h"

namespace quokka {

namespace describe_user_scram_credentials {
namespace {

using Described = DescribeUserScramCredentialsResponse::DescribeUserScramCredentialsResult;
using Credentials = std::vector<Described::CredentialInfo>;

// `credential` has the form "salt=...,stored_key=...,server_key=...,iterations=4096".
int32_t iterations_in(std::string_view credential) {
  constexpr std::string_view kName = "iterations=";
  for (const std::string_view part : between_commas(credential))
    if (part.starts_with(kName)) return number_in<int32_t>(part.substr(kName.size())).value_or(0);
  return 0;
}

std::map<std::string, Credentials> credentials_in(const ConfigStore::Configs& users) {
  std::map<std::string, Credentials> found;
  for (const auto& [path, settings] : users) {
    const Result<znodes::ConfigEntity> znode = znodes::parse_entity_path(path);
    if (!settings || !znode || znode->client) continue;
    const std::optional<std::string> name = znodes::desanitize(znode->entity);
    if (!name) continue;
    int8_t mechanism = 0;
    for (const char* key : {"SCRAM-SHA-256", "SCRAM-SHA-512"}) {
      ++mechanism;
      if (const auto at = settings->find(key); at != settings->end())
        found[*name].push_back({mechanism, iterations_in(at->second)});
    }
  }
  return found;
}

void answer(CallPtr call, const DescribeUserScramCredentialsRequest& request,
            const Result<ConfigStore::Configs>& users) {
  DescribeUserScramCredentialsResponse response;
  response.error_message = std::nullopt;
  std::vector<Described> results;
  std::map<std::string, Credentials> found;
  if (users) found = credentials_in(*users);
  if (!users) {
    response.error_code = users.code();
    response.error_message = users.error().message;
  } else if (!request.users || request.users->empty()) {
    for (const auto& [name, credentials] : found)
      results.push_back({name, ErrorCode::NONE, std::nullopt, credentials});
  } else {
    std::map<std::string_view, int> asked;
    for (const auto& user : *request.users) ++asked[user.name];
    for (const auto& [name, times] : asked) {
      const auto credentials = found.find(std::string(name));
      if (times > 1)
        results.push_back(
            {name,
             ErrorCode::DUPLICATE_RESOURCE,
             "Cannot describe SCRAM credentials for the same user twice in a single request.",
             {}});
      else if (credentials == found.end())
        results.push_back({name,
                           ErrorCode::RESOURCE_NOT_FOUND,
                           "Attempt to describe a user credential that does not exist.",
                           {}});
      else
        results.push_back({name, ErrorCode::NONE, std::nullopt, credentials->second});
    }
  }
  response.results = results;
  reply(std::move(call), response);
}

void handle(CallPtr call, Decoded<DescribeUserScramCredentialsRequest> decoded, Loop& coordination,
            PacedSession& session, ConfigStore& configs) {
  auto request = std::make_shared<Decoded<DescribeUserScramCredentialsRequest>>(std::move(decoded));
  Call& listing = *call;
  auto load = [call = std::move(call), request, &session, &configs]() mutable {
    configs.load(
        session, znodes::ConfigType::users,
        [call = std::move(call), request](const Result<ConfigStore::Configs>& users) mutable {
          answer(std::move(call), request->request, users);
        });
  };
  list_from_zookeeper(listing, coordination, std::move(load));
}

}  // namespace
}  // namespace describe_user_scram_credentials

void handle_describe_user_scram_credentials(Services& services, CallPtr call) {
  run_handler(&describe_user_scram_credentials::handle, services, std::move(call),
              &deny<DescribeUserScramCredentialsResponse>);
}

}  // namespace quokka
