#include "tools/commands/preflight/cluster_rules.h"

#include <fmt/format.h>

#include "coord/causes/stop_safety.h"
#include "protocol/base/text_parts.h"
#include "protocol/client/kafka_release.h"
#include "tools/commands/preflight/balancer_rules.h"
#include "tools/commands/preflight/config_rules.h"
#include "tools/commands/preflight/findings.h"
#include "tools/commands/preflight/kafka4_rules.h"
#include "tools/commands/preflight/link_rules.h"

namespace quokka::preflight_tool {
namespace {

constexpr KafkaRelease kRecordFormat2Since{0, 11};
// From this protocol version on, Kafka ignores message.format.version (KIP-724).
constexpr KafkaRelease kFormatIgnoredSince{3, 0};
// From this release on, a coordinator skips records of unknown types (KIP-915).
constexpr KafkaRelease kSkipsUnknownRecordsSince{3, 5};

std::string subject_of_partition(const TopicPartition& name) {
  return fmt::format("{}-{}", name.topic, name.partition.value);
}

// Bad health rules out a take-over. It does not rule out the way back, which may be the remedy.
void check_health(const ClusterFacts& cluster, const Intent& intent, const Route& route,
                  Problems& problems) {
  const auto fault = intent.is_back || route.way == Way::none ? warning : error;
  const std::string repair = "Repair the cluster first. `quokka doctor` looks for the cause.";
  const ClusterView& view = *cluster.view;
  if (!view.is_live(view.controller()))
    problems.push_back(fault("no-controller", "cluster", "The cluster has no controller.", repair));
  if (cluster.has_unconfirmed_restore)
    problems.push_back(
        error("restore-unconfirmed", "cluster",
              "ZooKeeper was restored, and Kafka would apply the retention of the backup.",
              "Check the configs, and run `quokka confirm-restore`."));
  for (const BrokerId id : route.down)
    problems.push_back(
        fault("broker-down", subject_of(id), "The broker has replicas, but it is not running.",
              intent.is_back ? "" : "Start it, or reassign its partitions to other brokers."));
  for (const BrokerFacts& broker : cluster.brokers)
    for (const std::string& path : broker.offline_directories)
      problems.push_back(fault("log-directory-offline", subject_of(broker.id),
                               "The log directory " + path + " is offline.", repair));
  view.for_each_topic([&](const TopicView& topic) {
    for (const PartitionView& each : topic.partitions) {
      if (intent.is_back && each.leader == kNoLeader && each.isr.empty())
        problems.push_back(error("restore-incomplete",
                                 subject_of_partition({topic.name, each.index}),
                                 "The partition waits for the comparison of its logs after a "
                                 "restore of ZooKeeper. Kafka cannot compare them.",
                                 repair));
      else if (!view.is_live(each.leader))
        problems.push_back(fault("offline", subject_of_partition({topic.name, each.index}),
                                 "The partition has no leader.", repair));
      else if (each.isr.size() < each.replicas.size())
        problems.push_back(
            warning("under-replicated", subject_of_partition({topic.name, each.index}),
                    "Not all replicas are in sync.",
                    "If they do not catch up, `quokka doctor` looks for the cause."));
    }
  });
  for (const TopicPartition& name : cluster.reassignments)
    problems.push_back(warning("reassignment", subject_of_partition(name),
                               "A reassignment is in progress.",
                               "Let it finish before you stop a broker."));
}

void check_stops(const ClusterFacts& cluster, const Route& route, Problems& problems) {
  const auto min_insync_replicas = [&](const std::string& topic) {
    const auto found = cluster.topics.find(topic);
    return found == cluster.topics.end() ? 1 : found->second.min_insync_replicas;
  };
  for (const BrokerId id : route.order) {
    for (const auto& each : endangered_by_stop(*cluster.view, id, min_insync_replicas)) {
      const std::string subject = subject_of_partition(each.name);
      const char* const advice = each.is_always
                                     ? "Add replicas with kafka-reassign-partitions.sh, or accept "
                                       "the interruption."
                                     : "Wait until all replicas are in sync.";
      if (each.in_sync_left == 0)
        problems.push_back(warning(
            "offline-during-stop", subject,
            fmt::format("The partition is offline while {} is stopped.", subject_of(id)), advice));
      else
        problems.push_back(warning("under-min-isr-during-stop", subject,
                                   "While one of its brokers is stopped, the partition is below "
                                   "min.insync.replicas and rejects producers with acks=all.",
                                   advice));
    }
  }
}

void check_record_format(const std::string& subject, const TopicFacts& topic, const Intent& intent,
                         const Route& route, Problems& problems) {
  if (!topic.message_format || *topic.message_format >= kRecordFormat2Since) return;
  if (route.protocol && *route.protocol >= kFormatIgnoredSince) return;
  if (route.way == Way::live)
    problems.push_back(
        error("record-format", subject,
              "message.format.version is below 0.11. Kafka keeps no leader epochs for such a "
              "topic, so Quokka's followers cannot replicate it from a Kafka leader.",
              "Run kafka-configs.sh --alter --topic NAME --add-config message.format.version=2.8. "
              "The existing records stay readable. If log.message.format.version of the brokers is "
              "as old, raise it too."));
  else if (intent.is_back)
    problems.push_back(warning(
        "record-format", subject,
        "message.format.version is below 0.11, but Quokka has stored new records in format 2. "
        "Kafka reads them, but does not convert them for consumers older than 0.11.",
        "If there are such consumers, raise message.format.version of the topic."));
  else
    problems.push_back(warning(
        "record-format", subject,
        "message.format.version is below 0.11. Quokka reads and compacts the existing records, "
        "but stores new ones in format 2, and converts them for consumers older than 0.11.",
        "Raise message.format.version, and log.message.format.version of the brokers, first."));
}

void check_topic_for_kafka(const std::string& subject, const TopicFacts& topic, KafkaRelease target,
                           Problems& problems) {
  for (const auto& [key, value] : topic.own_configs) {
    if (key == kDeadLetterTopicKey) continue;
    const std::string remedy =
        "Delete it with kafka-configs.sh --alter --topic NAME --delete-config " + key;
    if (const auto since = parse_release(release_of_topic_config(key)); since && target < *since)
      problems.push_back(
          error("topic-config", subject,
                fmt::format("Kafka {} does not know the topic config {}.", target.str(), key),
                fmt::format("{}, or go back to Kafka {} or later.", remedy, since->str())));
    if (key == "message.format.version" && parse_release(value) > target)
      problems.push_back(
          error("topic-config", subject,
                fmt::format("Kafka {} does not start with {}={}.", target.str(), key, value),
                remedy + "."));
  }
}

void check_tiering(const std::string& name, const TopicFacts& topic, const Intent& intent,
                   const Route& route, Problems& problems) {
  const auto is_on = [&](const char* key) {
    const auto found = topic.own_configs.find(key);
    return found != topic.own_configs.end() && boolean_in(found->second) == true;
  };
  const auto add = [&](const std::string& cause, const std::string& advice) {
    problems.push_back(error("tiered-storage", "topic " + name, cause, advice));
  };
  if (!intent.is_back) {
    if (route.way != Way::none && is_on("remote.storage.enable"))
      add("The topic uses Kafka's tiered storage, whose objects Quokka cannot read.",
          "Copy its records to an untiered topic, and delete it.");
    return;
  }
  if (is_on("remote.storage.enable"))
    return add("The topic uses Quokka's tiered storage, whose objects Kafka cannot read.",
               "Bring its records back with `quokka remote recall --topic " + name + "`.");
  std::vector<std::string> keys;
  if (topic.own_configs.contains("quokka.remote.recall")) keys.emplace_back("quokka.remote.recall");
  for (const char* key : {"remote.log.copy.disable", "remote.log.delete.on.disable"})
    if (is_on(key)) keys.emplace_back(key);
  if (keys.empty()) return;
  add("The topic still has " + list_text(keys) + ", which Kafka rejects in ZooKeeper mode.",
      "Run kafka-configs.sh --alter --topic " + name + " --delete-config " + joined(keys, ","));
}

void check_topics(const ClusterFacts& cluster, const Intent& intent, const Route& route,
                  Problems& problems) {
  for (const auto& [name, topic] : cluster.topics) {
    const std::string subject = "topic " + name;
    check_record_format(subject, topic, intent, route, problems);
    if (route.target) check_topic_for_kafka(subject, topic, *route.target, problems);
    check_tiering(name, topic, intent, route, problems);
  }
}

void check_groups_for_kafka(const ClusterFacts& cluster, KafkaRelease target, Problems& problems) {
  for (const ConsumerProtocolGroup& group : cluster.consumer_protocol_groups) {
    const std::string subject = "group " + group.id;
    if (target < kSkipsUnknownRecordsSince)
      problems.push_back(error(
          "consumer-protocol", subject,
          fmt::format("The group has used the consumer protocol. Kafka {} cannot load a partition "
                      "of __consumer_offsets that contains its records.",
                      target.str()),
          fmt::format("Go back to Kafka {} or later.", kSkipsUnknownRecordsSince.str())));
    else if (group.has_members)
      problems.push_back(error(
          "consumer-protocol", subject,
          "The group uses the consumer protocol, which Kafka does not serve in ZooKeeper mode.",
          advice_for_classic_protocol(group)));
    else
      problems.push_back(warning("consumer-protocol", subject,
                                 "The group last used the consumer protocol, which Kafka does not "
                                 "serve in ZooKeeper mode.",
                                 "Set group.protocol=classic before its consumers start again."));
  }
}

// Even a deleted group of the consumer protocol leaves records that an older Kafka cannot load.
void check_lowered_version(const ClusterFacts& cluster, KafkaRelease target, Problems& problems) {
  if (target >= kSkipsUnknownRecordsSince) return;
  for (const BrokerFacts& broker : cluster.brokers) {
    const auto found = broker.static_configs.find("quokka.protocol.version.highest");
    if (found == broker.static_configs.end() || parse_release(found->second) <= target) continue;
    problems.push_back(error(
        "protocol-version", "cluster",
        fmt::format("The cluster has run with the protocol version {}. If clients used its "
                    "features, such as the consumer protocol, Kafka {} cannot load the offsets of "
                    "any group in the same partition of __consumer_offsets.",
                    found->second, target.str()),
        "Go back to Kafka 3.5 or later. If you are sure that no client used them, remove "
        "highest_version from the znode /cluster/quokka_protocol_version and restart the "
        "brokers."));
    return;
  }
}

}  // namespace

void check_cluster(const ClusterFacts& cluster, const Intent& intent, const Route& route,
                   Problems& problems) {
  check_health(cluster, intent, route, problems);
  if (route.way == Way::live) check_stops(cluster, route, problems);
  check_topics(cluster, intent, route, problems);
  if (cluster.balancer) check_balancer_for_kafka(*cluster.balancer, problems);
  check_links_for_kafka(cluster.links, problems);
  if (route.target) {
    check_groups_for_kafka(cluster, *route.target, problems);
    check_kafka4_features(cluster, problems);
    check_lowered_version(cluster, *route.target, problems);
  }
  for (const BrokerFacts& broker : cluster.brokers) {
    if (!intent.is_back && broker.kind == BrokerKind::kafka)
      check_configs_for_quokka(broker, problems);
    if (!route.target || broker.kind != BrokerKind::quokka) continue;
    for (const Properties* configs : {&broker.static_configs, &broker.dynamic_configs})
      check_configs_for_kafka(*configs, *route.target, subject_of(broker.id), problems);
  }
}

}  // namespace quokka::preflight_tool
