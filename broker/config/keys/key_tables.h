// The declarations of all configuration keys: a table for each subject, in a file of its own, in alphabetical order.
#pragma once

#include <span>
#include <string_view>

#include "broker/config/broker_config.h"
#include "broker/config/config_key.h"
#include "broker/config/topic_configs.h"
#include "broker/log/log_config.h"

namespace quokka {

struct KeyTable {
  std::string_view subject;  // heading in docs/reference/configuration-reference.md
  std::span<const ConfigKey> keys;
};

extern const KeyTable kClusterKeys, kNetworkKeys, kLogKeys, kCleanerKeys, kReplicationKeys, kGroupKeys, kTransactionKeys, kMetricsKeys, kSecurityKeys,
    kTieredStorageKeys, kKraftKeys, kShareKeys;
inline constexpr const KeyTable* kKafkasBrokerKeys[] = {
    &kClusterKeys, &kNetworkKeys,     &kLogKeys,     &kCleanerKeys,  &kReplicationKeys,   &kGroupKeys,
    &kShareKeys,   &kTransactionKeys, &kMetricsKeys, &kSecurityKeys, &kTieredStorageKeys, &kKraftKeys};
extern const KeyTable kQuokkaKeys;  // of our own: they begin with "quokka."
extern const KeyTable kTopicKeys, kGroupConfigKeys;

// What a declaration says about the values of its key.
constexpr AllowedValues any_value{};
constexpr AllowedValues not_empty{.kind = AllowedValues::Kind::not_empty};
constexpr AllowedValues protocol_version{.kind = AllowedValues::Kind::protocol_version};
constexpr AllowedValues throttled_replicas{.kind = AllowedValues::Kind::throttled_replicas};
constexpr AllowedValues at_least(double low) { return {.kind = AllowedValues::Kind::range, .low = low}; }
constexpr AllowedValues in_range(double low, double high) { return {.kind = AllowedValues::Kind::range, .low = low, .high = high}; }
constexpr AllowedValues one_of(std::span<const std::string_view> words) { return {.kind = AllowedValues::Kind::words, .words = words}; }

// And about its effect.
constexpr KeyEffect no_effect{};
constexpr KeyEffect topic_default{.kind = KeyEffect::Kind::topic_default};
constexpr KeyEffect kraft_only{.kind = KeyEffect::Kind::kraft_only};
constexpr KeyEffect not_needed{.kind = KeyEffect::Kind::not_needed};
constexpr KeyEffect refused(const char* reason) { return {.kind = KeyEffect::Kind::refused, .text = reason}; }
constexpr KeyEffect built_in_only(std::span<const std::string_view> values = {}) {
  return {.kind = KeyEffect::Kind::built_in_only, .built_in = values};
}

struct FedMember {
  const char* name;
  ConfigField field = {};
};
constexpr KeyEffect at_start(FedMember member) { return {KeyEffect::Kind::at_start, member.name, member.field}; }
constexpr KeyEffect on_loading(FedMember member) { return {KeyEffect::Kind::on_loading, member.name, member.field}; }
constexpr KeyEffect at_once(FedMember member) { return {KeyEffect::Kind::at_once, member.name, member.field}; }

// The field has the value of this key.
#define FIELD(type, member) (FedMember{#member, &type::member})
// The member depends on this key, and on more or in another way than by a conversion.
#define COMPUTED(type, member) (static_cast<void>(&type::member), FedMember{#member})
// The same for a member of a class of coord/, which this folder cannot include.
constexpr FedMember coord_member(const char* name) { return {name}; }

// Values of a topic key and of the broker key that gives its default.
inline constexpr std::string_view kCleanupPolicies[] = {"compact", "delete"};
inline constexpr std::string_view kCompressionTypes[] = {"uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"};
inline constexpr std::string_view kTimestampTypes[] = {"CreateTime", "LogAppendTime"};

inline constexpr const char* kNoClasses = "classes cannot be loaded, and what it would forbid would be allowed";

}  // namespace quokka
