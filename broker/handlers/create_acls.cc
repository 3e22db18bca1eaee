// CreateAcls (key 30), versions 0-3: adds ACLs, which are in effect on this broker when it
// responds. Creating an existing ACL is not an error. Without an authorizer, each creation fails
// with SECURITY_DISABLED. An enum field with the value 0 (UNKNOWN) closes the connection. Version 1
// added prefixed patterns.
#include "protocol/messages/create_acls.h"

#include <algorithm>
#include <map>
#include <memory>
#include <vector>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/request/gathering.h"
#include "broker/security/audited_changes.h"
#include "broker/security/rule_store.h"
#include "protocol/base/loop.h"

namespace quokka {

namespace create_acls {
namespace {

using Creation = CreateAclsRequest::AclCreation;

struct Request {
  Requester requester;
  CallPtr call;
  std::vector<Status> outcomes;  // one for each creation
};

void answer(Request& request) {
  std::vector<CreateAclsResponse::AclCreationResult> results;
  for (const Status& each : request.outcomes)
    results.push_back({each.code(), each.ok()
                                        ? std::nullopt
                                        : std::optional<std::string_view>(each.error().message)});
  CreateAclsResponse response;
  response.results = results;
  reply(std::move(request.call), response);
}

Status check(const Creation& wanted) {
  const bool is_rule =
      wanted.resource_type >= static_cast<int8_t>(ResourceType::topic) &&
      wanted.resource_type <= static_cast<int8_t>(ResourceType::user) &&
      (wanted.resource_pattern_type == static_cast<int8_t>(PatternKind::literal) ||
       wanted.resource_pattern_type == static_cast<int8_t>(PatternKind::prefixed)) &&
      wanted.operation >= static_cast<int8_t>(Operation::all) &&
      wanted.operation <= static_cast<int8_t>(Operation::describe_tokens) &&
      wanted.permission_type >= static_cast<int8_t>(Permission::deny) &&
      wanted.permission_type <= static_cast<int8_t>(Permission::allow);
  if (!is_rule)
    return invalid_request(
        "An ACL needs a resource type, a literal or prefixed pattern, an operation and a "
        "permission type, and none may be ANY");
  if (wanted.resource_type == static_cast<int8_t>(ResourceType::cluster) &&
      wanted.resource_name != kClusterResource)
    return invalid_request("The only valid name for the CLUSTER resource is " +
                           std::string(kClusterResource));
  if (wanted.resource_name.empty()) return invalid_request("Invalid empty resource name");
  if (!wanted.principal.contains(':') || wanted.host.empty())
    return invalid_request("An ACL needs a principal of the form User:name and a host");
  return {};
}

void handle(CallPtr call, Decoded<CreateAclsRequest> decoded, const Access& access,
            const Authorizer& authorizer, RuleStore& rules, Loop& coordination) {
  const auto& creations = decoded.request.creations;
  if (std::any_of(creations.begin(), creations.end(), [](const Creation& acl) {
        return acl.resource_type == 0 || acl.resource_pattern_type == 0 || acl.operation == 0 ||
               acl.permission_type == 0;
      }))
    return call->close("its CreateAcls contains unknown elements");
  const bool is_allowed = access.allows_cluster();
  auto request = std::make_shared<Request>(
      Request{requester_of(*call), std::move(call), std::vector<Status>(creations.size())});
  // For each resource, the ACLs to add and the indexes of their creations in the request.
  std::map<ResourcePattern, std::pair<std::vector<AccessRule>, std::vector<size_t>>> changes;
  for (size_t i = 0; i < creations.size(); ++i) {
    const Creation& each = creations[i];
    Status& outcome = request->outcomes[i];
    outcome = !authorizer.enabled()
                  ? Error{ErrorCode::SECURITY_DISABLED, "No Authorizer is configured."}
              : !is_allowed
                  ? Error{ErrorCode::CLUSTER_AUTHORIZATION_FAILED, "Cluster authorization failed."}
                  : check(each);
    if (!outcome) continue;
    auto& [added, places] = changes[{static_cast<ResourceType>(each.resource_type),
                                     static_cast<PatternKind>(each.resource_pattern_type),
                                     std::string(each.resource_name)}];
    added.push_back({std::string(each.principal), std::string(each.host),
                     static_cast<Operation>(each.operation),
                     static_cast<Permission>(each.permission_type)});
    places.push_back(i);
  }
  if (changes.empty()) return answer(*request);
  coordination.post([request, changes = std::move(changes), &rules, &coordination] {
    const auto gathering = Gathering::begin(coordination, [request] { answer(*request); });
    for (const auto& [resource, change] : changes) {
      const auto add = [added = change.first](std::vector<AccessRule> now) {
        now.insert(now.end(), added.begin(), added.end());
        return now;
      };
      rules.change_for(
          request->requester, resource, add,
          gathering->expect<Status>([request, places = change.second](const Status& status) {
            for (const size_t place : places) request->outcomes[place] = status;
          }));
    }
    gathering->all_are_asked();
  });
}

}  // namespace
}  // namespace create_acls

void handle_create_acls(Services& services, CallPtr call) {
  run_handler(&create_acls::handle, services, std::move(call));
}

}  // namespace quokka
