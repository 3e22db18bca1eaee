#include "broker/config/group_overrides.h"

#include <optional>

#include "broker/config/keys/key_tables.h"
#include "protocol/base/log.h"
#include "protocol/base/nearest_name.h"
#include "protocol/base/topic_name.h"
#include "protocol/base/unit_text.h"

namespace quokka {
namespace group_overrides {
namespace {

constexpr size_t kValueBytesMax = 255;
constexpr std::string_view kOffsetReset = "share.auto.offset.reset";
constexpr std::string_view kDeadLetterTopic = "errors.deadletterqueue.topic.name";

// A number whose bounds are configs of the broker.
struct BoundedKey {
  std::string_view name;
  int32_t GroupConfig::* field;
  int32_t BrokerConfig::* min;
  int32_t BrokerConfig::* max;
};
constexpr BoundedKey kBoundedKeys[] = {
    {"consumer.heartbeat.interval.ms", &GroupConfig::consumer_heartbeat_interval_ms,
     &BrokerConfig::group_consumer_min_heartbeat_interval_ms,
     &BrokerConfig::group_consumer_max_heartbeat_interval_ms},
    {"consumer.session.timeout.ms", &GroupConfig::consumer_session_timeout_ms,
     &BrokerConfig::group_consumer_min_session_timeout_ms,
     &BrokerConfig::group_consumer_max_session_timeout_ms},
    {"share.heartbeat.interval.ms", &GroupConfig::share_heartbeat_interval_ms,
     &BrokerConfig::group_share_min_heartbeat_interval_ms,
     &BrokerConfig::group_share_max_heartbeat_interval_ms},
    {"share.session.timeout.ms", &GroupConfig::share_session_timeout_ms,
     &BrokerConfig::group_share_min_session_timeout_ms,
     &BrokerConfig::group_share_max_session_timeout_ms},
    {"share.record.lock.duration.ms", &GroupConfig::share_record_lock_duration_ms,
     &BrokerConfig::group_share_min_record_lock_duration_ms,
     &BrokerConfig::group_share_max_record_lock_duration_ms},
    {"share.delivery.count.limit", &GroupConfig::share_delivery_count_limit,
     &BrokerConfig::group_share_min_delivery_count_limit,
     &BrokerConfig::group_share_max_delivery_count_limit},
    {"share.partition.max.record.locks", &GroupConfig::share_partition_max_record_locks,
     &BrokerConfig::group_share_min_partition_max_record_locks,
     &BrokerConfig::group_share_max_partition_max_record_locks}};

std::optional<GroupConfig::OffsetReset> parse_offset_reset(std::string_view text) {
  using Reset = GroupConfig::OffsetReset;
  constexpr std::string_view kByDuration = "by_duration:";
  if (text == "latest") return Reset{Reset::Kind::latest, 0};
  if (text == "earliest") return Reset{Reset::Kind::earliest, 0};
  if (!text.starts_with(kByDuration) || text.find_first_of("+-") != std::string_view::npos)
    return std::nullopt;
  const auto ms = iso_duration_ms(text.substr(kByDuration.size()), 9'999'999'999);
  return ms ? std::optional(Reset{Reset::Kind::by_duration, *ms}) : std::nullopt;
}

Error unknown_key(const std::string& name) {
  if (name.starts_with("streams."))
    return invalid_config("Streams groups (KIP-1071) and their configs are not supported.");
  NearestName nearest(name);
  for (const ConfigKey& key : group_keys()) nearest.look_at(key.name);
  const std::string meant(nearest.found());
  return invalid_config("Unknown group config name: " + name.substr(0, kValueBytesMax) +
                        (meant.empty() ? "" : "; did you mean " + meant + "?"));
}

// Checks everything that does not depend on the broker's configs.
Status check_override(const std::string& name, const std::string& text) {
  const ConfigKey* key = find_group_key(name);
  if (key == nullptr) return unknown_key(name);
  if (text.size() > kValueBytesMax)
    return invalid_config(fmt::format("The value of {} exceeds {} bytes", name, kValueBytesMax));
  if (Status valid = check_value(*key, text); !valid) return valid;
  const std::string value = canonical_value(*key, text);
  const auto invalid = [&](const std::string& reason) {
    return invalid_config("Invalid value " + value + " for configuration " + name + ": " + reason);
  };
  if (key->effect.kind == KeyEffect::Kind::refused && value != key->default_value)
    return invalid(fmt::format("{}, so only {} is possible", key->effect.text, key->default_value));
  if (name == kOffsetReset && !parse_offset_reset(value))
    return invalid(
        "it must be earliest, latest or by_duration:PnDTnHnMn.nS, as in by_duration:PT1H");
  if (name != kDeadLetterTopic || value.empty()) return {};
  if (value.starts_with("__")) return invalid("names that begin with __ are for internal topics");
  if (const Status legal = validate_topic_name(value); !legal)
    return invalid(legal.error().message);
  return {};
}

GroupConfig with_numbers(const Properties& usable, const BrokerConfig& broker) {
  GroupConfig config = default_group_config(broker);
  for (const BoundedKey& key : kBoundedKeys)
    if (const auto given = usable.find(std::string(key.name)); given != usable.end())
      config.*key.field = static_cast<int32_t>(integer_in(given->second));
  return config;
}

// Returns an error for each kind of group whose overrides let sessions expire between heartbeats,
// by the prefix of its keys.
std::map<std::string, std::string> short_sessions(const Properties& usable,
                                                  const BrokerConfig& broker) {
  const GroupConfig config = with_numbers(usable, broker);
  std::map<std::string, std::string> errors;
  const auto check = [&](const std::string& prefix, int32_t session_ms, int32_t heartbeat_ms) {
    const std::string session = prefix + "session.timeout" + ".ms";
    const std::string heartbeat = prefix + "heartbeat.interval" + ".ms";
    if (session_ms <= heartbeat_ms && (usable.contains(session) || usable.contains(heartbeat)))
      errors[prefix] = session + " must be greater than " + heartbeat;
  };
  check("consumer.", config.consumer_session_timeout_ms, config.consumer_heartbeat_interval_ms);
  check("share.", config.share_session_timeout_ms, config.share_heartbeat_interval_ms);
  return errors;
}

}  // namespace
}  // namespace group_overrides

std::span<const ConfigKey> group_keys() { return kGroupConfigKeys.keys; }

const ConfigKey* find_group_key(std::string_view name) {
  for (const ConfigKey& key : group_keys())
    if (key.name == name) return &key;
  return nullptr;
}

Status check_group_overrides(const Properties& overrides, const BrokerConfig& broker) {
  std::vector<std::string> remarks;
  Properties usable = usable_group_overrides(overrides, broker, &remarks);
  if (!remarks.empty()) return invalid_config(remarks.front());
  // A stored name stays in force if the prefix changes, so that no dead letter is dropped silently.
  const std::string key(group_overrides::kDeadLetterTopic);
  const std::string& topic = usable[key];
  const std::string& prefix = broker.errors_deadletterqueue_topic_name_prefix;
  if (topic.empty() || topic.starts_with(prefix)) return {};
  return invalid_config(fmt::format("{} must begin with '{}' ({}.prefix).", key, prefix, key));
}

Properties usable_group_overrides(const Properties& overrides, const BrokerConfig& broker,
                                  std::vector<std::string>* remarks) {
  const auto remark = [&](std::string text) {
    if (remarks != nullptr && remarks->size() < group_keys().size())
      remarks->push_back(std::move(text));
  };
  Properties usable;
  for (const auto& [name, value] : overrides) {
    if (const Status valid = group_overrides::check_override(name, value); valid)
      usable[name] = canonical_value(*find_group_key(name), value);
    else
      remark(valid.error().message);
  }
  for (const group_overrides::BoundedKey& key : group_overrides::kBoundedKeys) {
    const auto given = usable.find(std::string(key.name));
    if (given == usable.end()) continue;
    const int64_t value = integer_in(given->second), min = broker.*key.min, max = broker.*key.max;
    if (value >= min && value <= max) continue;
    remark(fmt::format("{} must be in the range {} to {} inclusive.", key.name, min, max));
    given->second = std::to_string(value < min ? min : max);
  }
  for (const auto& [prefix, error] : group_overrides::short_sessions(usable, broker)) {
    remark(error);
    usable.erase(prefix + "session.timeout" + ".ms");
    usable.erase(prefix + "heartbeat.interval" + ".ms");
  }
  return usable;
}

GroupConfig make_group_config(const Properties& usable, const BrokerConfig& broker) {
  GroupConfig config = group_overrides::with_numbers(usable, broker);
  const auto value = [&](std::string_view name) -> std::string_view {
    const auto given = usable.find(std::string(name));
    if (given == usable.end()) return find_group_key(name)->default_value;
    return given->second;
  };
  config.share_renew_acknowledge_enable = value("share.renew.acknowledge.enable") == "true";
  config.share_reads_committed = value("share.isolation.level") == "read_committed";
  config.share_auto_offset_reset =
      group_overrides::parse_offset_reset(value(group_overrides::kOffsetReset))
          .value_or(GroupConfig::OffsetReset());
  config.errors_deadletterqueue_topic_name = value(group_overrides::kDeadLetterTopic);
  config.errors_deadletterqueue_copy_record_enable =
      value("errors.deadletterqueue.copy.record.enable") == "true";
  return config;
}

}  // namespace quokka
