// Two tiered brokers in memory, with a ZooKeeper and a controller that a test can put back in time.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "broker/remote/testing/tiered_broker.h"
#include "coord/topics/restored_topic.h"
#include "tools/commands/remote/tiered_cluster.h"

namespace quokka::testing {

inline constexpr Duration kTestGrace = Duration::seconds(8 * 3600);

// What ZooKeeper knows of the cluster's only topic.
struct ZookeeperState {
  bool has_topic = true;
  Properties configs;
  int64_t changed_ms = 0;
  int epoch = 0;
  int32_t confirmed_generation = 0, generation = 0;
};

// Serves the commands of `quokka remote` from the real logs and the real tiering code. One thread
// uses it.
class MemoryCluster : public testing::TieredCluster, public quokka::TieredCluster {
 public:
  TieredBroker& follower() { return leader == &a ? b : a; }
  bool leads() const {
    return zookeeper.has_topic && leader->facts().role == TierFacts::Role::leader;
  }
  bool is_set(const char* key) const {
    return zookeeper.configs.contains(key) && zookeeper.configs.at(key) == "true";
  }

  LogConfig config_of(const TieredBroker& broker) const {
    if (!zookeeper.has_topic) return {};
    LogConfig config = tiered_config(&broker == &a ? 4 : 3);
    config.quokka_remote_leader_wait_ms = 3000;
    config.changed_ms = zookeeper.changed_ms;
    config.retention_ms = std::stoll(zookeeper.configs.at("retention.ms"));
    config.remote_storage_enable = is_set("remote.storage.enable");
    config.remote_log_copy_disable = is_set("remote.log.copy.disable");
    config.remote_log_delete_on_disable = is_set("remote.log.delete.on.disable");
    config.quokka_remote_recall = is_set("quokka.remote.recall");
    return config;
  }

  void elect(TieredBroker& broker) {
    leader = &broker;
    leader->lead(++zookeeper.epoch);
    follower().follow(zookeeper.epoch);
  }

  // After an outage, the controller elects the longest log, in an epoch that no log has.
  void elect_longest() {
    const Log &of_a = log_of(a), &of_b = log_of(b);
    zookeeper.epoch =
        std::max({zookeeper.epoch, of_a.epochs().latest().value, of_b.epochs().latest().value});
    elect(of_a.log_end() >= of_b.log_end() ? a : b);
  }

  void replicate() {
    if (leads() && (follower().facts().config->remote_storage_enable ||
                    leader->facts().local_start <= follower().on.log_end()))
      follower().replicate(*leader);
  }

  // Stands in for RecoverySubsystem. The disks have no stamps, so only tiering notices a restore.
  void update_holds() {
    for (TieredBroker* broker : {&a, &b}) {
      DeletionHold& hold = broker->on.directories->deletion_hold();
      hold.set_confirmed_generation(zookeeper.confirmed_generation);
      hold.set(is_held() ? DeletionHold::State::unconfirmed : DeletionHold::State::released);
      broker->parts->context.look_for_config = [this](const std::string&,
                                                      const RetentionRecord& recorded) {
        zookeeper.generation = std::max(zookeeper.generation, recorded.generation + 1);
        for (TieredBroker* each : {&a, &b})
          each->on.directories->deletion_hold().set(DeletionHold::State::unconfirmed);
      };
    }
  }
  bool is_held() const { return zookeeper.confirmed_generation < zookeeper.generation; }

  // Runs the background work of both brokers, and lets a minute pass.
  void run_brokers() {
    for (TieredBroker* broker : {leader, &follower()}) {
      broker->parts->context.settings.grace = kTestGrace;
      broker->parts->context.describe_topic = [this](const TopicId& id) {
        return RemoteTopic{kPartition.topic, id, 1, 2, zookeeper.configs, {}};
      };
      broker->parts->context.request_leader_epoch =
          [this](const TopicPartition&, LeaderEpoch, LeaderEpoch above) { wanted_epoch_ = above; };
      while (zookeeper.has_topic) {
        (void)broker->work();
        if (!wanted_epoch_) break;
        zookeeper.epoch = std::exchange(wanted_epoch_, std::nullopt)->value;
        elect(*leader);
      }
      replicate();
      broker->on.loop.advance(Duration::seconds(60));
      broker->on.directories->upkeep().apply_retention(broker->on.loop.wall_now());
    }
  }

  Result<std::string> cluster_id() override { return kStoreMarker.cluster_id; }
  Result<std::string> store_url() override { return store.url(); }
  Result<std::optional<TopicId>> topic_id(const std::string& /*topic*/) override {
    return zookeeper.has_topic ? std::optional(a.on.topic_id) : std::nullopt;
  }

  Status create_topic(const TopicDefinition& topic, bool validate_only) override {
    if (validate_only) return {};
    before_step();
    zookeeper = {
        true, topic.configs, ++clock_ms_, 0, zookeeper.confirmed_generation, zookeeper.generation};
    if (const auto restored = zookeeper.configs.extract(kRestoreConfig))
      zookeeper.epoch = parse_restored_topic(restored.mapped())->first_leader_epoch.value;
    for (TieredBroker* broker : {&a, &b})
      broker->on.config = std::make_shared<LogConfig>(config_of(*broker));
    elect_longest();
    return {};
  }

  Result<std::vector<ServedOffsets>> offsets(const std::string& /*topic*/,
                                             int32_t /*partitions*/) override {
    if (!leads()) return Error{ErrorCode::NOT_LEADER_OR_FOLLOWER, "the leader waits"};
    const TierFacts facts = leader->facts();
    return std::vector<ServedOffsets>{{facts.log_start, facts.high_watermark}};
  }

  Result<bool> has_batch(const TopicPartition& /*partition*/, Offset offset) override {
    return leader->fetch(offset.value).records.bytes() > 0;
  }

  Result<UnassignedLogs> unassigned_logs() override {
    UnassignedLogs logs;
    for (TieredBroker* broker : {&a, &b}) {
      const Log& stored = log_of(*broker);
      logs[id_of(*broker)] = {
          {kPartition, a.on.topic_id, stored.epochs().latest(), stored.log_end()}};
    }
    return logs;
  }

  Result<Properties> topic_overrides(const std::string& /*topic*/) override {
    return zookeeper.configs;
  }

  Status alter_topic(const std::string& /*topic*/, const ConfigEdits& edits) override {
    for (const auto& [key, value] : edits) {
      zookeeper.configs.erase(key);
      if (value) zookeeper.configs[key] = *value;
    }
    zookeeper.changed_ms = ++clock_ms_;
    for (TieredBroker* broker : {&a, &b}) broker->on.set_config(config_of(*broker));
    return {};
  }

  // It reports what DescribeLogDirs does.
  Result<ReplicaSurvey> survey(const std::string& /*topic*/) override {
    ReplicaSurvey replicas;
    for (TieredBroker* broker : {&a, &b}) {
      const PartitionTiering state = broker->tiered().status();
      TieredReplica& replica = replicas.emplace_back(
          TieredReplica{PartitionIndex(0), id_of(*broker), LeaderEpoch(zookeeper.epoch),
                        broker == leader, broker->on.log_end() == leader->on.log_end(), true});
      const bool is_purging =
          state.is_leader && state.remote_bytes != 0 && is_set("remote.log.delete.on.disable");
      if (!broker->facts().config->remote_storage_enable && !is_purging) continue;
      if (!state.awaits_manifest) replica.remote_only_offsets = state.local_start - state.log_start;
      replica.is_recalling = state.is_recalling;
      if (state.is_leader) replica.remote_size = state.remote_bytes;
    }
    return replicas;
  }

  MonoTime now() const override { return now_; }
  WallTime wall_now() const override { return leader->on.loop.wall_now(); }
  void pause(Duration duration) override {
    now_ = now_ + duration;
    before_step();
    run_brokers();
  }

  TieredBroker* leader = &a;
  ZookeeperState zookeeper;
  // A command calls it before it creates the topic and before it waits. It may throw.
  std::function<void()> before_step = [] {};

 private:
  static const Log& log_of(TieredBroker& broker) {
    return *broker.on.directories->logs().find(kPartition)->log;
  }
  BrokerId id_of(const TieredBroker& broker) const { return &broker == &a ? kOne : kTwo; }

  MonoTime now_;
  std::optional<LeaderEpoch> wanted_epoch_;  // The leader asks for a higher one.
  int64_t clock_ms_ = 0;                     // of ZooKeeper
};

}  // namespace quokka::testing
