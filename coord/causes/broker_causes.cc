#include "coord/causes/broker_causes.h"

#include <cstdlib>

namespace quokka {
namespace {

constexpr Duration kClocksDiffer = Duration::seconds(2);
constexpr double kFreeShareMin = 0.1;

std::string broker_text(BrokerId id) { return "broker " + std::to_string(id.value); }

}  // namespace

Problem explain_missing_controller() {
  return {"no-controller",
          Severity::error,
          "cluster",
          {},
          "No broker is the controller: leaders are not elected, and topics are not created.",
          "Check that ZooKeeper runs and that the brokers reach it."};
}

Problem explain_lost_zookeeper(BrokerId broker) {
  return {"zookeeper-unreachable",
          Severity::error,
          broker_text(broker),
          std::nullopt,
          "It has no connection to ZooKeeper. Leaders go on, but no new ones are "
          "elected, and no topic or setting can be changed.",
          "Start the servers that zookeeper.connect names, or open the way to them. "
          "The broker connects again by itself."};
}

Problem explain_lost_registration(BrokerId broker) {
  return {"registration-lost",
          Severity::error,
          broker_text(broker),
          std::nullopt,
          "It runs, but has lost its registration in ZooKeeper. It rejects writes, and its "
          "metadata is outdated.",
          "If this lasts, check whether another process has the same broker.id, and stop one of "
          "the two. This broker's log names the other one."};
}

Problem explain_unreachable(BrokerId broker, std::string_view host, int32_t port,
                            const Error& error) {
  return {"unreachable",
          Severity::error,
          broker_text(broker),
          {},
          "Clients are told to connect to " + std::string(host) + ":" + std::to_string(port) +
              " (advertised.listeners), which fails from here: " + error.message + ".",
          "Set advertised.listeners of the broker to a name and port that clients can reach, or "
          "open the way to it."};
}

std::optional<Problem> explain(const LogDirectoryFacts& facts) {
  const std::string subject = broker_text(facts.broker) + " " + facts.path;
  const std::string directory = "Log directory " + facts.path + " of " + broker_text(facts.broker);
  if (facts.has_failed)
    return Problem{"disk-failed",
                   Severity::error,
                   subject,
                   {},
                   directory + " has failed: its replicas are offline.",
                   "Replace the disk, then restart the broker."};
  if (facts.total_bytes <= 0 || static_cast<double>(facts.usable_bytes) >=
                                    kFreeShareMin * static_cast<double>(facts.total_bytes))
    return std::nullopt;
  return Problem{"disk-space",
                 Severity::warning,
                 subject,
                 {},
                 directory + " has " + std::to_string(facts.usable_bytes >> 20) + " MiB left of " +
                     std::to_string(facts.total_bytes >> 20) + " MiB.",
                 "Lower retention.ms or retention.bytes of large topics, move partitions to other "
                 "brokers, or enlarge the disk. For tiered topics, lower local.retention.ms or "
                 "local.retention.bytes instead, which loses no records."};
}

Problem explain_silence(BrokerId broker, Duration timeout, const Error& error) {
  return {"broker-silent",
          Severity::warning,
          broker_text(broker),
          std::nullopt,
          "The broker is registered in ZooKeeper, but did not answer within " +
              std::to_string(timeout.to_millis()) + " ms: " + error.message + ".",
          "Search its log for FATAL, which begins a crash report. Otherwise it may hang, or the "
          "network between the brokers may be interrupted."};
}

std::optional<Problem> compare_clocks(BrokerId broker, int64_t ahead_ms, BrokerId reference) {
  if (std::abs(ahead_ms) < kClocksDiffer.to_millis()) return std::nullopt;
  return Problem{"clock",
                 Severity::warning,
                 broker_text(broker),
                 std::nullopt,
                 "The clock of " + broker_text(broker) + " is " +
                     duration_text(Duration::millis(std::abs(ahead_ms))) +
                     (ahead_ms > 0 ? " ahead of" : " behind") + " that of " +
                     broker_text(reference) + ".",
                 "Synchronize the clocks of the brokers (NTP): retention, offsets by time and "
                 "tokens go by them."};
}

Problem explain_no_findings(const Question& question, const ClusterView& view, bool all_responded) {
  Problem problem{"nothing-wrong",
                  Severity::notice,
                  "",
                  std::nullopt,
                  "No broker knows of anything that is wrong with it.",
                  ""};
  if (question.group) {
    problem.subject = "group " + *question.group;
    if (all_responded) {
      problem.kind = "group-missing";
      problem.cause =
          "It does not exist: no consumer with this group.id has joined it or committed offsets, "
          "or its offsets have expired.";
      problem.advice = "kafka-groups.sh --list shows all groups.";
    }
  }
  if (question.client) problem.subject = "client " + *question.client;
  if (!question.topic) return problem;
  problem.subject =
      *question.topic + (question.partition ? "-" + std::to_string(question.partition->value) : "");
  const TopicView* topic = view.topic(*question.topic);
  if (topic == nullptr ||
      (question.partition && topic->partition(*question.partition) == nullptr)) {
    problem.kind = "topic-missing";
    problem.cause = "It does not exist.";
    problem.advice = "kafka-topics.sh --describe shows all topics and their partitions.";
  }
  return problem;
}

}  // namespace quokka
