#include "tools/commands/remote/restore_plan.h"

#include <fmt/core.h>

#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

// Returns -1, which means unlimited, if the key is absent.
int64_t limit_of(const Properties& configs, const std::string& key) {
  return configs.contains(key) ? number_in(trimmed(configs.at(key))).value_or(-1) : -1;
}

Properties restored_configs(const RemoteTopic& topic, const Properties& overrides) {
  Properties stored = topic.configs;
  stored.insert(topic.inherited_configs.begin(), topic.inherited_configs.end());
  // These describe work that was in progress in the former cluster.
  for (const char* key : {"leader.replication.throttled.replicas",
                          "follower.replication.throttled.replicas", "quokka.remote.recall"})
    stored.erase(key);
  stored["remote.storage.enable"] = "true";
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
Result<bool> has_expired_records(const Manifest& manifest, const PageReader& pages,
                                 int64_t retention_ms, WallTime now) {
  bool has_expired = false;
  const Status status =
      visit_segments(manifest, manifest.start, pages, [&](const RemoteSegment& segment) {
        if (segment.bytes == 0) return true;
        const int64_t time =
            segment.max_timestamp >= 0 ? segment.max_timestamp : segment.modified_ms;
        has_expired = now.ms - time > retention_ms;
        return false;
      });
  if (!status) return status.error();
  return has_expired;
}

}  // namespace

Result<TopicDefinition> plan_restore(ObjectStore& store, const CatalogTopic& topic,
                                     const RestoreOverrides& overrides, WallTime now) {
  if (!topic.document) {
    return Error{topic.document.code(),
                 fmt::format("Topic {} cannot be restored: {}. Select other topics with --topic",
                             topic.name, topic.document.error().message)};
  }
  const auto stored_factor = static_cast<int16_t>(topic.document->replication_factor);
  TopicDefinition definition{topic.name, topic.partitions,
                             overrides.replication_factor.value_or(stored_factor),
                             restored_configs(*topic.document, overrides.configs)};
  const int64_t retention_ms = limit_of(definition.configs, "retention.ms");
  for (int32_t index = 0; index < topic.partitions; ++index) {
    const std::string folder = topic.folder(index);
    const Result<StoredManifest> stored = read_required_manifest(store, folder);
    if (!stored) return stored.error();
    if (retention_ms < 0 || overrides.configs.contains("retention.ms")) continue;
    const Result<bool> has_expired =
        has_expired_records(stored->manifest, page_reader(store, folder), retention_ms, now);
    if (!has_expired) return has_expired.error();
    if (!*has_expired) continue;
    return invalid_request(fmt::format(
        "{0} has records that are older than its retention.ms, so the cluster would delete them "
        "at once. To keep them, add --topic-config retention.ms=-1. To let them expire, add "
        "--topic-config retention.ms={1}",
        topic.partition(index).str(), retention_ms));
  }
  return definition;
}

}  // namespace quokka
