// A cluster with the state of one topic, which a test sets.
#pragma once

#include <functional>

#include "tools/commands/remote/tiered_cluster.h"

namespace quokka {

struct ScriptedCluster final : TieredCluster {
  Result<std::string> cluster_id() override { return std::string("new"); }
  Result<std::string> store_url() override { return std::string("memory://store"); }
  Result<std::optional<TopicId>> topic_id(const std::string& topic) override {
    return other_ids.contains(topic) ? other_ids.at(topic) : id;
  }
  Status create_topic(const TopicDefinition& topic, bool validate_only) override {
    return on_create(topic, validate_only);
  }
  Result<std::vector<ServedOffsets>> offsets(const std::string&, int32_t) override {
    return served;
  }
  Result<bool> has_batch(const TopicPartition&, Offset) override { return is_readable; }
  Result<UnassignedLogs> unassigned_logs() override { return unassigned; }
  Result<Properties> topic_overrides(const std::string&) override { return configs; }
  Status alter_topic(const std::string&, const ConfigEdits& edits) override {
    for (const auto& [key, value] : edits) {
      configs.erase(key);
      if (value) configs[key] = *value;
    }
    return {};
  }
  Result<ReplicaSurvey> survey(const std::string&) override { return replicas; }
  MonoTime now() const override { return time; }
  WallTime wall_now() const override { return wall_time; }
  void pause(Duration duration) override {
    time = time + duration;
    if (on_pause) on_pause();
  }

  std::optional<TopicId> id;
  std::map<std::string, TopicId> other_ids;  // of topics that share the rest of the state
  Properties configs;
  ReplicaSurvey replicas;
  std::vector<ServedOffsets> served;
  bool is_readable = true;
  UnassignedLogs unassigned;
  MonoTime time{};
  WallTime wall_time{};
  std::function<Status(const TopicDefinition&, bool validate_only)> on_create;
  std::function<void()> on_pause;
};

}  // namespace quokka
