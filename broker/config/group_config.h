// The configs of consumer groups and share groups (config resource type GROUP).
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "protocol/base/mutex.h"

namespace quokka {

struct BrokerConfig;

// The configs in force for one group. A field has the name of its key, with underscores for dots.
struct GroupConfig {
  struct OffsetReset {
    enum class Kind { latest, earliest, by_duration };
    Kind kind = Kind::latest;
    int64_t duration_ms = 0;  // only with by_duration
    bool operator==(const OffsetReset&) const = default;
  };

  int32_t consumer_session_timeout_ms = 45'000;
  int32_t consumer_heartbeat_interval_ms = 5'000;
  int32_t share_session_timeout_ms = 45'000;
  int32_t share_heartbeat_interval_ms = 5'000;
  int32_t share_record_lock_duration_ms = 30'000;
  int32_t share_delivery_count_limit = 5;
  int32_t share_partition_max_record_locks = 2'000;
  bool share_renew_acknowledge_enable = true;
  std::string errors_deadletterqueue_topic_name{};  // empty: the group has no dead-letter topic
  bool errors_deadletterqueue_copy_record_enable = false;
  bool share_reads_committed = false;  // share.isolation.level is read_committed
  OffsetReset share_auto_offset_reset{};

  bool operator==(const GroupConfig&) const = default;
};

// Returns the configs of a group that overrides nothing.
GroupConfig default_group_config(const BrokerConfig& broker);

// Holds the configs of all groups. The config subsystem owns it and fills it from ZooKeeper. Any
// thread may call it.
class GroupConfigs {
 public:
  explicit GroupConfigs(GroupConfig defaults = {});

  // Never null. The result does not change, so call this again whenever a value is needed.
  std::shared_ptr<const GroupConfig> of(std::string_view group) const;

  // Replaces the configs of the groups for which set() was not called.
  void set_defaults(GroupConfig defaults);
  // `config` is complete: the defaults are not applied to it.
  void set(std::string_view group, GroupConfig config);

 private:
  mutable Mutex mutex_;
  std::shared_ptr<const GroupConfig> defaults_ GUARDED_BY(mutex_);
  std::map<std::string, std::shared_ptr<const GroupConfig>, std::less<>> groups_ GUARDED_BY(mutex_);
};

}  // namespace quokka
