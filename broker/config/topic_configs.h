// The overrides of topics as they stand in ZooKeeper. The settings of a log are computed from them and the broker's own, anew after each change of
// either and never from an earlier result (KAFKA-9254). Partitions share them.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "broker/config/broker_config.h"
#include "broker/config/throttled_replicas.h"
#include "broker/log/log_config.h"
#include "protocol/base/mutex.h"

namespace quokka {

// Who sends and who copies.
enum class ReplicaSide { leader, follower };

// True if a change of the brokers' default config counts as a change of this topic's retention.
bool inherits_retention(const Properties& overrides, const Properties& cluster_default, int64_t retention_bytes);

// Any thread.
class TopicConfigs {
 public:
  explicit TopicConfigs(ConfigSources broker) : broker_(std::make_shared<const ConfigSources>(std::move(broker))) {}

  // The settings of the broker changed, which give topics their defaults.
  void set_broker(ConfigSources broker);
  // Records the mtime of /config/brokers/<default>. Topic configs use it after the next set_broker(), which brings the new defaults.
  void set_defaults_changed_ms(int64_t changed_ms);
  // False if they were the same before. `changed_ms` becomes LogConfig::changed_ms.
  bool set(const std::string& topic, Properties overrides, int64_t changed_ms = 0);
  // What ZooKeeper holds cannot be understood, and the broker's own settings may be weaker: until set() nothing of the topic is deleted, and acks=all
  // waits for every replica.
  void set_unreadable(const std::string& topic);
  LogConfigPtr settings_of(const std::string& topic) const;
  Properties overrides_of(const std::string& topic) const;
  // Do leader.replication.throttled.replicas, or those of followers, name this replica?
  bool is_throttled(ReplicaSide side, const std::string& topic, PartitionIndex partition, BrokerId broker) const;
  // Names the broker key, or else a topic, whose message.format.version is below 0.11. Empty if there is none.
  std::string user_of_old_record_format() const;

 private:
  struct Throttled {
    ThrottledReplicas leader, follower;
  };
  void throttle(const std::string& topic, const Properties& overrides) REQUIRES(mutex_);

  mutable Mutex mutex_;
  std::shared_ptr<const ConfigSources> broker_ GUARDED_BY(mutex_);
  std::map<std::string, Properties> overrides_ GUARDED_BY(mutex_);
  std::map<std::string, int64_t> changed_ms_ GUARDED_BY(mutex_);  // has the keys of `overrides_`
  int64_t defaults_changed_ms_ GUARDED_BY(mutex_) = 0, next_defaults_changed_ms_ GUARDED_BY(mutex_) = 0;
  // A cache of settings_of(): `defaults_` serves all topics without overrides, `made_` has the settings of the others.
  mutable LogConfigPtr defaults_ GUARDED_BY(mutex_);
  mutable std::map<std::string, LogConfigPtr> made_ GUARDED_BY(mutex_);
  std::map<std::string, Throttled> throttled_ GUARDED_BY(mutex_);
  std::atomic<bool> any_throttled_{false};  // asked for every partition of every fetch
};

}  // namespace quokka
