// Describes changes of configs, quotas, SCRAM credentials and ACLs for the audit log
// (coord/audit/change_audit.h), and logs those that a client requests once they have succeeded.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/request/call.h"
#include "coord/audit/change_audit.h"
#include "coord/configs/config_writer.h"
#include "protocol/security/access.h"

namespace quokka {

// Call it on the connection's loop.
Requester requester_of(Call& call);

// Lists the keys that differ, as in `retention.ms from (unset) to "1000"`. Returns "" if none does.
// It shows a value only if its key is known and is not a password.
std::string config_differences(znodes::ConfigType type, const znodes::ConfigMap& before,
                               const znodes::ConfigMap& after);

// Returns a sentence that names the entity and the differences, or nullopt if there are none.
std::optional<std::string> describe_config_change(const znodes::ConfigEntity& entity,
                                                  const znodes::ConfigMap& before,
                                                  const znodes::ConfigMap& after);

// Calls change_config, and logs the change if it was written.
void change_config_for(const Requester& requester, ZookeeperSession& session,
                       const znodes::ConfigEntity& entity, ConfigEdit edit, bool check_only,
                       Function<void(Status)> done, const ConfigChangeOptions& options = {});

// Returns one sentence for each ACL that was added or removed.
std::vector<std::string> describe_acl_changes(const ResourcePattern& resource,
                                              const std::vector<AccessRule>& before,
                                              const std::vector<AccessRule>& after);

}  // namespace quokka
