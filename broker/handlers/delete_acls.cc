// DeleteAcls (key 31), versions 0-3: removes the ACLs that match the filters, and returns them. An
// ACL that matches several filters is returned under the first. Without an authorizer, each filter
// fails with SECURITY_DISABLED. An enum field with the value 0 (UNKNOWN) closes the connection.
#include "protocol/messages/delete_acls.h"

#include <algorithm>
#include <map>
#include <memory>
#include <vector>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/request/gathering.h"
#include "broker/security/acl_filters.h"
#include "broker/security/audited_changes.h"
#include "broker/security/rule_store.h"
#include "protocol/base/loop.h"

namespace quokka {

namespace delete_acls {
namespace {

using FilterResult = DeleteAclsResponse::DeleteAclsFilterResult;

struct Deletion {
  std::vector<std::pair<AccessRule, size_t>> rules;  // each with the index of its filter
  Status outcome{};
};

struct Request {
  Requester requester;
  CallPtr call;
  size_t filters = 0;
  std::map<ResourcePattern, Deletion> deletions{};
};

void answer(Request& request) {
  std::vector<std::vector<FilterResult::DeleteAclsMatchingAcl>> matching(request.filters);
  for (const auto& [resource, deletion] : request.deletions) {
    for (const auto& [rule, filter] : deletion.rules) {
      auto& acl = matching[filter].emplace_back();
      acl.error_code = deletion.outcome.code();
      acl.error_message = deletion.outcome.ok()
                              ? std::nullopt
                              : std::optional<std::string_view>(deletion.outcome.error().message);
      acl.resource_type = static_cast<int8_t>(resource.type);
      acl.resource_name = resource.name;
      acl.pattern_type = static_cast<int8_t>(resource.kind);
      acl.principal = rule.principal;
      acl.host = rule.host;
      acl.operation = static_cast<int8_t>(rule.operation);
      acl.permission_type = static_cast<int8_t>(rule.permission);
    }
  }
  std::vector<FilterResult> results;
  for (const auto& of_filter : matching)
    results.push_back({ErrorCode::NONE, std::nullopt, of_filter});
  DeleteAclsResponse response;
  response.filter_results = results;
  reply(std::move(request.call), response);
}

void refuse_all(CallPtr call, size_t filters, ErrorCode error, std::string_view message) {
  std::vector<FilterResult> results(filters, {error, message, {}});
  DeleteAclsResponse response;
  response.filter_results = results;
  reply(std::move(call), response);
}

void handle(CallPtr call, Decoded<DeleteAclsRequest> decoded, const Access& access,
            const Authorizer& authorizer, RuleStore& rules, Loop& coordination) {
  std::vector<RuleFilter> filters;
  for (const auto& each : decoded.request.filters) {
    const std::optional<RuleFilter> filter = rule_filter(each);
    if (!filter) return call->close("its DeleteAcls contains unknown elements");
    filters.push_back(*filter);
  }
  if (!authorizer.enabled())
    return refuse_all(std::move(call), filters.size(), ErrorCode::SECURITY_DISABLED,
                      "No Authorizer is configured.");
  if (!access.allows_cluster())
    return refuse_all(std::move(call), filters.size(), ErrorCode::CLUSTER_AUTHORIZATION_FAILED,
                      "Cluster authorization failed.");
  auto request =
      std::make_shared<Request>(Request{requester_of(*call), std::move(call), filters.size()});
  authorizer.rules()->for_each([&](const ResourcePattern& resource, const AccessRule& rule) {
    const auto first = std::find_if(filters.begin(), filters.end(), [&](const RuleFilter& each) {
      return each.fits(resource) && each.fits(rule);
    });
    if (first != filters.end())
      request->deletions[resource].rules.emplace_back(rule,
                                                      static_cast<size_t>(first - filters.begin()));
  });
  coordination.post([request, &rules, &coordination] {
    const auto gathering = Gathering::begin(coordination, [request] { answer(*request); });
    for (auto& [resource, deletion] : request->deletions) {
      const auto remove = [&deletion = deletion, request](std::vector<AccessRule> now) {
        for (const auto& [rule, filter] : deletion.rules) std::erase(now, rule);
        return now;
      };
      rules.change_for(request->requester, resource, remove,
                       gathering->expect<Status>([&deletion = deletion, request](Status status) {
                         deletion.outcome = std::move(status);
                       }));
    }
    gathering->all_are_asked();
  });
}

}  // namespace
}  // namespace delete_acls

void handle_delete_acls(Services& services, CallPtr call) {
  run_handler(&delete_acls::handle, services, std::move(call));
}

}  // namespace quokka
