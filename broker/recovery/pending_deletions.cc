#include "broker/recovery/pending_deletions.h"

#include <algorithm>
#include <set>

#include <fmt/core.h>

#include "protocol/base/topic_name.h"

namespace quokka {
namespace {

Problem would_delete(std::string subject, const std::string& action, std::string advice) {
  return {"restore-would-delete",
          Severity::warning,
          std::move(subject),
          std::nullopt,
          "Confirming the restore would " + action + ".",
          std::move(advice)};
}

std::string outdated_config_advice(std::string_view topic, std::string_view configs) {
  return fmt::format(
      "If the config is outdated, correct it first. To keep all records, run `kafka-configs.sh "
      "--bootstrap-server HOST:PORT --alter --topic {} --add-config {}`.",
      topic, configs);
}

// The records are an upper bound, because compaction and transaction markers also use up offsets.
std::string expired_text(const ExpiredRecords& expired) {
  return fmt::format("delete up to {} records ({})", expired.records, size_text(expired.bytes));
}

Problem explain_expired_topic(const std::string& topic, const ExpiredRecords& expired,
                              const std::string& place, bool is_remote) {
  const LogConfig& config = *expired.config;
  const bool is_purge = is_remote && !config.remote_storage_enable;
  const std::string reason =
      is_purge ? "remote.storage.enable=false and remote.log.delete.on.disable=true"
               : fmt::format("retention.ms={} and retention.bytes={}", config.retention_ms,
                             config.retention_bytes);
  const std::string tiering = is_purge ? "remote.storage.enable=true," : "";
  return would_delete(
      "topic " + topic,
      fmt::format("{} {}, because the topic has {}", expired_text(expired), place, reason),
      outdated_config_advice(topic, tiering + "retention.ms=-1,retention.bytes=-1"));
}

Problems explain_expired_topics(const std::map<std::string, ExpiredRecords>& topics, BrokerId self,
                                bool is_remote) {
  const std::string broker = brokers_text({self});
  const std::string place =
      is_remote ? "from the remote logs that " + broker + " leads" : "on " + broker;
  std::multimap<int64_t, std::string, std::greater<>> by_size;
  for (const auto& [topic, expired] : topics)
    if (expired.records > 0) by_size.emplace(expired.bytes, topic);
  Problems found;
  ExpiredRecords rest;
  std::vector<std::string> others;
  for (const auto& [bytes, topic] : by_size) {
    if (found.size() < kPendingDeletionsShownMax) {
      found.push_back(explain_expired_topic(topic, topics.at(topic), place, is_remote));
    } else {
      rest.add(topics.at(topic));
      others.push_back(topic);
    }
  }
  if (others.empty()) return found;
  found.push_back(would_delete(
      broker,
      fmt::format("also {} of other topics {}: {}", expired_text(rest), place, list_text(others)),
      "Check the configs of these topics first."));
  return found;
}

}  // namespace

Problems pending_log_deletions(LogDirectories& directories, BrokerId self, WallTime now) {
  std::map<std::string, ExpiredRecords> expired;
  std::set<std::string> compacted;
  const auto logs = directories.logs().all();
  for (const PartitionLogPtr& each : *logs) {
    if (each->health()->offline() || each->health()->hangs()) continue;
    const std::string& topic = each->partition.topic;
    std::shared_ptr<const SegmentList> segments;
    LogConfigPtr config;
    {
      const StateLock lock(*each->mutex);
      if (each->log->log_start() == each->log->log_end()) continue;
      segments = each->log->local().segments();
      config = each->log->config();
    }
    if (config->cleanup_compact && !is_internal_topic(topic)) compacted.insert(topic);
    LogRetention::load_timestamps(*segments, *config, now);
    const MutexLock lock(*each->mutex);
    expired[topic].add(each->log->retention().preview(now));
  }
  Problems found = explain_expired_topics(expired, self, false);
  if (compacted.empty()) return found;
  found.push_back(would_delete(
      brokers_text({self}),
      "resume compaction, which keeps only the latest record of each key, for " +
          list_text({compacted.begin(), compacted.end()}, kPendingDeletionsShownMax),
      outdated_config_advice("TOPIC", "cleanup.policy=delete,retention.ms=-1,retention.bytes=-1")));
  return found;
}

Problems pending_remote_deletions(const std::map<std::string, ExpiredRecords>& topics,
                                  const std::vector<std::string>& deleted_topics, BrokerId self) {
  Problems found = explain_expired_topics(topics, self, true);
  if (deleted_topics.empty()) return found;
  found.push_back(would_delete(
      "remote storage",
      "delete the remaining objects of these deleted topics: " +
          list_text(deleted_topics, kPendingDeletionsShownMax),
      "If you still need their records, copy their folders in the object store first."));
  return found;
}

Problems pending_group_deletions(const std::map<std::string, std::string>& groups, BrokerId self) {
  const std::string advice =
      "If a topic is missing, first start the brokers that have its logs. If it has another id "
      "now, consumers do not get its old offsets, and start at auto.offset.reset. Their first "
      "commit replaces those. Offsets expire "
      "after offsets.retention.minutes.";
  Problems found;
  std::vector<std::string> others;
  for (const auto& [group, loss] : groups) {
    if (found.size() < kPendingDeletionsShownMax)
      found.push_back(would_delete("group " + group, "delete " + loss, advice));
    else
      others.push_back(group);
  }
  if (others.empty()) return found;
  found.push_back(would_delete(
      brokers_text({self}),
      "also delete offsets or share state of other groups: " + list_text(others), advice));
  return found;
}

}  // namespace quokka
