#include "broker/link/acl_sync.h"

#include <utility>

#include "broker/link/source_queries.h"
#include "broker/security/rule_store.h"

namespace quokka::links {
namespace {

struct AclPlan {
  struct Change {
    std::vector<AccessRule> added, removed;
  };
  std::map<ResourcePattern, Change> changes;
  std::set<LinkedAcl> owned_during, owned_after;
};

AclPlan plan_acls(const Link& link, const std::set<LinkedAcl>& wanted, const AccessRules& local) {
  AclPlan plan;
  for (const LinkedAcl& acl : link.acls) {
    if (is_released(link, acl)) continue;
    plan.owned_during.insert(acl);
    if (wanted.contains(acl))
      plan.owned_after.insert(acl);
    else
      plan.changes[acl.resource].removed.push_back(acl.rule);
  }
  const ResourcePattern* resource = nullptr;
  std::set<AccessRule> existing;
  for (const LinkedAcl& acl : wanted) {
    if (resource == nullptr || *resource != acl.resource) {
      resource = &acl.resource;
      const std::vector<AccessRule> rules = local.of(acl.resource);
      existing = {rules.begin(), rules.end()};
    }
    if (existing.contains(acl.rule)) continue;
    plan.changes[acl.resource].added.push_back(acl.rule);
    plan.owned_during.insert(acl);
    plan.owned_after.insert(acl);
  }
  return plan;
}

void store_owned(LinkControl& control, const std::set<LinkedAcl>& owned,
                 Function<void(Status)> done) {
  std::vector<LinkedAcl> acls(owned.begin(), owned.end());
  if (acls == control.link()->acls) return done({});
  control.change(
      [acls = std::move(acls)](Link& link) {
        link.acls = acls;
        return Status();
      },
      std::move(done));
}

void write_acls(LinkControl& control, const AclPlan& plan, Function<void(Status)> done) {
  const auto status = std::make_shared<Status>();
  auto finish = [&control, status, owned = plan.owned_after, done = std::move(done)]() mutable {
    if (!*status) return done(*status);
    store_owned(control, owned, std::move(done));
  };
  const auto gathering =
      Gathering::begin(control.context().loop(), control.scope().bind(std::move(finish)));
  const Requester requester{"link " + control.link()->name, "", "quokka-link"};
  for (const auto& [resource, change] : plan.changes) {
    auto edit = [own = change](const std::vector<AccessRule>& now) {
      std::set<AccessRule> rules(now.begin(), now.end());
      rules.insert(own.added.begin(), own.added.end());
      for (const AccessRule& rule : own.removed) rules.erase(rule);
      return std::vector(rules.begin(), rules.end());
    };
    control.context().services().get<RuleStore>().change_for(
        requester, resource, std::move(edit), gathering->expect<Status>([status](Status written) {
          if (!written) *status = std::move(written);
        }));
  }
  gathering->all_are_asked();
}

void copy_acls(LinkControl& control, const std::vector<LinkedAcl>& source,
               Function<void(Status)> done) {
  const LinkPtr link = control.link();
  const Result<std::set<LinkedAcl>> wanted = acls_to_copy(*link, source);
  if (!wanted) return done(wanted.error());
  const auto plan = std::make_shared<const AclPlan>(
      plan_acls(*link, *wanted, *control.context().services().get<const Authorizer>().rules()));
  store_owned(control, plan->owned_during,
              [&control, plan, done = std::move(done)](const Status& stored) mutable {
                if (!stored) return done(stored);
                write_acls(control, *plan, std::move(done));
              });
}

}  // namespace

void sync_acls(LinkControl& control, Function<void(Status)> done) {
  if (!control.context().services().get<const Authorizer>().enabled())
    return done(invalid_request("This cluster has no authorizer (authorizer.class.name)."));
  auto on_cluster = [&control, done = std::move(done)](const Result<SourceCluster>& found) mutable {
    if (!found) return done(found.error());
    read_source_acls(control.source(), [&control, done = std::move(done)](
                                           const Result<std::vector<LinkedAcl>>& acls) mutable {
      if (!acls) return done(acls.error());
      copy_acls(control, *acls, std::move(done));
    });
  };
  control.source().describe({std::vector<std::string>()}, std::move(on_cluster));
}

}  // namespace quokka::links
