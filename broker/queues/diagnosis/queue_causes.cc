#include "broker/queues/diagnosis/queue_causes.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "protocol/base/untrusted_text.h"

namespace quokka {
namespace queue_causes {
namespace {

constexpr size_t kNamesShown = 5;
constexpr const char* kDescription = "share-group";

Problem finding(const QueueFacts& facts, const char* kind, Severity severity, std::string cause,
                std::string advice) {
  return {kind,         severity,         "group " + facts.group,
          std::nullopt, std::move(cause), std::move(advice)};
}

template <class Predicate>
std::string partitions_where(const QueueFacts& facts, Predicate is_wanted) {
  std::vector<std::string> names;
  for (const auto& [name, partition] : facts.partitions)
    if (is_wanted(partition)) names.push_back(name.str());
  return list_text(names, kNamesShown);
}

bool has_backlog(const QueuePartition& partition) { return partition.backlog > 0; }

// "The backlog is 12 records, and the oldest is 5 min old."
std::string backlog_text(const QueueFacts& facts) {
  int64_t backlog = 0;
  double oldest_s = 0;
  for (const auto& [name, partition] : facts.partitions) {
    backlog += partition.backlog.value_or(0);
    oldest_s = std::max(oldest_s, partition.oldest_s.value_or(0));
  }
  std::string text =
      "The backlog is " + std::to_string(backlog) + (backlog == 1 ? " record" : " records");
  if (backlog > 0 && oldest_s > 0)
    text +=
        ", and the oldest is " + duration_text(Duration::seconds(std::llround(oldest_s))) + " old";
  return text + ".";
}

void explain_state(const QueueFacts& facts, Problems& problems) {
  if (!facts.has_state_topic && facts.live_brokers < facts.state_replication_factor)
    problems.push_back(finding(
        facts, "queue-state-unavailable", Severity::error,
        "The topic __share_group_state cannot be created, so members get no partitions. "
        "share.coordinator.state.topic.replication.factor is " +
            std::to_string(facts.state_replication_factor) +
            ", but the number of live brokers is " + std::to_string(facts.live_brokers) + ".",
        "Start more brokers, or lower share.coordinator.state.topic.replication.factor and "
        "share.coordinator.state.topic.min.isr on all brokers."));
  std::vector<std::string> failures;
  for (const auto& [name, state] : facts.state_partitions) {
    if (!state.has_leader)
      failures.push_back(name.str() + " has no leader");
    else if (state.in_sync < state.min_insync_replicas)
      failures.push_back(name.str() + " is below min.insync.replicas (" +
                         std::to_string(state.in_sync) + " of " +
                         std::to_string(state.min_insync_replicas) + ")");
  }
  if (!failures.empty())
    problems.push_back(
        finding(facts, "queue-state-unavailable", Severity::error,
                "The state of the group cannot be written, so acknowledgements fail: " +
                    list_text(failures, kNamesShown) + ".",
                "Bring back the replicas. quokka explain --topic __share_group_state names them."));
}

void explain_members(const QueueFacts& facts, bool is_state_available, Problems& problems) {
  const auto add = [&](const char* kind, std::string cause, std::string advice) {
    problems.push_back(
        finding(facts, kind, Severity::warning, std::move(cause), std::move(advice)));
  };
  if (!facts.missing_topics.empty())
    add("queue-topic-missing",
        "Members subscribe to topics that do not exist: " +
            list_text(facts.missing_topics, kNamesShown) + ".",
        "Create the topics, or correct the subscription.");
  const std::string unsubscribed = partitions_where(
      facts, [](const QueuePartition& each) { return has_backlog(each) && !each.is_subscribed; });
  if (!unsubscribed.empty())
    add("queue-not-assigned", "No member subscribes to " + unsubscribed + ", where records wait.",
        "Let the consumers subscribe to the topic again, or stop them and delete its offsets with "
        "kafka-share-groups.sh --delete-offsets.");
  if (!is_state_available) return;
  const std::string unassigned = partitions_where(
      facts, [](const QueuePartition& each) { return each.is_subscribed && !each.is_assigned; });
  if (!unassigned.empty())
    add("queue-not-assigned", "No member has been assigned " + unassigned + " yet.",
        "A partition is assigned with the first heartbeat after its state has been initialized. If "
        "this lasts, check the log of the group coordinator, and run quokka explain --topic "
        "__share_group_state.");
  const std::string unfetched = partitions_where(facts, [](const QueuePartition& each) {
    return each.is_assigned && each.has_leader && each.sessions == 0 && each.backlog != 0;
  });
  if (!unfetched.empty())
    add("queue-not-fetched",
        "Members have been assigned " + unfetched + ", but no share session fetches from there.",
        "Check that the consumers call poll(), can reach the leader, and have the permission Read "
        "on the topic. quokka explain --client shows rejected requests.");
}

Problem explain_progress(const QueueFacts& facts) {
  int64_t in_flight = 0, delivered = 0;
  bool has_skipped = false, has_any_backlog = false;
  for (const auto& [name, partition] : facts.partitions) {
    in_flight += partition.in_flight;
    delivered += partition.delivered;
    has_skipped = has_skipped || partition.skipped_at_start > 0;
    has_any_backlog = has_any_backlog || has_backlog(partition);
  }
  if (has_any_backlog)
    return finding(facts, "queue-backlog", Severity::notice,
                   backlog_text(facts) + " Records in flight: " + std::to_string(in_flight) + ".",
                   "");
  const std::string unknown =
      partitions_where(facts, [](const QueuePartition& each) { return !each.backlog; });
  if (!unknown.empty())
    return finding(facts, "queue-backlog-unknown", Severity::notice,
                   "The backlog of " + unknown +
                       " is unknown, because the group has no start offset within the log.",
                   "The group's next fetch sets one. If __share_group_state was deleted, reset the "
                   "group's offsets first.");
  if (!has_skipped || delivered > 0)
    return finding(facts, "queue-empty", Severity::notice, "The group has no backlog.", "");
  return finding(
      facts, "queue-started-at-latest", Severity::notice,
      "The group has no backlog. It started with share.auto.offset.reset=latest, so it does not "
      "get the records that were written before its first fetch.",
      "To process those too, stop the consumers and run kafka-share-groups.sh --reset-offsets "
      "--to-earliest --all-topics --execute --group " +
          shell_quoted(facts.group) +
          ". That also repeats accepted records. For a new group, set "
          "share.auto.offset.reset=earliest with kafka-configs.sh "
          "--entity-type groups before it starts.");
}

}  // namespace
}  // namespace queue_causes

Problems explain_queue(const QueueFacts& facts) {
  using queue_causes::finding;
  using queue_causes::partitions_where;
  Problems problems;
  queue_causes::explain_state(facts, problems);
  const bool is_state_available = problems.empty();
  const std::string offline =
      partitions_where(facts, [](const QueuePartition& each) { return !each.has_leader; });
  if (!offline.empty())
    problems.push_back(finding(facts, "queue-partition-offline", Severity::error,
                               "There is no leader to deliver the records of " + offline + ".",
                               "Run quokka explain with --topic to find the cause."));
  if (!facts.incomplete_reason.empty())
    problems.push_back(finding(facts, "queue-backlog-incomplete", Severity::warning,
                               facts.incomplete_reason,
                               "If this lasts, run quokka explain without --group."));
  if (!facts.are_members_known && !problems.empty()) return problems;
  if (facts.members > 0)
    queue_causes::explain_members(facts, is_state_available, problems);
  else if (!partitions_where(facts, queue_causes::has_backlog).empty())
    problems.push_back(finding(facts, "queue-without-members", Severity::warning,
                               "The group has no members. " + queue_causes::backlog_text(facts),
                               "Start the share consumers of the group. If they should be running, "
                               "check their logs and their group.id."));
  if (problems.empty()) problems.push_back(queue_causes::explain_progress(facts));
  return problems;
}

Problem describe_share_group(const std::string& group, size_t members) {
  return {queue_causes::kDescription,
          Severity::notice,
          "group " + group,
          std::nullopt,
          "It is a share group with " + std::to_string(members) +
              (members == 1 ? " member." : " members."),
          ""};
}

bool is_share_group_description(const Problem& problem) {
  return problem.kind == queue_causes::kDescription;
}

Problem explain_shares_not_offered(std::string subject, const std::string& reason,
                                   Severity severity) {
  return {"queue-not-offered",
          severity,
          std::move(subject),
          std::nullopt,
          reason,
          "To use share groups, replace or upgrade the brokers that lack them. quokka preflight "
          "--bootstrap-server lists the brokers that run Kafka."};
}

}  // namespace quokka
