#include "protocol/security/access.h"

#include <algorithm>
#include <array>
#include <cctype>

namespace quokka {
namespace {

// The names are indexed by their codes.
constexpr std::array<std::string_view, 8> kResourceTypes = {
    "Unknown", "Any", "Topic", "Group", "Cluster", "TransactionalId", "DelegationToken", "User"};
constexpr std::array<std::string_view, 15> kOperations = {"Unknown",
                                                          "Any",
                                                          "All",
                                                          "Read",
                                                          "Write",
                                                          "Create",
                                                          "Delete",
                                                          "Alter",
                                                          "Describe",
                                                          "ClusterAction",
                                                          "DescribeConfigs",
                                                          "AlterConfigs",
                                                          "IdempotentWrite",
                                                          "CreateTokens",
                                                          "DescribeTokens"};
constexpr std::array<std::string_view, 4> kPermissions = {"Unknown", "Any", "Deny", "Allow"};

template <class Value, size_t N>
std::string_view name_in(const std::array<std::string_view, N>& names, Value value) {
  const auto number = static_cast<size_t>(value);
  return number < N ? names[number] : names[0];
}

std::string plain(std::string_view text) {
  std::string letters;
  for (const char c : text)
    if (c != '_') letters += static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return letters;
}

// Accepts only the values that an ACL can have, which excludes Unknown and Any.
template <class Value, size_t N>
std::optional<Value> parse_in(const std::array<std::string_view, N>& names, std::string_view text) {
  const std::string wanted = plain(text);
  for (size_t i = 2; i < N; ++i)
    if (plain(names[i]) == wanted) return static_cast<Value>(i);
  return std::nullopt;
}

}  // namespace

std::string_view name(ResourceType type) { return name_in(kResourceTypes, type); }
std::string_view name(Operation operation) { return name_in(kOperations, operation); }
std::string_view name(Permission permission) { return name_in(kPermissions, permission); }

bool has_operation(ResourceType type, Operation operation) {
  using enum Operation;
  const auto is_one_of = [operation](std::initializer_list<Operation> all) {
    return operation == Operation::all || std::find(all.begin(), all.end(), operation) != all.end();
  };
  switch (type) {
    case ResourceType::topic:
      return is_one_of(
          {read, write, create, remove, alter, describe, describe_configs, alter_configs});
    case ResourceType::group:
      return is_one_of({read, remove, describe, describe_configs, alter_configs});
    case ResourceType::cluster:
      return is_one_of({create, alter, describe, cluster_action, describe_configs, alter_configs,
                        idempotent_write});
    case ResourceType::transactional_id:
      return is_one_of({write, describe});
    case ResourceType::delegation_token:
      return is_one_of({describe});
    case ResourceType::user:
      return is_one_of({create_tokens, describe_tokens});
    case ResourceType::unknown:
    case ResourceType::any:
      return false;
  }
  return false;
}

std::string in_capitals(std::string_view name) {
  std::string capitals;
  for (const char c : name) {
    if (std::isupper(static_cast<unsigned char>(c)) != 0 && !capitals.empty()) capitals += '_';
    capitals += static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  }
  return capitals;
}

std::optional<ResourceType> parse_resource_type(std::string_view text) {
  return parse_in<ResourceType>(kResourceTypes, text);
}
std::optional<Operation> parse_operation(std::string_view text) {
  return parse_in<Operation>(kOperations, text);
}
std::optional<Permission> parse_permission(std::string_view text) {
  return parse_in<Permission>(kPermissions, text);
}

}  // namespace quokka
