#include "coord/recovery/metadata_recovery.h"

#include <algorithm>
#include <span>

#include "coord/recovery/generation.h"
#include "coord/remote/tiering_configs.h"
#include "coord/session/ensure_path.h"
#include "coord/session/topic_listing.h"
#include "coord/znodes/broker.h"
#include "coord/znodes/config.h"
#include "coord/znodes/controller.h"
#include "coord/znodes/paths.h"
#include "coord/znodes/removed_replica.h"
#include "coord/znodes/restore_mark.h"
#include "protocol/base/text_parts.h"
#include "protocol/base/topic_name.h"

namespace quokka {
namespace {

// The former configs are unknown, or may be outdated, so these delete no records.
znodes::ConfigMap configs_of_recovered(const std::string& topic,
                                       const std::optional<RemoteTopic>& tiered) {
  znodes::ConfigMap configs;
  if (is_internal_topic(topic)) configs["unclean.leader.election.enable"] = "false";
  if (topic == kGroupMetadataTopic || topic == kTransactionStateTopic) {
    configs.insert({{"cleanup.policy", "compact"},
                    {"compression.type", "producer"},
                    {"segment.bytes", "104857600"}});
    return configs;
  }
  if (topic == kShareGroupStateTopic) configs["segment.bytes"] = "104857600";
  if (tiered) {
    configs.insert(tiered->configs.begin(), tiered->configs.end());
    configs.insert(tiered->inherited_configs.begin(), tiered->inherited_configs.end());
    if (was_untiered(*tiered))
      std::erase_if(configs, [](const auto& each) { return is_tiering_key(each.first); });
  }
  configs.erase("quokka.remote.recall");
  configs.erase("remote.log.delete.on.disable");
  configs["cleanup.policy"] = "delete";
  configs["retention.ms"] = configs["retention.bytes"] = "-1";
  return configs;
}

// Fences the controller. Its successor gets an epoch that no broker has seen.
void add_end_of_term(const StoredZnode& epoch, const StoredZnode& controller, ControllerEpoch known,
                     std::vector<ZkOp>& ops) {
  if (controller.exists) ops.push_back(ZkOp::remove(controller.path, kAnyVersion));
  const auto stored = znodes::parse_controller_epoch(epoch.data.value_or(""));
  ops.push_back(
      epoch.put(znodes::encode_controller_epoch(stored ? std::max(*stored, known) : known)));
  // Brokers would take a controller epoch in an empty ZooKeeper for the trace of an old Kafka.
  if (!epoch.exists) ops.push_back(ZkOp::remove(epoch.path, kAnyVersion));
}

// A leader accepts a new replica only with a new leader epoch.
void raise_leader_epoch(const TopicPartition& tp, const StoredZnode& znode,
                        std::vector<ZkOp>& ops) {
  Result<znodes::PartitionState> state = znodes::parse_partition_state(tp, znode.data.value_or(""));
  if (!state || state->leader.value < 0) return;
  state->leader_epoch = state->leader_epoch.next();
  ops.push_back(znode.put(znodes::encode(*state)));
}

// Returns true if the controller has removed replicas of the topic from this broker. A distrusted
// replica is in the same record, but stays assigned. `id` is the topic id of the broker's logs.
bool has_removed_replicas(const StoredZnode& znode, const znodes::Topic& topic, const TopicId& id,
                          BrokerId broker) {
  if (!znode.exists) return false;
  const auto record = znodes::parse_removal_record(znode.path, znode.data.value_or(""));
  return !record || std::ranges::any_of(*record, [&](const auto& each) {
    const znodes::RemovedReplica& replica = each.second;
    if (are_different_ids(replica.topic_id, id)) return false;
    if (replica.distrust == znodes::Distrust::none) return true;
    const auto replicas = topic.partitions.find(each.first);
    return replicas == topic.partitions.end() || !std::ranges::contains(replicas->second, broker);
  });
}

// Adds the replica to `record` if its partition has had an election without it since the restore.
void distrust_if_late(const TopicPartition& tp, const TopicId& id, const StoredZnode& znode,
                      znodes::RemovalRecord& record) {
  const auto state = znodes::parse_partition_state(tp, znode.data.value_or(""));
  if (state && !state->eligibility.is_restored)
    record[tp.partition] = {id, state->leader_epoch, znodes::Distrust::if_mixed};
}

void add_removal_record(znodes::RemovalRecord record, const StoredZnode& znode,
                        std::span<const StoredZnode> parents, std::vector<ZkOp>& ops) {
  if (record.empty()) return;
  if (auto stored = znodes::parse_removal_record(znode.path, znode.data.value_or("")))
    for (const auto& [index, replica] : *stored)
      if (!record.contains(index) || replica.distrust > record[index].distrust)
        record[index] = replica;
  for (const StoredZnode& parent : parents)
    if (!parent.exists) ops.push_back(ZkOp::create(parent.path, std::nullopt));
  ops.push_back(znode.put(znodes::encode_removal_record(record)));
}

// Returns false if the state has the mark already, or cannot be parsed.
bool add_restore_mark(const TopicPartition& tp, const znodes::Topic& topic,
                      const StoredZnode& parent, const StoredZnode& znode, uint64_t variation,
                      std::vector<ZkOp>& ops) {
  Result<znodes::PartitionState> state =
      znode.exists ? znodes::parse_partition_state(tp, znode.data.value_or(""))
                   : znodes::PartitionState{.leader_epoch = topic.first_leader_epoch,
                                            .isr = topic.partitions.at(tp.partition)};
  if (!state || state->eligibility.is_restored || state->leader_epoch.value == INT32_MAX)
    return false;
  state->leader = BrokerId(-1);
  state->leader_epoch = znodes::epoch_of_restore_mark(state->leader_epoch, variation);
  state->eligibility = {.eligible = {},
                        .last_known = {},
                        .outage_epoch = state->eligibility.outage_epoch,
                        .is_restored = true};
  if (!parent.exists) ops.push_back(ZkOp::create(parent.path, std::nullopt));
  ops.push_back(znode.put(znodes::encode(*state)));
  return true;
}

std::string advice_for_conflicts(const std::set<std::string>& topics) {
  return "These topics were deleted and created again, so ZooKeeper and the logs of this broker "
         "have different topic ids: " +
         joined(topics, ", ") +
         ". Both may have records that you need. To keep the topic in ZooKeeper, rename each "
         "directory TOPIC-N whose partition.metadata has the id of the logs to TOPIC-N." +
         std::string(32, '0') +
         "-stray with `mv -T`. `quokka stray` can copy its records. To keep the topic of these "
         "logs instead, stop its clients, and run `deleteall /brokers/topics/TOPIC` in "
         "zookeeper-shell.sh. Clients then lose access to the records of the topic in ZooKeeper. "
         "Try again afterwards. Other partitions may wait for this broker meanwhile.";
}

}  // namespace

void skip_lost_producer_ids(ZookeeperSession& session, int64_t used_max, uint64_t random,
                            Function<void(Status)> done) {
  const int64_t gap = (int64_t{1} << 32) + static_cast<int64_t>(random % (uint64_t{1} << 36));
  const auto skip = [used_max, gap](const StoredZnode& now) -> Result<ZnodeWrite> {
    const auto next = znodes::next_producer_id_block(now.data.value_or(""), BrokerId(0));
    // No ids are handed out from a damaged znode, and an implausibly high one must not overflow.
    if (!next || std::max(next->first, used_max) > INT64_MAX / 2) return ZnodeWrite();
    const int64_t last = std::max(next->first, used_max) + gap;
    return ZnodeWrite{
        .ops = {now.put(znodes::encode(znodes::ProducerIdBlock{BrokerId(0), last, last}))}};
  };
  compare_and_set(session, std::string(znodes::kProducerIdBlock), skip, std::move(done));
}

void MetadataRecovery::run(Function<void(Status)> done) {
  done_ = std::move(done);
  ensure_path(session_, settings_.executes && !settings_.stamp ? "/cluster" : "",
              then(&MetadataRecovery::recover_cluster_id));
}

Function<void(Status)> MetadataRecovery::then(void (MetadataRecovery::*next)()) {
  return scope_.bind([this, next](const Status& status) {
    status ? (this->*next)() : std::exchange(done_, nullptr)(status);
  });
}

void MetadataRecovery::edit(std::vector<std::string> paths, ZnodesEdit change,
                            Function<void(Status)> done) {
  auto guarded = [this, alive = scope_.ticket(),
                  change = std::move(change)](const StoredZnodes& now) mutable -> Ops {
    if (!alive.is_valid()) return std::vector<ZkOp>();
    Ops ops = change(now);
    if (ops && !settings_.executes) ops->clear();
    return ops;
  };
  edit_znodes(session_, std::move(paths), std::move(guarded), std::move(done));
}

// A controller reads the generation and the assignments only when it is elected.
void MetadataRecovery::edit_generation(Function<void(znodes::Generation&)> change,
                                       Function<void(Status)> done) {
  auto write = [this, change = std::move(change)](const StoredZnodes& now) mutable -> Ops {
    const Result<znodes::Generation> stored = znodes::parse_generation(now[0].data.value_or(""));
    if (!stored) return stored.error();
    generation_ = *stored;
    change(generation_);
    if (!generation_.is_confirmed &&
        (settings_.is_mixed || is_latest_controller_foreign(now[1], now[4], now[0])))
      generation_.is_mixed = true;
    std::vector<ZkOp> ops;
    if (generation_ == *stored) return ops;
    ops.push_back(now[0].put(znodes::encode(generation_)));
    // A broker that has reported but is still ahead would begin another generation.
    if (settings_.stamp && generation_.reported.contains(logs_.broker))
      ops.push_back(now[3].put(std::to_string(settings_.stamp->count)));
    if (const auto epoch = znodes::parse_controller_epoch(now[1].data.value_or("")))
      ended_term_ = *epoch;
    add_end_of_term(now[1], now[2], settings_.stamp.value_or(MetadataStamp()).controller_epoch,
                    ops);
    return ops;
  };
  edit({std::string(znodes::kGeneration), std::string(znodes::kControllerEpoch),
        std::string(znodes::kController), znodes::stamp_path(logs_.broker),
        std::string(znodes::kControllerRun)},
       std::move(write), std::move(done));
}

// A broker cannot tell an empty ZooKeeper from a wrong zookeeper.connect, so it leaves that to the
// operator.
void MetadataRecovery::recover_cluster_id() {
  const auto change = [this](const StoredZnodes& now) -> Ops {
    if (!now[0].exists && settings_.stamp)
      return invalid_config(
          "ZooKeeper has no cluster id. Restore its data, or run `quokka recover-metadata`");
    if (!now[0].exists) {
      settings_.report("Set the cluster id to " + logs_.cluster_id + ".");
      return std::vector{now[0].put(znodes::encode_cluster_id(logs_.cluster_id))};
    }
    const Result<std::string> stored = znodes::parse_cluster_id(now[0].data.value_or(""));
    if (!stored) return stored.error();
    if (*stored == logs_.cluster_id) return std::vector<ZkOp>();
    return Error{ErrorCode::INCONSISTENT_CLUSTER_ID,
                 "The log directories belong to cluster " + logs_.cluster_id +
                     ", but ZooKeeper has cluster " + *stored +
                     ". Check zookeeper.connect and its chroot. If you have emptied this ZooKeeper "
                     "and then started Kafka, that has written the new id. In that case, delete "
                     "the znode /cluster/id."};
  };
  edit({std::string(znodes::kClusterId)}, change, then(&MetadataRecovery::create_paths));
}

void MetadataRecovery::create_paths() {
  if (!settings_.executes) return join_generation();
  ensure_path(session_, std::string(znodes::kStamps), [](const Status&) {});
  ensure_persistent_paths(session_, then(&MetadataRecovery::join_generation));
}

void MetadataRecovery::join_generation() {
  const auto join = [this](znodes::Generation& generation) {
    const MetadataStamp stamp = settings_.stamp.value_or(MetadataStamp());
    // Leaders may have been elected without the logs of a broker that was not awaited.
    const bool is_in_time =
        generation.awaits(logs_.broker) || logs_.topics.empty() || !generation.is_applied;
    if (settings_.is_ahead && !(is_in_time && generation.number > stamp.generation)) {
      if (generation.is_confirmed) generation.members = generation.ahead = generation.scanned = {};
      // A broker that has run since its scan may have more logs.
      for (const BrokerId id : generation.reported) generation.scanned.erase(id);
      generation = {std::max(generation.number, stamp.generation) + 1,
                    generation.members,
                    {},
                    false,
                    false,
                    generation.ahead,
                    generation.scanned,
                    generation.is_mixed &&
                        (!generation.is_confirmed || generation.number > stamp.generation)};
    }
    if (generation.is_confirmed) return;
    generation.members.insert(stamp.peers.begin(), stamp.peers.end());
    generation.members.insert(logs_.broker);
    if (settings_.stamp && settings_.is_ahead) generation.ahead.insert(logs_.broker);
    generation.reported.erase(logs_.broker);
  };
  edit_generation(join, then(&MetadataRecovery::skip_producer_ids));
}

void MetadataRecovery::skip_producer_ids() {
  if (generation_.awaits(logs_.broker)) settings_.on_joined();
  settings_.report("Skip the producer ids and epochs that may have been used.");
  if (!settings_.executes) return recover_next_topic();
  skip_lost_producer_ids(session_, settings_.stamp.value_or(MetadataStamp()).producer_id_max,
                         settings_.random, then(&MetadataRecovery::recover_next_topic));
}

void MetadataRecovery::recover_next_topic() {
  if (replacement_) return replace_topic(*std::exchange(replacement_, std::nullopt));
  if (logs_.topics.empty()) return finish();
  const LocalLogs::Topic topic = logs_.topics.begin()->first;
  LocalLogs::Logs& left = logs_.topics.begin()->second;
  LocalLogs::Logs part = left;
  part.partitions.clear();
  const std::string& name = topic.name;
  std::vector paths{znodes::topic_path(name),
                    znodes::config_path(znodes::ConfigType::topics, name),
                    znodes::delete_topic_path(name),
                    znodes::removal_record_path(logs_.broker, name),
                    std::string(znodes::kControllerEpoch),
                    std::string(znodes::kController),
                    std::string(znodes::kRemovedReplicas),
                    znodes::removal_records_path(logs_.broker),
                    znodes::topic_partitions_path(name)};
  // A controller that has outlived the restore may have written states of unassigned partitions.
  while (!left.partitions.empty() && paths.size() < kRecoveryOpsMax) {
    const PartitionIndex index = left.partitions.extract(left.partitions.begin()).value();
    part.partitions.insert(index);
    paths.push_back(znodes::partition_path(name, index));
    paths.push_back(znodes::partition_state_path(name, index));
  }
  if (left.partitions.empty()) logs_.topics.erase(topic);
  edit(std::move(paths), std::bind_front(&MetadataRecovery::recover_topic, this, topic, part),
       then(&MetadataRecovery::recover_next_topic));
}

MetadataRecovery::Ops MetadataRecovery::recover_topic(const LocalLogs::Topic& topic,
                                                      const LocalLogs::Logs& logs,
                                                      const StoredZnodes& now) {
  const StoredZnode &znode = now[0], &config = now[1], &deletion = now[2], &removals = now[3];
  Ops ops = std::vector<ZkOp>();
  Result<znodes::Topic> stored =
      znode.exists ? znodes::parse_topic(topic.name, znode.data.value_or("")) : znodes::Topic();
  if (!stored && !settings_.stamp) return stored.error();
  if (!stored) {
    settings_.report("Skip topic " + topic.name + ": " + stored.error().message);
    return ops;
  }
  // These removals are newer than the logs.
  if (has_removed_replicas(removals, *stored, topic.id, logs_.broker) &&
      (generation_.is_confirmed || !settings_.is_ahead))
    return ops;
  if (are_different_ids(stored->id, topic.id)) {
    resolve_other_id({topic, logs, *stored, znode.stat.czxid});
    return ops;
  }
  if (!znode.exists) ops = recover_configs(topic, logs.is_tiered, config);
  if (!ops) return ops;
  // The request is for an earlier topic of this name.
  if (!znode.exists && deletion.exists) ops->push_back(deletion.remove());

  const znodes::Topic before = *stored;
  if (stored->id.is_zero()) stored->id = topic.id;
  std::vector<std::string> added, marked;
  std::vector<ZkOp> states;
  auto read = now.begin() + 9;
  znodes::RemovalRecord distrusted;
  // No broker runs beside the tool, so the next controller may be Kafka, which trusts the backup.
  const bool marks = !settings_.stamp && !generation_.is_applied && !generation_.is_confirmed;
  for (const PartitionIndex index : logs.partitions) {
    const StoredZnode& parent = *read++;
    const StoredZnode& state = *read++;
    std::vector<BrokerId>& replicas = stored->partitions[index];
    if (marks && !replicas.empty() &&
        add_restore_mark({topic.name, index}, *stored, parent, state, settings_.random, states))
      marked.push_back(std::to_string(index.value));
    if (std::ranges::contains(replicas, logs_.broker)) continue;
    if (replicas.empty()) add_restored_state(parent, state, logs_.broker, settings_.random, states);
    if (!replicas.empty() && generation_.is_applied) {
      distrust_if_late({topic.name, index}, stored->id, state, distrusted);
      raise_leader_epoch({topic.name, index}, state, states);
    }
    replicas.push_back(logs_.broker);
    added.push_back(std::to_string(index.value));
  }
  if (*stored == before && states.empty()) return ops;
  if (!marked.empty())
    settings_.report("Take topic " + topic.name + ", partitions " + joined(marked, ",") +
                     ", offline until the logs are compared.");
  if (!added.empty())
    settings_.report("Add broker " + std::to_string(logs_.broker.value) +
                     " to the replicas of topic " + topic.name + ", partitions " +
                     joined(added, ",") + ".");
  if (!distrusted.empty() && !settings_.stamp)
    settings_.report(
        "WARNING: Leaders of topic " + topic.name +
        " were elected without these logs. Kafka replaces them with the leaders' logs, "
        "so copy this topic's directories before you start Kafka.");
  if (*stored != before) ops->push_back(znode.put(znodes::encode(*stored)));
  if (const StoredZnode& partitions = now[8]; !states.empty() && !partitions.exists)
    ops->push_back(ZkOp::create(partitions.path, std::nullopt));
  ops->insert(ops->end(), states.begin(), states.end());
  add_removal_record(distrusted, removals, std::span(now).subspan(6, 2), *ops);
  // The current controller would send the new epochs with the old assignments.
  if (!distrusted.empty()) add_end_of_term(now[4], now[5], ControllerEpoch(0), *ops);
  return ops;
}

// The topic was deleted and created again. Two zxids show which topic is the newer one only if the
// znode is from the history that this broker has seen.
void MetadataRecovery::resolve_other_id(const Replacement& candidate) {
  if (!settings_.is_ahead) return;
  const int64_t created = candidate.logs.topic_created;
  if (created < 0 || candidate.earlier_created >= settings_.common_zxid)
    return add_conflict(candidate);
  if (created > candidate.earlier_created) replacement_ = candidate;
}

void MetadataRecovery::add_conflict(const Replacement& candidate) {
  const std::string topic = candidate.topic.name + " (" + candidate.earlier.id.str() +
                            " in ZooKeeper, " + candidate.topic.id.str() + " in the logs)";
  if (candidate.logs.may_have_records)
    conflicts_.insert(topic);
  else
    settings_.report("Skip the empty logs of topic " + topic + ".");
}

// Another broker may replace the topic meanwhile. The new znodes can have the same versions as the
// old ones, but the config's version rises. So the config is read first, and guards the removal.
void MetadataRecovery::replace_topic(const Replacement& replacement) {
  const auto on_listed = [this, replacement](std::vector<std::string> paths) {
    const std::string& name = replacement.topic.name;
    // These are named even if they are not listed, because a controller may be creating them.
    std::vector<std::string> regular;
    for (const auto& [index, replicas] : replacement.earlier.partitions)
      regular.push_back(znodes::partition_state_path(name, index));
    for (const auto& [index, replicas] : replacement.earlier.partitions)
      regular.push_back(znodes::partition_path(name, index));
    regular.push_back(znodes::topic_partitions_path(name));
    regular.push_back(znodes::topic_path(name));
    const std::set<std::string> is_regular(regular.begin(), regular.end());
    std::erase_if(paths, [&](const std::string& path) { return is_regular.contains(path); });
    paths.insert(paths.begin(), znodes::config_path(znodes::ConfigType::topics, name));
    paths.append_range(regular);
    edit(std::move(paths),
         std::bind_front(&MetadataRecovery::remove_earlier_topic, this, replacement),
         then(&MetadataRecovery::recover_next_topic));
  };
  list_topic_znodes(session_, replacement.topic.name, scope_.bind(on_listed));
}

MetadataRecovery::Ops MetadataRecovery::remove_earlier_topic(const Replacement& replacement,
                                                             const StoredZnodes& now) {
  const StoredZnode &config = now.front(), &topic = now.back();
  const auto children_first = std::span(now).subspan(1);
  const size_t partitions = replacement.earlier.partitions.size();
  const auto states = children_first.last(2 * partitions + 2).first(partitions);
  std::vector<ZkOp> ops;
  // A partition that was added meanwhile may have had a leader, so the topic is examined again.
  const auto stored = znodes::parse_topic(replacement.topic.name, topic.data.value_or(""));
  if (!stored || topic.stat.czxid != replacement.earlier_created ||
      stored->partitions.size() != partitions) {
    LocalLogs::Logs& left = logs_.topics.emplace(replacement.topic, replacement.logs).first->second;
    left.partitions.insert(replacement.logs.partitions.begin(), replacement.logs.partitions.end());
    return ops;
  }
  if (may_have_had_leader(replacement, states)) {
    add_conflict(replacement);
    return ops;
  }
  settings_.report("Remove the topic " + replacement.topic.name +
                   " of the backup, which a newer one has replaced.");
  ops.push_back(config.exists ? config.check() : config.put(znodes::encode_config({})));
  for (const StoredZnode& znode : children_first)
    if (znode.exists && ops.size() < kRecoveryOpsMax) ops.push_back(znode.remove());
  return ops;
}

// If the cluster has gone on without this broker, clients may have written to the topic of the
// backup for any length of time. Only an operator can then choose between the two topics.
bool MetadataRecovery::may_have_had_leader(const Replacement& replacement,
                                           std::span<const StoredZnode> states) const {
  // A later generation marks all states again, and so hides the elections of the missed one.
  if (generation_.number - 1 > settings_.stamp.value_or(MetadataStamp()).generation) return true;
  if (!generation_.is_applied) return false;
  // A state is also marked again after an election by Kafka.
  if (generation_.is_mixed) return true;
  auto read = states.begin();
  for (const auto& [index, replicas] : replacement.earlier.partitions) {
    const StoredZnode& znode = *read++;
    const auto state =
        znodes::parse_partition_state({replacement.topic.name, index}, znode.data.value_or(""));
    if (znode.exists && !(state && state->eligibility.is_restored)) return true;
  }
  return false;
}

// A config znode without a topic is a leftover of an earlier topic, so it is replaced.
MetadataRecovery::Ops MetadataRecovery::recover_configs(const LocalLogs::Topic& topic,
                                                        bool is_tiered, const StoredZnode& znode) {
  const Result<std::optional<RemoteTopic>> described =
      settings_.find_tiered ? settings_.find_tiered(topic) : std::optional<RemoteTopic>();
  if (!described) return described.error();
  znodes::ConfigMap configs = configs_of_recovered(topic.name, *described);
  if (is_tiered) configs["remote.storage.enable"] = "true";
  settings_.report(
      std::string("Create the ") + (configs.contains("remote.storage.enable") ? "tiered " : "") +
      "topic " + topic.name + (is_internal_topic(topic.name) ? "." : " with unlimited retention."));
  return std::vector{znode.put(znodes::encode_config(configs)),
                     ZkOp::create(znodes::config_change_prefix(),
                                  znodes::encode(znodes::ConfigChange{"topics/" + topic.name}),
                                  CreateMode::persistent_sequential)};
}

void MetadataRecovery::finish() {
  Function<void(Status)> done = scope_.bind(std::move(done_));
  if (!conflicts_.empty())
    return done(Error{ErrorCode::INCONSISTENT_TOPIC_ID, advice_for_conflicts(conflicts_)});
  // Only a member counts, in case ZooKeeper was restored once more meanwhile.
  edit_generation(
      [this](znodes::Generation& generation) {
        if (generation.members.contains(logs_.broker))
          (settings_.stamp ? generation.reported : generation.scanned).insert(logs_.broker);
      },
      std::move(done));
}

}  // namespace quokka
