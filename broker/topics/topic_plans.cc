#include "broker/topics/topic_plans.h"

#include <algorithm>
#include <set>

#include "broker/config/tiering_rules.h"
#include "broker/config/topic_settings.h"
#include "coord/topics/placement.h"
#include "protocol/base/guard.h"
#include "protocol/base/text_parts.h"
#include "protocol/base/topic_name.h"

namespace quokka {

namespace {

// A topic's assignment is one znode, and ZooKeeper takes a megabyte in one request.
constexpr size_t kZnodeBytesMax = 900'000;

Error error(ErrorCode code, std::string message) { return {code, std::move(message)}; }

// What so many partitions take at least: "0":[1,2,3], for each.
bool can_fit_znode(int64_t partitions, int64_t replication_factor) {
  return partitions * (6 + 2 * std::max<int64_t>(replication_factor, 0)) <= static_cast<int64_t>(kZnodeBytesMax);
}

bool fits_znode(const znodes::ReplicaLists& assignment) {
  znodes::Topic topic;
  topic.partitions = assignment;
  return encode(topic).size() <= kZnodeBytesMax;
}

Error too_many_partitions(int64_t partitions) {
  return error(ErrorCode::INVALID_PARTITIONS, "A topic of " + std::to_string(partitions) + " partitions does not fit into its znode in ZooKeeper, which has " +
                                                  std::to_string(kZnodeBytesMax) + " bytes for the list of replicas.");
}

std::vector<BrokerRack> racks_of(const ClusterView& view) {
  std::vector<BrokerRack> brokers;
  for (const BrokerView& broker : view.brokers()) brokers.push_back({broker.id, broker.rack});
  return brokers;
}

// Kafka creates a topic whose replicas are nowhere, and its client waits in vain.
Status check_brokers_live(const znodes::ReplicaLists& assignment, const ClusterView& view) {
  std::set<int32_t> unknown;
  for (const auto& [partition, replicas] : assignment) {
    if (replicas.empty())
      return error(ErrorCode::INVALID_REPLICA_ASSIGNMENT, "Cannot have replication factor of 0 for partition id " + std::to_string(partition.value) + ".");
    for (BrokerId id : replicas)
      if (!view.is_live(id)) unknown.insert(id.value);
  }
  if (unknown.empty()) return {};
  std::vector<std::string> ids;
  for (int32_t id : unknown) ids.push_back(std::to_string(id));
  return error(ErrorCode::INVALID_REPLICA_ASSIGNMENT, "Unknown broker(s) in replica assignment: " + joined(ids, ", ") + ".");
}

Status check_given_assignment(const WantedTopic& wanted, const ClusterView& view) {
  if (!wanted.assignment) return {};
  if (Status status = validate_new_assignment(*wanted.assignment); !status) return status;
  return check_brokers_live(*wanted.assignment, view);
}

Result<znodes::ReplicaLists> replicas_of(const WantedTopic& wanted, const ClusterView& view, const BrokerConfig& config, ReplicaPlacer& placer) {
  if (wanted.assignment) return *wanted.assignment;
  const int32_t partitions = wanted.partitions == -1 ? config.num_partitions : wanted.partitions;
  const int32_t replication_factor = wanted.replication_factor == -1 ? config.default_replication_factor : wanted.replication_factor;
  const auto brokers_max = static_cast<int64_t>(view.brokers().size());
  if (!can_fit_znode(partitions, std::min<int64_t>(replication_factor, brokers_max))) return too_many_partitions(partitions);
  return placer.place(view, {}, partitions, replication_factor);
}

}  // namespace

std::string replication_factor_key(std::string_view internal_topic) {
  if (internal_topic == kGroupMetadataTopic) return "offsets.topic.replication.factor";
  if (internal_topic == kTransactionStateTopic) return "transaction.state.log.replication.factor";
  return "share.coordinator.state.topic.replication.factor";
}

WantedTopic automatic_topic(std::string_view name, const BrokerConfig& config) {
  WantedTopic topic;
  topic.name = name;
  if (name == kGroupMetadataTopic) {
    topic.partitions = config.offsets_topic_num_partitions;
    topic.replication_factor = static_cast<int16_t>(config.offsets_topic_replication_factor);
    topic.configs = {{"cleanup.policy", "compact"},
                     {"compression.type", "producer"},
                     {"segment.bytes", std::to_string(config.offsets_topic_segment_bytes)}};
  } else if (name == kTransactionStateTopic) {
    topic.partitions = config.transaction_state_log_num_partitions;
    topic.replication_factor = static_cast<int16_t>(config.transaction_state_log_replication_factor);
    topic.configs = {{"cleanup.policy", "compact"},
                     {"compression.type", "uncompressed"},
                     {"min.insync.replicas", std::to_string(config.transaction_state_log_min_isr)},
                     {"segment.bytes", std::to_string(config.transaction_state_log_segment_bytes)},
                     {"unclean.leader.election.enable", "false"}};
  } else if (name == kShareGroupStateTopic) {
    // Only the share coordinator may delete records, because only it knows which are redundant.
    topic.partitions = config.share_coordinator_state_topic_num_partitions;
    topic.replication_factor = static_cast<int16_t>(config.share_coordinator_state_topic_replication_factor);
    topic.configs = {{"cleanup.policy", "delete"},
                     {"compression.type", "producer"},
                     {"min.insync.replicas", std::to_string(config.share_coordinator_state_topic_min_isr)},
                     {"retention.bytes", "-1"},
                     {"retention.ms", "-1"},
                     {"segment.bytes", std::to_string(config.share_coordinator_state_topic_segment_bytes)},
                     {"unclean.leader.election.enable", "false"}};
  }
  return topic;
}

Result<TopicPlan> plan_topic(WantedTopic wanted, const ClusterView& view, const ConfigSnapshot& settings, ReplicaPlacer& placer) {
  if (view.topic(wanted.name) != nullptr) return error(ErrorCode::TOPIC_ALREADY_EXISTS, "Topic '" + wanted.name + "' already exists.");
  if (!wanted.configs_without_value.empty())
    return error(ErrorCode::INVALID_CONFIG, "Null value not supported for topic configs: " + joined(wanted.configs_without_value, ","));
  if (wanted.assignment && (wanted.partitions != -1 || wanted.replication_factor != -1))
    return error(ErrorCode::INVALID_REQUEST,
                 "Both numPartitions or replicationFactor and replicasAssignments were set. Both cannot be used at the same time.");
  Result<znodes::ReplicaLists> assignment = replicas_of(wanted, view, settings.config, placer);
  if (!assignment) return assignment.error();
  if (guard_on("H41") && !fits_znode(*assignment)) return too_many_partitions(static_cast<int64_t>(assignment->size()));
  if (Status status = validate_topic_name(wanted.name); !status) return status.error();
  if (Status status = check_given_assignment(wanted, view); !status) return status.error();
  if (Status status = check_topic_overrides(wanted.configs, settings.sources); !status) return status.error();
  if (Status status = check_new_topic_keys(wanted.configs, {}, settings.sources); !status) return status.error();
  if (is_tiered(wanted.configs)) {
    Status status = check_tiering_change(wanted.name, wanted.configs, {}, settings.sources);
    if (status) status = placer.check_tiering();
    if (!status) return status.error();
  }
  return TopicPlan{std::move(wanted.name), *std::move(assignment), std::move(wanted.configs)};
}

Result<znodes::ReplicaLists> plan_more_partitions(std::string_view name, const znodes::Topic& topic, int32_t count,
                                                  const std::optional<std::vector<std::vector<BrokerId>>>& assignments, const ClusterView& view,
                                                  ReplicaPlacer& placer) {
  if (!topic.adding.empty() || !topic.removing.empty())
    return error(ErrorCode::REASSIGNMENT_IN_PROGRESS, "A partition reassignment is in progress for the topic '" + std::string(name) + "'.");
  const auto before = static_cast<int32_t>(topic.partitions.size());
  if (count < before)
    return error(ErrorCode::INVALID_PARTITIONS, "Topic currently has " + std::to_string(before) + " partitions, which is higher than the requested " +
                                                    std::to_string(count) + ".");
  if (count == before) return error(ErrorCode::INVALID_PARTITIONS, "Topic already has " + std::to_string(before) + " partitions.");
  const auto first = topic.partitions.find(PartitionIndex(0));
  if (first == topic.partitions.end()) return error(ErrorCode::UNKNOWN_SERVER_ERROR, "Topic '" + std::string(name) + "' has no partition 0.");

  const int32_t more = count - before;
  const auto replication_factor = static_cast<int32_t>(first->second.size());
  if (!can_fit_znode(count, replication_factor)) return too_many_partitions(count);
  if (!assignments) return placer.place(view, topic.partitions, more, replication_factor);
  znodes::ReplicaLists added;
  for (size_t i = 0; i < assignments->size(); ++i) added[PartitionIndex(before + static_cast<int32_t>(i))] = (*assignments)[i];
  if (Status status = check_brokers_live(added, view); !status) return status.error();
  if (static_cast<int64_t>(assignments->size()) != more)
    return error(ErrorCode::INVALID_REPLICA_ASSIGNMENT, "Increasing the number of partitions by " + std::to_string(more) + " but " +
                                                            std::to_string(assignments->size()) + " assignments provided.");
  if (Status status = validate_added_assignment(added, before, replication_factor, racks_of(view)); !status) return status.error();
  return added;
}

}  // namespace quokka
