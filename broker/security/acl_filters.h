// Filters of ACLs as requests have them.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "broker/security/rule_filter.h"

namespace quokka {

// `Filter`: DescribeAclsRequest, or a filter of DeleteAclsRequest. nullopt if an element has type
// 0, which stands for what the client itself did not know.
template <class Filter>
std::optional<RuleFilter> rule_filter(const Filter& from) {
  if (from.resource_type_filter == 0 || from.pattern_type_filter == 0 || from.operation == 0 ||
      from.permission_type == 0)
    return std::nullopt;
  const auto owned = [](const std::optional<std::string_view>& text) {
    return text ? std::optional<std::string>(*text) : std::nullopt;
  };
  RuleFilter filter;
  filter.type = static_cast<ResourceType>(from.resource_type_filter);
  filter.kind = static_cast<PatternKind>(from.pattern_type_filter);
  filter.name = owned(from.resource_name_filter);
  filter.principal = owned(from.principal_filter);
  filter.host = owned(from.host_filter);
  filter.operation = static_cast<Operation>(from.operation);
  filter.permission = static_cast<Permission>(from.permission_type);
  return filter;
}

}  // namespace quokka
