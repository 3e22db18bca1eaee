// The ACL types that brokers, requests, ZooKeeper and tools share: resources, operations and
// permissions. PURE.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace quokka {

// The values are those of the wire protocol.
enum class ResourceType : int8_t {
  unknown = 0,
  any = 1,
  topic = 2,
  group = 3,
  cluster = 4,
  transactional_id = 5,
  delegation_token = 6,
  user = 7
};
enum class Operation : int8_t {
  unknown = 0,
  any = 1,
  all = 2,
  read = 3,
  write = 4,
  create = 5,
  remove = 6,  // Delete
  alter = 7,
  describe = 8,
  cluster_action = 9,
  describe_configs = 10,
  alter_configs = 11,
  idempotent_write = 12,
  create_tokens = 13,
  describe_tokens = 14,
};
enum class Permission : int8_t { unknown = 0, any = 1, deny = 2, allow = 3 };
enum class PatternKind : int8_t { unknown = 0, any = 1, match = 2, literal = 3, prefixed = 4 };

// As a resource name it matches every resource of the type, and as a host every host.
inline constexpr std::string_view kWildcard = "*";
inline constexpr std::string_view kEverybody = "User:*";
inline constexpr std::string_view kClusterResource = "kafka-cluster";

struct ResourcePattern {
  ResourceType type = ResourceType::unknown;
  PatternKind kind = PatternKind::literal;
  std::string name;

  auto operator<=>(const ResourcePattern&) const = default;
};

struct AccessRule {
  std::string principal;  // "User:alice"
  std::string host;       // an address or "*"
  Operation operation = Operation::unknown;
  Permission permission = Permission::unknown;

  auto operator<=>(const AccessRule&) const = default;
};

// Return names such as "TransactionalId", or "Unknown" for a value that is out of range.
std::string_view name(ResourceType type);
std::string_view name(Operation operation);
std::string_view name(Permission permission);

// Returns whether the operation applies to resources of this type.
bool has_operation(ResourceType type, Operation operation);

// Converts to Kafka's other spelling, for example "TransactionalId" to TRANSACTIONAL_ID.
std::string in_capitals(std::string_view name);

// These ignore letter case and underscores, so "TRANSACTIONAL_ID" equals "TransactionalId".
std::optional<ResourceType> parse_resource_type(std::string_view text);
std::optional<Operation> parse_operation(std::string_view text);
std::optional<Permission> parse_permission(std::string_view text);

}  // namespace quokka
