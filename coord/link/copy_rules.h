// Decides which topic configs, ACLs and group offsets of the source a link copies. PURE.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include <functional>
#include "coord/link/link.h"
#include "coord/link/orders.h"
#include "protocol/base/result.h"

namespace quokka::links {

struct SourceConfig {
  std::string value;
  bool is_default = false;  // neither the topic nor the source's brokers set it
};
using SourceConfigs = std::map<std::string, SourceConfig>;

// The keys that describe a topic's data. Replication, flushing and tiering stay local.
std::span<const std::string_view> copied_config_keys();

// Replaces the values of other vendors that this cluster rejects. A record is then kept at least as
// long as in the source. Returns the "key=value" of each config that has no equivalent.
std::vector<std::string> translate_configs(SourceConfigs& configs,
                                           const std::function<bool(const Properties&)>& is_valid);

// Returns the overrides of a mirror that has `local` now. With `keeps_retention`, the source's
// retention and cleanup policy are left out. A topic that was here before it became a mirror passes
// this cluster's `defaults`, and gets no override that merely repeats one.
Properties with_source_configs(Properties local, const SourceConfigs& source, bool keeps_retention,
                               const Properties& defaults = {});

// The dead-letter topic gets its name in this cluster.
Properties group_configs_to_copy(const SourceConfigs& source, const LinkOptions& options);

// Returns the ACLs that this cluster needs for the link's topics and groups, with this cluster's
// names. Unless the link mirrors every topic, a wildcard or prefixed ACL becomes one literal ACL
// for each mirror, because it would otherwise also open this cluster's own topics.
Result<std::set<LinkedAcl>> acls_to_copy(const Link& link, const std::vector<LinkedAcl>& source);
// True for an ACL that the link no longer manages, because its topic has been promoted.
bool is_released(const Link& link, const LinkedAcl& acl);

struct AclPlan {
  struct Change {
    std::vector<AccessRule> added, removed;
  };
  std::map<ResourcePattern, Change> changes;
  std::set<LinkedAcl> owned_during, owned_after;
};

AclPlan plan_acls(const Link& link, const std::set<LinkedAcl>& wanted,
                  const std::function<std::vector<AccessRule>(const ResourcePattern&)>& rules_of);

struct LocalOffset {
  int64_t offset = -1;
  int64_t committed_at_ms = 0;
  bool has_leader_epoch = false;
  bool is_copied = false;
};

// A link replaces only its own commits, and those from before the command that made the topic a
// mirror again.
bool may_overwrite(const LocalOffset& local, const CopiedOffset& copied, const Link& link);

}  // namespace quokka::links
