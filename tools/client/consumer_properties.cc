#include "tools/client/consumer_properties.h"

#include <algorithm>
#include <utility>

#include "tools/cli/tool_properties.h"

namespace quokka {
namespace {

Result<StartAt> reset_in(const Properties& properties) {
  std::string reset = "latest";
  set_text(properties, "auto.offset.reset", reset);
  if (reset == "earliest") return StartAt::EARLIEST;
  if (reset == "latest") return StartAt::LATEST;
  if (reset == "none") return StartAt::NOWHERE;
  return invalid_config(
      "Invalid value " + reset +
      " for configuration auto.offset.reset: String must be one of: latest, earliest, none");
}

}  // namespace

Result<ConsumerSettings> consumer_settings(const Properties& properties) {
  ConsumerSettings settings;
  const Result<StartAt> reset = reset_in(properties);
  if (!reset) return reset.error();
  settings.reset = *reset;
  std::string isolation = "read_uncommitted";
  set_text(properties, "isolation.level", isolation);
  if (isolation != "read_uncommitted" && isolation != "read_committed")
    return invalid_config("Invalid value " + isolation +
                          " for configuration isolation.level: String must be one of: "
                          "read_committed, read_uncommitted");
  settings.read_committed = isolation == "read_committed";
  set_flag(properties, "check.crcs", settings.check_crcs);
  set_flag(properties, "allow.auto.create.topics", settings.allow_auto_create_topics);
  if (const Status set = set_millis(properties, "fetch.max.wait.ms", settings.fetch_wait); !set)
    return set.error();
  for (const auto& [key, value] :
       {std::pair{"fetch.min.bytes", &settings.fetch_bytes_min},
        std::pair{"fetch.max.bytes", &settings.fetch_bytes_max},
        std::pair{"max.partition.fetch.bytes", &settings.partition_bytes_max}}) {
    int64_t number = *value;
    if (const Status set = set_number(properties, key, 0, number); !set) return set.error();
    *value = static_cast<int32_t>(std::min<int64_t>(number, INT32_MAX));
  }
  return settings;
}

Result<GroupMembershipSettings> membership_settings(const std::string& group,
                                                    const Properties& properties) {
  GroupMembershipSettings settings;
  settings.group = group;
  std::string instance, assignors = "range,cooperative-sticky";
  set_text(properties, "group.instance.id", instance);
  if (!instance.empty()) settings.instance_id = instance;
  set_text(properties, "partition.assignment.strategy", assignors);
  Result<std::vector<std::string>> known = parse_assignors(assignors);
  if (!known) return known.error();
  settings.assignors = *std::move(known);
  set_flag(properties, "enable.auto.commit", settings.auto_commit);
  set_flag(properties, "allow.auto.create.topics", settings.allow_auto_create_topics);
  for (const auto& [key, duration] :
       {std::pair{"session.timeout.ms", &settings.session_timeout},
        std::pair{"heartbeat.interval.ms", &settings.heartbeat_interval},
        std::pair{"max.poll.interval.ms", &settings.rebalance_timeout},
        std::pair{"auto.commit.interval.ms", &settings.auto_commit_interval}}) {
    if (const Status set = set_millis(properties, key, *duration); !set) return set.error();
    *duration = std::min(*duration, Duration::millis(INT32_MAX));
  }
  if (settings.heartbeat_interval >= settings.session_timeout)
    return invalid_config("heartbeat.interval.ms must be lower than session.timeout.ms");
  return settings;
}

}  // namespace quokka
