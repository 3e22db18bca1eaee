#include "tools/commands/preflight/kafka4_rules.h"

#include <fmt/format.h>

#include "protocol/base/topic_name.h"
#include "tools/commands/preflight/findings.h"

namespace quokka::preflight_tool {
namespace {

// Kafka 3.9 skips a share group's records in __consumer_offsets, with a warning for each.
Problem judge_share_group(const ShareGroup& group) {
  const std::string subject = "group " + group.id;
  const std::string deletion =
      "delete the group with kafka-share-groups.sh --delete --group NAME, before you replace the "
      "first broker.";
  if (group.has_members)
    return error("share-group", subject,
                 "The share group has members. They get no more records once their partitions or "
                 "coordinators move to Kafka, which has no share groups in ZooKeeper mode.",
                 "Let them finish the backlog, stop them, and " + deletion);
  return warning("share-group", subject,
                 "Kafka ignores the share group, so its backlog is not delivered, and its start "
                 "offsets do not become committed offsets of a consumer group.",
                 "Note the start offsets and the backlog with kafka-share-groups.sh --describe "
                 "--group NAME. Then " +
                     deletion);
}

}  // namespace

void check_kafka4_features(const ClusterFacts& cluster, Problems& problems) {
  for (const ShareGroup& group : cluster.share_groups) problems.push_back(judge_share_group(group));
  if (cluster.view->topic(kShareGroupStateTopic) != nullptr)
    problems.push_back(notice("share-state", fmt::format("topic {}", kShareGroupStateTopic),
                              "Kafka 3.9 replicates this internal topic, and neither reads nor "
                              "writes it. It can stay."));
  for (const std::string& group : cluster.groups_with_configs)
    problems.push_back(warning(
        "group-config", "group " + group,
        "Kafka ignores the group's configs in ZooKeeper mode, and cannot show or delete them. They "
        "apply again when all brokers run Quokka.",
        "If that is not wanted, list them with kafka-configs.sh --describe --entity-type groups "
        "--entity-name NAME, and delete them with --alter --delete-config KEYS, before you replace "
        "the first broker. Always delete errors.deadletterqueue.topic.name if its topic no longer "
        "accepts dead letters."));
  for (const auto& [name, topic] : cluster.topics)
    if (topic.own_configs.contains(std::string(kDeadLetterTopicKey)))
      problems.push_back(error(
          "topic-config", "topic " + name,
          fmt::format("Kafka 3.9 does not know the topic config {}, and rejects every change of "
                      "the topic's configs that keeps it.",
                      kDeadLetterTopicKey),
          fmt::format("Delete it with kafka-configs.sh --alter --topic NAME --delete-config {}. "
                      "The dead letters stay.",
                      kDeadLetterTopicKey)));
}

std::string advice_for_classic_protocol(const ConsumerProtocolGroup& group) {
  std::string advice =
      "Restart its consumers with group.protocol=classic. They keep their offsets.";
  if (group.has_classic_members)
    advice +=
        " Some already use that protocol, but the group stays converted until the last other "
        "member has left. If it is still listed then, stop all its consumers at once.";
  if (group.has_regular_expressions)
    advice +=
        " The broker matches its regular expressions. A Java consumer must subscribe with a "
        "java.util.regex.Pattern instead of a SubscriptionPattern.";
  return advice;
}

}  // namespace quokka::preflight_tool
