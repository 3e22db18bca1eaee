#include "tools/commands/remote/restore_plan.h"

#include <fmt/core.h>

#include <algorithm>
#include <tuple>

#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

// Returns -1, which means unlimited, if the key is absent.
int64_t limit_of(const Properties& configs, const std::string& key) {
  return configs.contains(key) ? number_in(trimmed(configs.at(key))).value_or(-1) : -1;
}

// Only the leader of partition 0 writes topic.json, and it may be older than the manifests.
void keep_longer(Properties& configs, const std::string& key, int64_t limit) {
  const int64_t stored = limit_of(configs, key);
  if (!configs.contains(key) || (stored >= 0 && (limit < 0 || limit > stored)))
    configs[key] = std::to_string(limit);
}

Properties restored_configs(const RemoteTopic& topic, const std::vector<RemoteExtent>& partitions,
                            const Properties& overrides) {
  Properties stored = topic.configs;
  stored.insert(topic.inherited_configs.begin(), topic.inherited_configs.end());
  // These describe work that was in progress in the former cluster.
  for (const char* key : {"leader.replication.throttled.replicas",
                          "follower.replication.throttled.replicas", "quokka.remote.recall"})
    stored.erase(key);
  stored["remote.storage.enable"] = "true";
  for (const RemoteExtent& partition : partitions) {
    if (partition.retention == RetentionRecord()) continue;
    keep_longer(stored, "retention.ms", partition.retention.ms);
    keep_longer(stored, "retention.bytes", partition.retention.bytes);
  }
  Properties configs = overrides;
  configs.merge(stored);
  // Brokers reject a local retention above the total one. The value -2 makes them equal.
  for (const char* total_key : {"retention.ms", "retention.bytes"}) {
    const std::string local_key = std::string("local.") + total_key;
    if (!configs.contains(local_key) || overrides.contains(local_key)) continue;
    const int64_t total = limit_of(configs, total_key), local = limit_of(configs, local_key);
    if (total >= 0 && (local == -1 || local > total)) configs[local_key] = "-2";
  }
  return configs;
}

// Retention stops at the first segment that has not expired, so the first one with records decides.
bool has_expired_records(const RemoteExtent& extent, const Properties& configs, WallTime now) {
  const int64_t retention_ms = limit_of(configs, "retention.ms");
  return extent.first_record < extent.end && retention_ms >= 0 &&
         now.ms - extent.oldest_ms > retention_ms;
}

}  // namespace

RemoteExtent extent_of(const RepairPlan& plan) {
  const Manifest& manifest = plan.manifest;
  RemoteExtent extent{manifest.end, manifest.end, 0, manifest.retention};
  const auto first = std::ranges::find_if(plan.segments, [](const auto& s) { return s.bytes > 0; });
  if (first == plan.segments.end()) return extent;
  // A leader whose log ends inside a last gap continues from there.
  extent.end = std::find_if(plan.segments.rbegin(), plan.segments.rend(), [](const auto& s) {
                 return s.bytes > 0;
               })->end;
  extent.first_record = std::max(first->name.base, manifest.start);
  extent.oldest_ms = first->max_timestamp >= 0 ? first->max_timestamp : first->modified_ms;
  return extent;
}

bool may_expire(const RemoteExtent& extent, const Properties& configs, WallTime now) {
  return limit_of(configs, "retention.bytes") >= 0 || has_expired_records(extent, configs, now);
}

Result<TopicDefinition> plan_restore(const CatalogTopic& topic,
                                     const std::vector<RemoteExtent>& partitions,
                                     const RestoreOverrides& overrides, WallTime now) {
  const auto stored_factor = static_cast<int16_t>(topic.document->replication_factor);
  TopicDefinition definition{topic.name, topic.partitions,
                             overrides.replication_factor.value_or(stored_factor),
                             restored_configs(*topic.document, partitions, overrides.configs)};
  if (overrides.configs.contains("retention.ms")) return definition;
  for (size_t index = 0; index < partitions.size(); ++index) {
    if (!has_expired_records(partitions[index], definition.configs, now)) continue;
    return invalid_request(fmt::format(
        "{}-{} has records that are older than its retention.ms, so the cluster would delete them "
        "at once. To keep them, add --topic-config retention.ms=-1. To let them expire, add "
        "--topic-config retention.ms={}",
        topic.name, index, definition.configs.at("retention.ms")));
  }
  return definition;
}

LeaderEpoch place_on_unassigned_logs(TopicDefinition& topic, const TopicId& id,
                                     const UnassignedLogs& logs) {
  std::map<int32_t, std::vector<std::tuple<LeaderEpoch, Offset, BrokerId>>> holders;
  std::vector<BrokerId> brokers;
  LeaderEpoch highest;
  for (const auto& [broker, own] : logs) {
    brokers.push_back(broker);
    for (const UnassignedLog& log : own) {
      if (log.topic_id != id || log.partition.topic != topic.name) continue;
      holders[log.partition.partition.value].emplace_back(log.last_epoch, log.end, broker);
      highest = std::max(highest, log.last_epoch);
    }
  }
  // Without an assignment, the controller explains that there are too few brokers.
  if (holders.empty() || std::ssize(brokers) < topic.replication_factor) return highest;
  topic.partitions = std::max(topic.partitions, holders.rbegin()->first + 1);
  for (int32_t index = 0; index < topic.partitions; ++index) {
    std::vector<BrokerId>& replicas = topic.assignment.emplace_back();
    const auto add = [&](BrokerId broker) {
      if (std::ssize(replicas) < topic.replication_factor && !std::ranges::count(replicas, broker))
        replicas.push_back(broker);
    };
    // The rotation spreads the leaders among logs that are equally complete.
    std::rotate(brokers.begin(), brokers.begin() + (index > 0 ? 1 : 0), brokers.end());
    std::ranges::sort(holders[index], std::greater<>(), [&](const auto& holder) {
      const auto& [epoch, end, broker] = holder;
      return std::tuple(epoch, end, brokers.end() - std::ranges::find(brokers, broker));
    });
    for (const auto& holder : holders[index]) add(std::get<BrokerId>(holder));
    for (const BrokerId broker : brokers) add(broker);
  }
  return highest;
}

}  // namespace quokka
