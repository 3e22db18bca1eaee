#include "broker/config/topic_configs.h"

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/config/protocol_version.h"
#include "broker/config/topic_settings.h"
#include "protocol/base/text_parts.h"
#include "protocol/base/log.h"

namespace quokka {

// Nearly every topic inherits retention.bytes, so that counts only if it is limited or the brokers' default config sets it.
bool inherits_retention(const Properties& overrides, const Properties& cluster_default, int64_t retention_bytes) {
  const bool has_size_default = retention_bytes >= 0 || cluster_default.contains("log.retention.bytes");
  return !overrides.contains("retention.ms") || (!overrides.contains("retention.bytes") && has_size_default);
}

void TopicConfigs::set_broker(ConfigSources broker) {
  auto changed = std::make_shared<const ConfigSources>(std::move(broker));
  MutexLock lock(mutex_);
  broker_ = std::move(changed);
  defaults_changed_ms_ = next_defaults_changed_ms_;
  defaults_.reset();
  made_.clear();
}

void TopicConfigs::set_defaults_changed_ms(int64_t changed_ms) {
  MutexLock lock(mutex_);
  next_defaults_changed_ms_ = changed_ms;
}

bool TopicConfigs::set(const std::string& topic, Properties overrides, int64_t changed_ms) {
  MutexLock lock(mutex_);
  throttle(topic, overrides);
  const auto known = overrides_.find(topic);
  const bool is_default = overrides.empty() && changed_ms == 0;
  if (known == overrides_.end() ? is_default : known->second == overrides && changed_ms_[topic] == changed_ms) return false;
  made_.erase(topic);
  if (is_default) {
    overrides_.erase(topic);
    changed_ms_.erase(topic);
  } else {
    overrides_[topic] = std::move(overrides);
    changed_ms_[topic] = changed_ms;
  }
  return true;
}

void TopicConfigs::throttle(const std::string& topic, const Properties& overrides) {
  const auto named = [&](const char* key) {
    const auto given = overrides.find(key);
    return given == overrides.end() ? ThrottledReplicas() : ThrottledReplicas::of(given->second);
  };
  Throttled replicas{named("leader.replication.throttled.replicas"), named("follower.replication.throttled.replicas")};
  if (replicas.leader.empty() && replicas.follower.empty()) {
    throttled_.erase(topic);
  } else {
    throttled_[topic] = std::move(replicas);
  }
  any_throttled_ = !throttled_.empty();
}

bool TopicConfigs::is_throttled(ReplicaSide side, const std::string& topic, PartitionIndex partition, BrokerId broker) const {
  if (!any_throttled_) return false;
  MutexLock lock(mutex_);
  const auto found = throttled_.find(topic);
  if (found == throttled_.end()) return false;
  return (side == ReplicaSide::leader ? found->second.leader : found->second.follower).contains(partition, broker);
}

void TopicConfigs::set_unreadable(const std::string& topic) {
  log_error(
      "The settings of topic {}, znode /config/topics/{}, cannot be understood or were not read. The previous error has the cause. "
      "Until that is fixed, no "
      "records of the topic are deleted, and produce requests with acks=all need all replicas in sync",
      topic, topic);
  set(topic, cautious_topic_settings(), LogConfig::kUnreadable);
}

Properties TopicConfigs::overrides_of(const std::string& topic) const {
  MutexLock lock(mutex_);
  const auto found = overrides_.find(topic);
  return found == overrides_.end() ? Properties() : found->second;
}

LogConfigPtr TopicConfigs::settings_of(const std::string& topic) const {
  std::vector<std::string> ignored;
  LogConfigPtr settings;
  {
    MutexLock lock(mutex_);
    const auto overrides = overrides_.find(topic);
    LogConfigPtr& made = overrides == overrides_.end() ? defaults_ : made_[topic];
    if (made) return made;
    LogConfig config = topic_log_config(overrides == overrides_.end() ? Properties() : overrides->second, *broker_, &ignored);
    if (overrides != overrides_.end()) config.changed_ms = changed_ms_.at(topic);
    if (config.remote_storage_enable && config.changed_ms > 0 && inherits_retention(overrides->second, broker_->cluster_default, config.retention_bytes))
      config.changed_ms = std::max(config.changed_ms, defaults_changed_ms_);
    made = std::make_shared<const LogConfig>(config);
    settings = made;
  }
  for (const std::string& setting : ignored)
    log_warn_every_for(topic + " " + setting, Duration::seconds(600), "Ignoring a setting that is stored in znode /config/topics/{}: {}", topic,
                       setting);
  return settings;
}

std::string TopicConfigs::user_of_old_record_format() const {
  const auto is_old = [](const std::string& format) {
    const std::optional<std::string_view> version = full_protocol_version(trimmed(format));
    return version && !is_protocol_version_at_least(*version, "0.11.0-IV0");
  };
  MutexLock lock(mutex_);
  if (is_old(broker_->effective("log.message.format.version").value_or(""))) return "log.message.format.version";
  for (const auto& [topic, overrides] : overrides_)
    if (const auto format = overrides.find("message.format.version"); format != overrides.end() && is_old(format->second))
      return "message.format.version of topic " + topic;
  return {};
}

}  // namespace quokka
