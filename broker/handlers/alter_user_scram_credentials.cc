// AlterUserScramCredentials (key 51), version 0: sets and removes SCRAM credentials of users
// (KIP-554). The client sends the salted password, so no broker sees the password itself. The
// changes for one user are applied all together or not at all. Brokers other than the controller
// return NOT_CONTROLLER.
#include "protocol/messages/alter_user_scram_credentials.h"

#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/request/gathering.h"
#include "broker/security/audited_changes.h"
#include "coord/configs/config_store.h"
#include "coord/controller/runner.h"
#include "coord/session/paced_session.h"
#include "protocol/base/loop.h"
#include "protocol/security/scram.h"

namespace quokka {

namespace alter_user_scram_credentials {
namespace {

constexpr std::pair<int8_t, const char*> kMechanisms[] = {{1, "SCRAM-SHA-256"},
                                                          {2, "SCRAM-SHA-512"}};

const char* name_of(int8_t mechanism) {
  for (const auto& [number, name] : kMechanisms)
    if (number == mechanism) return name;
  return nullptr;
}

struct OfUser {
  std::map<std::string, std::optional<std::string>> changes;  // by mechanism; nullopt deletes
  Status outcome;
};

struct Request {
  Requester requester;
  CallPtr call;
  std::map<std::string, OfUser> users;
};

void answer(Request& request) {
  std::vector<AlterUserScramCredentialsResponse::AlterUserScramCredentialsResult> results;
  for (const auto& [name, user] : request.users)
    results.push_back({name, user.outcome.code(),
                       user.outcome.ok()
                           ? std::nullopt
                           : std::optional<std::string_view>(user.outcome.error().message)});
  AlterUserScramCredentialsResponse response;
  response.results = results;
  reply(std::move(request.call), response);
}

// Adds a change for a user. The first invalid change determines the user's outcome.
void add(Request& request, std::string_view name, int8_t mechanism, const Status& status,
         std::optional<std::string> credential) {
  OfUser& user = request.users[std::string(name)];
  if (!user.outcome) return;
  const char* key = name_of(mechanism);
  if (name.empty()) {
    user.outcome = Error{ErrorCode::UNACCEPTABLE_CREDENTIAL, "Username must not be empty"};
  } else if (key == nullptr) {
    user.outcome = Error{ErrorCode::UNSUPPORTED_SASL_MECHANISM, "Unknown SCRAM mechanism"};
  } else if (!status) {
    user.outcome = status;
  } else if (!user.changes.emplace(key, std::move(credential)).second) {
    user.outcome = Error{ErrorCode::DUPLICATE_RESOURCE,
                         "A user credential cannot be altered twice in the same request"};
  }
}

void read(const AlterUserScramCredentialsRequest& from, Request& request) {
  for (const auto& each : from.deletions) add(request, each.name, each.mechanism, {}, std::nullopt);
  for (const auto& each : from.upsertions) {
    Status status;
    if (each.salt.empty() || each.salted_password.empty())
      status = Error{ErrorCode::UNACCEPTABLE_CREDENTIAL,
                     "The salt and the salted password must not be empty"};
    if (each.iterations < kScramIterationsMin)
      status = Error{ErrorCode::UNACCEPTABLE_CREDENTIAL, "Too few iterations"};
    if (each.iterations > kScramIterationsMax)
      status = Error{ErrorCode::UNACCEPTABLE_CREDENTIAL, "Too many iterations"};
    const char* mechanism = name_of(each.mechanism);
    std::string credential;
    if (mechanism != nullptr)
      credential = encode(make_scram_credential(*scram_digest(mechanism),
                                                {each.salt.begin(), each.salt.end()},
                                                each.salted_password, each.iterations));
    add(request, each.name, each.mechanism, status, std::move(credential));
  }
}

Result<znodes::ConfigMap> settings_after(const OfUser& user, const Result<znodes::ConfigMap>& now) {
  if (!now) return now.error();
  znodes::ConfigMap settings = *now;
  for (const auto& [mechanism, credential] : user.changes) {
    if (credential)
      settings[mechanism] = *credential;
    else if (settings.erase(mechanism) == 0)
      return Error{ErrorCode::RESOURCE_NOT_FOUND,
                   "Attempt to delete a user credential that does not exist"};
  }
  return settings;
}

void handle(CallPtr call, Decoded<AlterUserScramCredentialsRequest> decoded, const Access& access,
            ControllerRunner& controller, Loop& coordination, PacedSession& session,
            ConfigStore& configs) {
  const bool is_allowed = access.allows_cluster();
  auto request = std::make_shared<Request>(Request{requester_of(*call), std::move(call), {}});
  read(decoded.request, *request);
  const bool is_here = controller.is_active();
  if (!is_here || !is_allowed) {
    for (auto& [name, user] : request->users)
      user.outcome =
          is_here ? Error{ErrorCode::CLUSTER_AUTHORIZATION_FAILED, "Cluster authorization failed."}
                  : Error{ErrorCode::NOT_CONTROLLER,
                          "This is not the correct controller for this cluster."};
    return answer(*request);
  }
  coordination.post([request, &coordination, &session, &configs] {
    const auto gathering = Gathering::begin(coordination, [request] { answer(*request); });
    for (auto& [name, user] : request->users) {
      if (!user.outcome) continue;
      const znodes::ConfigEntity entity{znodes::ConfigType::users, znodes::sanitize(name),
                                        std::nullopt};
      auto done = gathering->expect<Status>(
          [&user = user, request](Status status) { user.outcome = std::move(status); });
      change_config_for(
          request->requester, session, entity,
          [&user = user, request](const Result<znodes::ConfigMap>& now) {
            return settings_after(user, now);
          },
          false,
          [&session, &configs, entity, done = std::move(done)](Status status) mutable {
            // Read the credential back, so that it is in effect here before the response is sent.
            configs.read(
                session, entity,
                [done = std::move(done), status = std::move(status)](
                    const Result<znodes::ConfigMap>&) mutable { done(std::move(status)); });
          });
    }
    gathering->all_are_asked();
  });
}

}  // namespace
}  // namespace alter_user_scram_credentials

void handle_alter_user_scram_credentials(Services& services, CallPtr call) {
  run_handler(&alter_user_scram_credentials::handle, services, std::move(call));
}

}  // namespace quokka
