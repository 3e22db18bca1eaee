#include "broker/link/acl_sync.h"

#include <utility>

#include "broker/link/source_queries.h"
#include "broker/security/rule_store.h"

namespace quokka::links {
namespace {

Async<Status> store_owned(LinkControl& control, const std::set<LinkedAcl>& owned) {
  const LinkControl::Update store = [&](Link& link) {
    link.acls.assign(owned.begin(), owned.end());
  };
  co_return co_await control.update(store);
}

Async<Status> write_acls(LinkControl& control, const ResourcePattern& resource,
                         const AclPlan::Change& change) {
  auto edit = [change](const std::vector<AccessRule>& now) {
    std::set<AccessRule> rules(now.begin(), now.end());
    rules.insert(change.added.begin(), change.added.end());
    for (const AccessRule& rule : change.removed) rules.erase(rule);
    return std::vector(rules.begin(), rules.end());
  };
  Awaited<Status> written(control.loop());
  control.context().services().get<RuleStore>().change_for(control.requester(), resource,
                                                           std::move(edit), written.callback());
  co_return co_await written;
}

}  // namespace

Async<Status> sync_acls(LinkControl& control) {
  const Authorizer& authorizer = control.context().services().get<const Authorizer>();
  if (!authorizer.enabled())
    co_return invalid_request("This cluster has no authorizer (authorizer.class.name).");
  const Result<SourceCluster> cluster = co_await control.source().describe_brokers();
  if (!cluster) co_return cluster.error();
  const auto theirs = co_await read_source_acls(control.source());
  const auto wanted = theirs ? acls_to_copy(*control.link(), *theirs) : theirs.error();
  if (!wanted) co_return wanted.error();
  const AclPlan plan = plan_acls(*control.link(), *wanted, [&](const ResourcePattern& resource) {
    return authorizer.rules()->of(resource);
  });
  Status status = co_await store_owned(control, plan.owned_during);
  if (!status) co_return status;
  std::vector<Async<Status>> writes;
  for (const auto& [resource, change] : plan.changes)
    writes.push_back(write_acls(control, resource, change));
  status = co_await first_error(writes);
  if (!status) co_return status;
  co_return co_await store_owned(control, plan.owned_after);
}

}  // namespace quokka::links
