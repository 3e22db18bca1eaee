// Converts the ACL filters in requests to RuleFilter.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "broker/security/rule_filter.h"

namespace quokka {

// `Filter` is DescribeAclsRequest, or a filter of DeleteAclsRequest. Returns nullopt if an enum
// field is 0 (UNKNOWN), which stands for a value that the client itself did not recognize.
template <class Filter>
std::optional<RuleFilter> rule_filter(const Filter& from) {
  if (from.resource_type_filter == 0 || from.pattern_type_filter == 0 || from.operation == 0 ||
      from.permission_type == 0)
    return std::nullopt;
  RuleFilter filter;
  filter.type = static_cast<ResourceType>(from.resource_type_filter);
  filter.kind = static_cast<PatternKind>(from.pattern_type_filter);
  filter.name = from.resource_name_filter;
  filter.principal = from.principal_filter;
  filter.host = from.host_filter;
  filter.operation = static_cast<Operation>(from.operation);
  filter.permission = static_cast<Permission>(from.permission_type);
  return filter;
}

}  // namespace quokka
