#include "coord/link/link_report.h"

#include <fmt/core.h>

#include <algorithm>

#include "protocol/base/unit_text.h"

namespace quokka::links {
namespace {

std::string security_text(const Properties& security) {
  const auto protocol = security.find("security.protocol");
  if (protocol == security.end()) return "PLAINTEXT";
  const auto mechanism = security.find("sasl.mechanism");
  return protocol->second + (mechanism == security.end() ? "" : " with " + mechanism->second);
}

// An unknown part makes the sum unknown.
void add_lag(int64_t& sum, int64_t part) { sum = sum < 0 || part < 0 ? -1 : sum + part; }

// Returns the state that the worst partition implies, or "" if all are healthy.
std::string add_partitions(const std::string& topic, const Mirror& mirror,
                           const LinkProgress& progress, bool lists_partitions,
                           MirrorReport& report) {
  std::string state;
  report.lag_records = report.lag_ms = 0;
  for (int32_t index = 0; index < mirror.partition_count; ++index) {
    const PartitionProgress* found = progress.find(mirror, index);
    const PartitionProgress partition =
        found != nullptr ? *found
                         : PartitionProgress{.partition = index,
                                             .phase = PartitionPhase::stalled,
                                             .problem = "It has no leader that responds."};
    add_lag(report.lag_records, partition.lag_records);
    report.lag_ms = std::max(report.lag_ms, partition.lag_ms);
    const bool is_stopped =
        partition.phase == PartitionPhase::stopped || partition.phase == PartitionPhase::detached;
    if ((is_stopped && state != "stopped") ||
        (partition.phase == PartitionPhase::stalled && state.empty())) {
      state = is_stopped ? "stopped" : "stalled";
      report.problem = fmt::format("Partition {}-{}: {}", topic, index, partition.problem);
    }
    if (lists_partitions) report.partitions.push_back(partition);
  }
  return state;
}

MirrorReport report_of_mirror(const Link& link, const std::string& topic, const Mirror& mirror,
                              const LinkProgress* progress, bool lists_partitions) {
  constexpr const char* kStates[] = {"creating", "reversing", "mirroring", "promoting", "promoted"};
  MirrorReport report{topic,
                      mirror.source_topic,
                      mirror.id,
                      mirror.topic_id,
                      mirror.source_topic_id,
                      kStates[static_cast<size_t>(mirror.state)],
                      mirror.partition_count};
  if (mirror.state == MirrorState::promoted) {
    report.end_offsets = mirror.fork_offsets;
    report.promotion = mirror.promotion;
  }
  if (progress != nullptr && mirror.state == MirrorState::promoting)
    report.problem = why_not_promoted(topic, mirror, *progress);
  if (progress == nullptr || !mirror.is_fetched()) return report;
  const std::string trouble = add_partitions(topic, mirror, *progress, lists_partitions, report);
  if (mirror.state == MirrorState::mirroring && !trouble.empty()) report.state = trouble;
  if (trouble != "stopped" && (mirror.is_paused || link.state == LinkState::paused))
    report.state = "paused";
  return report;
}

std::optional<Problem> problem_of(const std::string& link, const MirrorReport& mirror) {
  Problem problem{"", Severity::warning, "topic " + mirror.topic, std::nullopt, "", ""};
  const std::string intro = fmt::format("The mirror {} of link {}", mirror.topic, link);
  if (mirror.state == "stopped") {
    problem.kind = "mirror-stopped";
    problem.severity = Severity::error;
    problem.cause = intro + " has stopped, and keeps its records. " + mirror.problem;
    problem.advice =
        "If the mirror has the records that count, run `quokka link failover`. To follow the "
        "source, run `quokka link resume --accept-differences`, which sets the mirror's extra "
        "records aside. If the source's topic was replaced, delete the mirror to copy the new one.";
  } else if (mirror.state == "promoting") {
    problem.kind = "mirror-stalled";
    problem.cause = intro + " does not take writes yet. " + mirror.problem;
    problem.advice = "The controller completes the promotion as soon as it can.";
  } else if (!mirror.problem.empty() && mirror.state != "paused") {
    problem.kind = "mirror-stalled";
    problem.cause = intro + " makes no progress. " + mirror.problem;
    problem.advice =
        "The link retries by itself. Check the source and the network. If the source is lost, run "
        "`quokka link failover`.";
  } else if (mirror.state == "paused") {
    problem.kind = "mirror-paused";
    problem.cause = intro + " is paused, so the source may delete records that it lacks.";
    problem.advice = "Run `quokka link resume`.";
  } else if (mirror.lag_ms > kLagWarning.to_millis()) {
    problem.kind = "mirror-lag";
    problem.cause = fmt::format("{} is {} records and {} behind its source.", intro,
                                std::max<int64_t>(0, mirror.lag_records),
                                duration_text(Duration::millis(mirror.lag_ms)));
    problem.advice =
        "A new mirror needs time for its first copy. Otherwise raise --throttle or --connections "
        "with `quokka link alter`, and check the network.";
  } else {
    return std::nullopt;
  }
  return problem;
}

}  // namespace

LinkReport report_of(const Link& link, const LinkProgress* progress, bool lists_partitions) {
  LinkReport report{link.name, link.state, link.options, link.source_cluster_id,
                    security_text(link.security)};
  if (progress != nullptr) report.lag_records = report.lag_ms = 0;
  for (const auto& [topic, mirror] : link.mirrors) {
    const MirrorReport& added = report.mirrors.emplace_back(
        report_of_mirror(link, topic, mirror, progress, lists_partitions));
    if (mirror.state >= MirrorState::promoting) continue;
    add_lag(report.lag_records, added.lag_records);
    report.lag_ms = std::max(report.lag_ms, added.lag_ms);
  }
  if (progress == nullptr) return report;
  if (link.state == LinkState::deleting)
    report.warnings.emplace_back("The link stays until `quokka link delete` has run to its end.");
  for (const auto& [broker, why] : progress->silent())
    report.warnings.push_back(fmt::format("Broker {} {}.", broker.value, why));
  return report;
}

Problems problems_of(const LinkReport& link, const Question& question) {
  Problems problems;
  std::map<std::string, std::pair<size_t, size_t>> kinds;  // the first index, and the count
  for (const MirrorReport& mirror : link.mirrors) {
    if (!question.is_about_everything() && question.topic != mirror.topic) continue;
    if (question.topic && mirror.state != "promoted")
      problems.push_back(
          {"mirror", Severity::notice, "topic " + mirror.topic, std::nullopt,
           fmt::format(
               "The topic is a read-only mirror of {} in link {}. Its last known lag is {} "
               "records, and it is {} behind.",
               mirror.source_topic, link.name,
               mirror.lag_records < 0 ? "an unknown number of" : std::to_string(mirror.lag_records),
               duration_text(Duration::millis(std::max<int64_t>(0, mirror.lag_ms)))),
           "To write to it, run `quokka link promote` or `quokka link failover`."});
    std::optional<Problem> problem = problem_of(link.name, mirror);
    if (!problem) continue;
    auto& [first, count] = kinds.try_emplace(problem->kind, problems.size(), 0).first->second;
    if (++count == 1) problems.push_back(*std::move(problem));
  }
  for (const auto& [kind, found] : kinds) {
    if (found.second == 1) continue;
    problems[found.first].subject = "link " + link.name;
    problems[found.first].cause +=
        fmt::format(" `quokka link status` lists all {} topics in this state.", found.second);
  }
  if (!question.is_about_everything()) return problems;
  for (const SyncReport& sync : link.syncs)
    if (!sync.error.empty())
      problems.push_back({"link-sync", Severity::warning, "link " + link.name, std::nullopt,
                          fmt::format("The link cannot copy {}. {}", sync.name, sync.error),
                          "The link retries by itself."});
  if (!link.warnings.empty())
    problems.push_back({"link-incomplete", Severity::warning, "link " + link.name, std::nullopt,
                        link.warnings.front(), "`quokka link status` lists all warnings."});
  return problems;
}

}  // namespace quokka::links
