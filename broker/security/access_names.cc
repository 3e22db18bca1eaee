#include "broker/security/access_names.h"

namespace quokka {

Result<AccessRule> rule_of(const znodes::AclEntry& entry) {
  const std::optional<Operation> operation = parse_operation(entry.operation);
  const std::optional<Permission> permission = parse_permission(entry.permission_type);
  if (!operation)
    return Error{ErrorCode::UNKNOWN_SERVER_ERROR,
                 "the operation '" + entry.operation + "' of a rule is not known"};
  if (!permission)
    return Error{ErrorCode::UNKNOWN_SERVER_ERROR,
                 "the permission type '" + entry.permission_type + "' of a rule is not known"};
  return AccessRule{entry.principal, entry.host, *operation, *permission};
}

znodes::AclEntry entry_of(const AccessRule& rule) {
  return {rule.principal, std::string(name(rule.permission)), std::string(name(rule.operation)),
          rule.host};
}

std::string znode_of(const ResourcePattern& resource) {
  const auto pattern = resource.kind == PatternKind::prefixed ? znodes::PatternType::prefixed
                                                              : znodes::PatternType::literal;
  return znodes::acl_path(pattern, name(resource.type), resource.name);
}

}  // namespace quokka
