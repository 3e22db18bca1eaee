// Decides which topic configs, ACLs and group offsets of the source a link copies. PURE.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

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

// Returns the overrides of a mirror that has `local` now. With `keeps_retention`, the source's
// retention and cleanup policy are left out.
Properties with_source_configs(Properties local, const SourceConfigs& source, bool keeps_retention);

// Returns the ACLs that this cluster needs for the link's topics and groups, with this cluster's
// names. Unless the link mirrors every topic, a wildcard or prefixed ACL becomes one literal ACL
// for each mirror, because it would otherwise also open this cluster's own topics.
Result<std::set<LinkedAcl>> acls_to_copy(const Link& link, const std::vector<LinkedAcl>& source);
// True for an ACL that the link no longer manages, because its topic has been promoted.
bool is_released(const Link& link, const LinkedAcl& acl);

struct LocalOffset {
  int64_t offset = -1;
  int64_t committed_at_ms = 0;
  bool has_leader_epoch = false;  // Current consumers commit one, and a link does not.
};
// A group whose members have committed on the mirror keeps its own offset. If only an older client
// may have done that, the offset still moves forward.
bool may_overwrite(const LocalOffset& local, bool has_had_members, const CopiedOffset& copied,
                   const Mirror& mirror);

}  // namespace quokka::links
