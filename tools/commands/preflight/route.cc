#include "tools/commands/preflight/route.h"

#include <fmt/format.h>

#include <set>

#include "tools/commands/preflight/findings.h"

namespace quokka::preflight_tool {
namespace {

// The versions of the live brokers.
struct Versions {
  std::set<KafkaRelease> kafka_releases, kafka_protocols, quokka_protocols;
  bool has_kraft = false;
  bool are_complete = true;
};

Versions versions_of(const ClusterFacts& cluster) {
  Versions versions;
  for (const BrokerFacts& broker : cluster.brokers) {
    const bool is_kafka = broker.kind == BrokerKind::kafka;
    if (is_kafka) versions.kafka_releases.insert(broker.release);
    if (broker.kind == BrokerKind::kraft) versions.has_kraft = true;
    if (!broker.protocol)
      versions.are_complete = false;
    else
      (is_kafka ? versions.kafka_protocols : versions.quokka_protocols).insert(*broker.protocol);
  }
  return versions;
}

std::vector<BrokerId> brokers_that_are_down(const ClusterView& view) {
  std::set<BrokerId> down;
  view.for_each_topic([&](const TopicView& topic) {
    for (const PartitionView& partition : topic.partitions)
      for (const BrokerId id : partition.replicas)
        if (!view.is_live(id)) down.insert(id);
  });
  return {down.begin(), down.end()};
}

// With the controller last, the controller moves only once.
std::vector<BrokerId> replacement_order(const ClusterFacts& cluster, BrokerKind kind) {
  std::vector<BrokerId> order;
  for (const BrokerFacts& broker : cluster.brokers)
    if (broker.kind == kind) order.push_back(broker.id);
  std::stable_partition(order.begin(), order.end(),
                        [&](BrokerId id) { return id != cluster.view->controller(); });
  return order;
}

void check_releases(const ClusterFacts& cluster, Problems& problems) {
  for (const BrokerFacts& broker : cluster.brokers) {
    if (broker.kind == BrokerKind::kraft)
      problems.push_back(
          error("kraft", subject_of(broker.id),
                "Kafka runs in KRaft mode. Quokka can replace only brokers that use ZooKeeper.",
                "Start a new Quokka cluster, and copy the topics to it with MirrorMaker."));
    if (broker.kind == BrokerKind::kafka && broker.release < kOldestRelease)
      problems.push_back(error("release", subject_of(broker.id),
                               "Kafka is older than 2.1, the oldest release that Quokka replaces.",
                               "Upgrade Kafka first, preferably to 2.8 or later."));
  }
}

Way way_forward(const Versions& versions, KafkaRelease protocol, const std::string& subject,
                Problems& problems) {
  if (protocol >= kOldestLiveRelease) return Way::live;
  const std::optional<KafkaRelease> release = versions.kafka_releases.empty()
                                                  ? std::nullopt
                                                  : std::optional(*versions.kafka_releases.begin());
  if (release && *release < kOldestRelease) return Way::unknown;  // check_releases reports it
  const std::string raise = fmt::format(
      "write {}={} into the file of every broker, restart the brokers one at a time, and run this "
      "check again",
      kProtocolVersionKey, release.value_or(kOldestLiveRelease).str());
  if (protocol < kOldestRelease) {
    problems.push_back(error(
        "protocol-version", subject,
        fmt::format("The protocol version is {}, and Quokka needs 2.1 or later.", protocol.str()),
        "First " + raise + "."));
    return Way::unknown;
  }
  problems.push_back(warning(
      "downtime", subject,
      fmt::format("The protocol version is {}. Below 2.8, Quokka cannot run beside Kafka brokers, "
                  "so all brokers must stop for the take-over.",
                  protocol.str()),
      release && *release >= kOldestLiveRelease ? "To avoid the downtime, " + raise + "."
                                                : "To avoid the downtime, first upgrade Kafka and "
                                                  "its protocol version to 2.8 or later."));
  return Way::offline;
}

Way way_back(KafkaRelease protocol, KafkaRelease target, const std::string& subject,
             Problems& problems) {
  if (target < protocol) {
    problems.push_back(
        error("protocol-version", subject,
              fmt::format("The protocol version is {}, so the data may have formats that Kafka {} "
                          "cannot read. The version cannot be lowered.",
                          protocol.str(), target.str()),
              fmt::format("Go back to Kafka {} or a later release.", protocol.str())));
    return Way::unknown;
  }
  if (protocol >= kOldestLiveRelease) return Way::live;
  problems.push_back(warning(
      "downtime", subject,
      fmt::format("The protocol version is {}. Below 2.8, Kafka cannot run beside Quokka brokers, "
                  "so all brokers must stop for the way back.",
                  protocol.str())));
  return Way::offline;
}

// Until all brokers have a new version, the lowest one counts. But a single Quokka broker with a
// higher one may already have written its formats, which decides the way back.
std::optional<KafkaRelease> protocol_of(const Versions& versions, bool is_back,
                                        Problems& problems) {
  std::set<KafkaRelease> all = versions.kafka_protocols;
  all.insert(versions.quokka_protocols.begin(), versions.quokka_protocols.end());
  if (all.empty() || !versions.are_complete) return std::nullopt;
  if (all.size() > 1)
    problems.push_back(
        warning("protocol-version", "cluster",
                fmt::format("The brokers run with different protocol versions, from {} to {}.",
                            all.begin()->str(), all.rbegin()->str()),
                "If an upgrade is in progress, finish it first."));
  if (is_back && !versions.quokka_protocols.empty()) return *versions.quokka_protocols.rbegin();
  return *all.begin();
}

}  // namespace

Route choose_route(const Facts& facts, const Intent& intent, Problems& problems) {
  Route route;
  Versions versions;
  std::string subject = "cluster";
  if (facts.cluster) {
    versions = versions_of(*facts.cluster);
    check_releases(*facts.cluster, problems);
    if (versions.has_kraft) return route;
    route.protocol = protocol_of(versions, intent.is_back, problems);
    route.down = brokers_that_are_down(*facts.cluster->view);
    route.order =
        replacement_order(*facts.cluster, intent.is_back ? BrokerKind::quokka : BrokerKind::kafka);
  } else if (facts.file) {
    route.protocol = facts.file->protocol;
    subject = facts.file->path;
  }
  if (intent.is_back) {
    route.target = intent.target;
    if (!route.target && !versions.kafka_releases.empty())
      route.target = *versions.kafka_releases.begin();
    if (!route.target) route.target = route.protocol;
  }
  if (route.target && (*route.target < kOldestRelease || *route.target > kNewestRelease)) {
    problems.push_back(error("release", "Kafka " + route.target->str(),
                             "Only Kafka 2.1 to 3.9 can start on the data of Quokka. Later "
                             "releases do not support ZooKeeper.",
                             "Go back to one of these releases."));
    return route;
  }
  if (!route.protocol) return route;
  if (facts.cluster && route.order.empty() && route.down.empty())
    route.way = Way::none;
  else if (intent.is_back)
    route.way = way_back(*route.protocol, *route.target, subject, problems);
  else
    route.way = way_forward(versions, *route.protocol, subject, problems);
  return route;
}

}  // namespace quokka::preflight_tool
