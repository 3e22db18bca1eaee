#include "broker/config/group_config.h"

#include <utility>

#include "broker/config/broker_config.h"

namespace quokka {

GroupConfig default_group_config(const BrokerConfig& broker) {
  GroupConfig config;
  config.consumer_session_timeout_ms = broker.group_consumer_session_timeout_ms;
  config.consumer_heartbeat_interval_ms = broker.group_consumer_heartbeat_interval_ms;
  config.share_session_timeout_ms = broker.group_share_session_timeout_ms;
  config.share_heartbeat_interval_ms = broker.group_share_heartbeat_interval_ms;
  config.share_record_lock_duration_ms = broker.group_share_record_lock_duration_ms;
  config.share_delivery_count_limit = broker.group_share_delivery_count_limit;
  config.share_partition_max_record_locks = broker.group_share_partition_max_record_locks;
  return config;
}

GroupConfigs::GroupConfigs(GroupConfig defaults)
    : defaults_(std::make_shared<const GroupConfig>(std::move(defaults))) {}

std::shared_ptr<const GroupConfig> GroupConfigs::of(std::string_view group) const {
  MutexLock lock(mutex_);
  const auto own = groups_.find(group);
  return own == groups_.end() ? defaults_ : own->second;
}

void GroupConfigs::set_defaults(GroupConfig defaults) {
  MutexLock lock(mutex_);
  defaults_ = std::make_shared<const GroupConfig>(std::move(defaults));
}

void GroupConfigs::set(std::string_view group, GroupConfig config) {
  MutexLock lock(mutex_);
  if (config == *defaults_)
    groups_.erase(std::string(group));
  else
    groups_[std::string(group)] = std::make_shared<const GroupConfig>(std::move(config));
}

}  // namespace quokka
