#include "tools/commands/recover/metadata_recovery.h"

#include <algorithm>

#include "coord/remote/tiering_configs.h"
#include "coord/znodes/broker.h"
#include "coord/znodes/controller.h"
#include "coord/znodes/paths.h"
#include "protocol/base/text_parts.h"
#include "protocol/base/topic_name.h"

namespace quokka {
namespace {

constexpr int64_t kYear2020Ms = 1'577'836'800'000;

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

}  // namespace

Status MetadataRecovery::run(const LocalLogs& logs, WallTime now) {
  if (Status status = recover_cluster_id(logs.cluster_id); !status) return status;
  if (Status status = skip_lost_producer_ids(now); !status) return status;
  if (Status status = skip_lost_epochs(now); !status) return status;
  std::vector<std::string> conflicts;
  for (const auto& [topic, partitions] : logs.topics) {
    const Result<bool> is_recovered = recover_topic(logs.broker, topic, partitions);
    if (!is_recovered) return is_recovered.error();
    if (!*is_recovered) conflicts.push_back(topic.name);
  }
  if (conflicts.empty()) return {};
  return Error{ErrorCode::INCONSISTENT_TOPIC_ID,
               "These topics were deleted and created again, so ZooKeeper and the logs of this "
               "broker have different topic ids: " +
                   joined(conflicts, ", ") +
                   ". If the logs are the newer ones, run `deleteall /brokers/topics/TOPIC` in "
                   "zookeeper-shell.sh, and then this command on every broker again. Otherwise "
                   "move these logs out of the log directories."};
}

Status MetadataRecovery::write(const BlockingZnodes::Znode& znode, const std::string& content) {
  return executes_ ? zookeeper_.write(znode, content) : Status();
}

Status MetadataRecovery::recover_cluster_id(const std::string& cluster_id) {
  const auto znode = zookeeper_.read(std::string(znodes::kClusterId));
  if (!znode) return znode.error();
  if (!znode->content) {
    out_ << "Set the cluster id to " << cluster_id << ".\n";
    return write(*znode, znodes::encode_cluster_id(cluster_id));
  }
  const Result<std::string> stored = znodes::parse_cluster_id(*znode->content);
  if (!stored) return stored.error();
  if (*stored == cluster_id) return {};
  return Error{ErrorCode::INCONSISTENT_CLUSTER_ID, "The log directories belong to cluster " +
                                                       cluster_id + ", but ZooKeeper has cluster " +
                                                       *stored +
                                                       ". Check zookeeper.connect and its chroot."};
}

// ZooKeeper has forgotten the ids that it gave out last, and the records of a new producer with
// such an id could be dropped as duplicates. The gap is one block for each second since 2020, so it
// also covers the ids that were given out after an earlier restore of the same backup.
Status MetadataRecovery::skip_lost_producer_ids(WallTime now) {
  constexpr int64_t kGapMin = int64_t{1} << 32;
  const auto znode = zookeeper_.read(std::string(znodes::kProducerIdBlock));
  if (!znode) return znode.error();
  const auto next = znodes::next_producer_id_block(znode->content.value_or(""), BrokerId(0));
  if (!next) return next.error();
  const int64_t gap = std::max(now.ms - kYear2020Ms, kGapMin);
  if (next->first > INT64_MAX / 2)
    return invalid_config("The producer ids in " + znode->path +
                          " are implausibly high. Correct that znode.");
  const int64_t last = next->first + gap;
  out_ << "Skip the producer ids up to " << last << ".\n";
  return write(*znode, znodes::encode(znodes::ProducerIdBlock{BrokerId(0), last, last}));
}

// Raises /controller_epoch, so that elections do not reuse a leader epoch that the backup lacks.
// After an outage, the controller uses its own epoch as the lower bound of the leader epoch. The
// new value comes from the clock, so a second restore of the same backup gets a higher one.
Status MetadataRecovery::skip_lost_epochs(WallTime now) {
  constexpr int64_t kMsPerEpoch = 4000, kEpochMax = INT32_MAX / 4;
  const auto znode = zookeeper_.read(std::string(znodes::kControllerEpoch));
  if (!znode) return znode.error();
  // Brokers would take a controller epoch in an empty ZooKeeper for the trace of an old Kafka.
  if (znode->content.value_or("").empty()) return {};
  const ControllerEpoch epoch(static_cast<int32_t>(
      std::clamp<int64_t>((now.ms - kYear2020Ms) / kMsPerEpoch, 0, kEpochMax)));
  const Result<ControllerEpoch> stored = znodes::parse_controller_epoch(*znode->content);
  if (stored && *stored >= epoch) return {};
  out_ << "Skip the controller epochs and leader epochs up to " << epoch.value << ".\n";
  return write(*znode, znodes::encode_controller_epoch(epoch));
}

Result<bool> MetadataRecovery::recover_topic(BrokerId broker, const LocalLogs::Topic& topic,
                                             const std::set<PartitionIndex>& partitions) {
  const auto znode = zookeeper_.read(znodes::topic_path(topic.name));
  if (!znode) return znode.error();
  Result<znodes::Topic> stored =
      znode->content ? znodes::parse_topic(topic.name, *znode->content) : znodes::Topic();
  if (!stored) return stored.error();
  if (!topic.id.is_zero() && !stored->id.is_zero() && stored->id != topic.id) return false;
  if (!znode->content) {
    if (const Status status = check_no_deletion(topic.name); !status) return status.error();
    if (const Status status = recover_configs(topic); !status) return status.error();
  }
  const znodes::Topic before = *stored;
  if (stored->id.is_zero()) stored->id = topic.id;
  std::vector<std::string> added;
  for (const PartitionIndex index : partitions) {
    std::vector<BrokerId>& replicas = stored->partitions[index];
    if (std::ranges::count(replicas, broker) > 0) continue;
    replicas.push_back(broker);
    added.push_back(std::to_string(index.value));
  }
  if (!added.empty())
    out_ << "Add broker " << broker.value << " to the replicas of topic " << topic.name
         << ", partitions " << joined(added, ",") << ".\n";
  if (*stored != before) {
    if (const Status status = write(*znode, znodes::encode(*stored)); !status)
      return status.error();
  }
  for (const PartitionIndex index : partitions)
    if (const Status status = recover_state(broker, {topic.name, index}); !status)
      return status.error();
  return true;
}

// The request may be for an earlier topic of this name, and the controller would apply it to this
// one.
Status MetadataRecovery::check_no_deletion(const std::string& topic) {
  const auto request = zookeeper_.read(znodes::delete_topic_path(topic));
  if (!request) return request.error();
  if (!request->content) return {};
  return invalid_request("ZooKeeper has a request to delete a topic named " + topic +
                         ". Run `delete " + request->path +
                         "` in zookeeper-shell.sh, and then this command again. You can delete the "
                         "topic once the brokers run.");
}

// A config znode without a topic is a leftover of an earlier topic, so it is replaced.
Status MetadataRecovery::recover_configs(const LocalLogs::Topic& topic) {
  const Result<std::optional<RemoteTopic>> tiered = find_tiered_(topic);
  if (!tiered) return tiered.error();
  const auto znode = zookeeper_.read(znodes::config_path(znodes::ConfigType::topics, topic.name));
  if (!znode) return znode.error();
  out_ << "Create the " << (*tiered && !was_untiered(**tiered) ? "tiered " : "") << "topic "
       << topic.name << (is_internal_topic(topic.name) ? "" : " with unlimited retention") << ".\n";
  return write(*znode, znodes::encode_config(configs_of_recovered(topic.name, *tiered)));
}

// Without a state, the controller would take the partition for a new one and elect its first
// replica. A state that no controller has written lists all replicas as in sync, so that their logs
// are compared.
Status MetadataRecovery::recover_state(BrokerId broker, const TopicPartition& partition) {
  const auto znode =
      zookeeper_.read(znodes::partition_state_path(partition.topic, partition.partition));
  if (!znode) return znode.error();
  Result<znodes::PartitionState> state =
      znode->content ? znodes::parse_partition_state(partition, *znode->content)
                     : znodes::PartitionState();
  if (!state) return state.error();
  if (state->controller_epoch.value > 0 || std::ranges::count(state->isr, broker) > 0) return {};
  state->isr.push_back(broker);
  return write(*znode, znodes::encode(*state));
}

}  // namespace quokka
