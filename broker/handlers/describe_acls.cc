// DescribeAcls (key 29), versions 0-3: returns the ACLs that match a filter, or SECURITY_DISABLED
// if no authorizer is configured. An enum field with the value 0 (UNKNOWN) closes the connection.
// Version 1 added prefixed patterns.
#include "protocol/messages/describe_acls.h"

#include <deque>
#include <map>
#include <vector>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/security/acl_filters.h"

namespace quokka {

namespace describe_acls {
namespace {

using Resource = DescribeAclsResponse::DescribeAclsResource;

void handle(CallPtr call, Decoded<DescribeAclsRequest> decoded, const Access& access,
            const Authorizer& authorizer) {
  const std::optional<RuleFilter> filter = rule_filter(decoded.request);
  if (!filter) return call->close("its DescribeAcls contains unknown elements");
  DescribeAclsResponse response;
  if (!access.allows_cluster()) {
    response.error_code = ErrorCode::CLUSTER_AUTHORIZATION_FAILED;
    return reply(std::move(call), response);
  }
  if (!authorizer.enabled()) {
    response.error_code = ErrorCode::SECURITY_DISABLED;
    response.error_message = "No Authorizer is configured on the broker";
    return reply(std::move(call), response);
  }
  std::map<ResourcePattern, std::vector<AccessRule>> found;
  authorizer.rules()->for_each([&](const ResourcePattern& resource, const AccessRule& rule) {
    if (filter->fits(resource) && filter->fits(rule)) found[resource].push_back(rule);
  });
  std::vector<Resource> resources;
  std::deque<std::vector<Resource::AclDescription>> descriptions;
  for (const auto& [resource, rules] : found) {
    auto& acls = descriptions.emplace_back();
    for (const AccessRule& rule : rules)
      acls.push_back({rule.principal, rule.host, static_cast<int8_t>(rule.operation),
                      static_cast<int8_t>(rule.permission)});
    resources.push_back({static_cast<int8_t>(resource.type), resource.name,
                         static_cast<int8_t>(resource.kind), acls});
  }
  response.error_message = std::nullopt;
  response.resources = resources;
  reply(std::move(call), response);
}

}  // namespace
}  // namespace describe_acls

void handle_describe_acls(Services& services, CallPtr call) {
  run_handler(&describe_acls::handle, services, std::move(call));
}

}  // namespace quokka
