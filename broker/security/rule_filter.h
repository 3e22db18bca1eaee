// Selects the ACLs that a DescribeAcls or DeleteAcls request refers to. PURE.
#pragma once

#include <optional>
#include <string>

#include "broker/security/access_rules.h"

namespace quokka {

// A field that is `any` or has no value matches everything.
struct RuleFilter {
  ResourceType type = ResourceType::any;
  // `match` selects all patterns that apply to the name, including the wildcard and its prefixes.
  PatternKind kind = PatternKind::any;
  std::optional<std::string> name, principal, host;
  Operation operation = Operation::any;
  Permission permission = Permission::any;

  bool fits(const ResourcePattern& resource) const {
    if (type != ResourceType::any && type != resource.type) return false;
    if (kind != PatternKind::any && kind != PatternKind::match && kind != resource.kind)
      return false;
    if (!name) return true;
    if (kind != PatternKind::match) return *name == resource.name;
    return resource.kind == PatternKind::prefixed
               ? name->starts_with(resource.name)
               : *name == resource.name || resource.name == kWildcard;
  }
  bool fits(const AccessRule& rule) const {
    return (!principal || *principal == rule.principal) && (!host || *host == rule.host) &&
           (operation == Operation::any || operation == rule.operation) &&
           (permission == Permission::any || permission == rule.permission);
  }
};

}  // namespace quokka
