// The words of access rules (ACLs), which brokers, requests, ZooKeeper and tools share: who may do
// what, and with which resource. PURE.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace quokka {

// The numbers are those of requests.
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

inline constexpr std::string_view kWildcard =
    "*";  // as name: every resource of the type; as host: every host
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

// "TransactionalId"; "Unknown" for what no rule can have.
std::string_view name(ResourceType type);
std::string_view name(Operation operation);
std::string_view name(Permission permission);

// Whether a rule for such a resource can have the operation.
bool has_operation(ResourceType type, Operation operation);

// Kafka's other way to write them: TRANSACTIONAL_ID for "TransactionalId".
std::string in_capitals(std::string_view name);

// In any case, with or without underscores: "TRANSACTIONAL_ID" and "TransactionalId".
std::optional<ResourceType> parse_resource_type(std::string_view text);
std::optional<Operation> parse_operation(std::string_view text);
std::optional<Permission> parse_permission(std::string_view text);

}  // namespace quokka
