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

void add_lag_time(int64_t& most, int64_t part) {
  most = most < 0 || part < 0 ? -1 : std::max(most, part);
}

void add_partitions(const Mirror& mirror, const LinkProgress& progress, bool lists_partitions,
                    MirrorReport& report) {
  report.lag_records = report.lag_ms = 0;
  for (int32_t index = 0; index < mirror.partition_count; ++index) {
    const PartitionProgress* found = progress.find(mirror, index);
    PartitionProgress partition =
        found != nullptr ? *found
                         : PartitionProgress{.partition = index,
                                             .phase = PartitionPhase::stalled,
                                             .lag_ms = -1,
                                             .problem = "It has no leader that responds."};
    partition.hide_unproven_lag();
    add_lag(report.lag_records, partition.lag_records);
    add_lag_time(report.lag_ms, partition.lag_ms);
    if (lists_partitions) report.partitions.push_back(partition);
  }
  report.committed_offsets = progress.committed_offsets(mirror);
  const Risk risk = report.protection.risk;
  if (risk == Risk::incomplete) report.lag_records = report.lag_ms = -1;
  if (risk == Risk::paused) report.state = "paused";
  if (risk != Risk::stopped && risk != Risk::stalled) return;
  report.problem = report.protection.reason;
  if (report.state != "reversing") report.state = risk == Risk::stopped ? "stopped" : "stalled";
}

std::optional<Problem> problem_of(const std::string& link, const MirrorReport& mirror) {
  const auto finding = [&](const char* kind, Severity severity, const char* what,
                           const char* advice) {
    return Problem{kind,
                   severity,
                   "topic " + mirror.topic,
                   std::nullopt,
                   fmt::format("The mirror {} of link {} {}. {}", mirror.topic, link, what,
                               mirror.problem.empty() ? mirror.protection.reason : mirror.problem),
                   advice};
  };
  switch (mirror.protection.risk) {
    case Risk::none:
      break;
    case Risk::promoted:
      if (mirror.state != "promoting") break;
      return finding("mirror-stalled", Severity::warning, "does not take writes yet",
                     "The controller completes the promotion as soon as it can.");
    case Risk::stopped:
      return finding(
          "mirror-stopped", Severity::error, "has stopped, and keeps its records",
          "To follow the source, run `quokka link resume --accept-differences`, which sets the "
          "mirror's extra "
          "records aside. If the mirror has the records that count, run `quokka link failover`. "
          "If the source's topic was replaced, save the records that you need, and delete the "
          "mirror to copy the new one.");
    case Risk::stalled:
      return finding("mirror-stalled", Severity::warning, "makes no progress",
                     "The link retries by itself. Check the source and the network. If the source "
                     "is lost, run `quokka link failover`.");
    case Risk::paused:
      return finding(
          "mirror-paused", Severity::warning, "is not protected",
          "Run `quokka link resume` before the source deletes records that the mirror lacks.");
    case Risk::unknown:
    case Risk::lag:
      return finding(
          "mirror-lag", Severity::warning, "is not protected",
          "A new mirror needs time for its first copy. Otherwise raise --throttle or --connections "
          "with `quokka link alter`, and check the network.");
    case Risk::unready:
      return finding("standby-not-ready", Severity::warning, "could not take writes",
                     "Start the missing brokers.");
    case Risk::incomplete:
      return finding("link-incomplete", Severity::warning, "is not protected", "");
  }
  return std::nullopt;
}

}  // namespace

LinkReport stored_report_of(const Link& link) {
  constexpr const char* kStates[] = {"creating", "reversing", "mirroring", "promoting", "promoted"};
  LinkReport report{link.name, link.state, link.options, link.source_cluster_id,
                    security_text(link.security)};
  for (const auto& [topic, id] : link.fenced) report.fenced_topics.push_back(topic);
  for (const auto& [topic, mirror] : link.mirrors) {
    MirrorReport& added = report.mirrors.emplace_back(
        MirrorReport{topic, mirror.source_topic, mirror.id, mirror.topic_id, mirror.source_topic_id,
                     mirror.is_on_trial() ? "adopting" : kStates[static_cast<size_t>(mirror.state)],
                     mirror.partition_count});
    added.reversed_id = mirror.reversed_id;
    added.is_reversed = mirror.is_reversed;
    added.origins = mirror.origins;
    if (mirror.state != MirrorState::promoted) continue;
    added.end_offsets = mirror.fork_offsets;
    added.promotion = mirror.promotion;
  }
  return report;
}

LinkReport report_of(const Link& link, const LinkFacts& facts, std::vector<SyncReport> syncs,
                     MonoTime now, bool lists_partitions) {
  LinkReport report = stored_report_of(link);
  report.gaps = gaps_of(link, facts, syncs, now);
  const bool copies = std::ranges::any_of(
      link.mirrors, [](const auto& each) { return each.second.state < MirrorState::promoting; });
  report.is_protected =
      copies && report.gaps.empty() && std::ranges::all_of(syncs, &SyncReport::has_succeeded);
  report.syncs = std::move(syncs);
  if (copies && facts.missing.empty()) report.lag_records = report.lag_ms = 0;
  for (MirrorReport& each : report.mirrors) {
    const Mirror& mirror = link.mirrors.at(each.topic);
    each.protection = protection_of(link, each.topic, facts, now);
    if (mirror.state == MirrorState::promoting)
      each.problem = why_not_promoted(each.topic, mirror, facts.progress);
    if (mirror.state >= MirrorState::promoting) continue;
    if (mirror.is_fetched()) add_partitions(mirror, facts.progress, lists_partitions, each);
    add_lag(report.lag_records, each.lag_records);
    add_lag_time(report.lag_ms, each.lag_ms);
    if (each.protection.risk != Risk::none) report.is_protected = false;
  }
  if (copies)
    for (const auto& [group, moved] : facts.moved_groups) report.moved_groups.push_back(group);
  if (link.state == LinkState::deleting)
    report.warnings.emplace_back("The link stays until `quokka link delete` has run to its end.");
  if (link.state == LinkState::active && link.mirrors.empty() && facts.listed_at)
    report.warnings.emplace_back("The link mirrors no topic.");
  for (const auto& [broker, why] : facts.progress.silent())
    report.warnings.push_back(fmt::format("Broker {} {}.", broker.value, why));
  for (const LinkGap& gap : report.gaps)
    if (gap.kind != "link-sync") report.warnings.push_back(gap.cause);
  return report;
}

Problems problems_of(const LinkReport& link, const Question& question) {
  Problems problems;
  std::map<std::string, std::pair<size_t, size_t>> kinds;  // the first index, and the count
  const auto add = [&](const std::string& topic, Problem problem) {
    if (!question.is_about_everything() && question.topic != topic) return;
    auto& [first, count] = kinds.try_emplace(problem.kind, problems.size(), 0).first->second;
    if (++count == 1) problems.push_back(std::move(problem));
  };
  const std::string subject = "link " + link.name;
  for (const MirrorReport& mirror : link.mirrors) {
    const int64_t age_ms = mirror.protection.age_ms;
    if (question.topic && mirror.state != "promoted")
      add(mirror.topic,
          {"mirror", Severity::notice, "topic " + mirror.topic, std::nullopt,
           fmt::format("The topic is a read-only mirror of {} in link {}.{}", mirror.source_topic,
                       link.name,
                       age_ms < 0 ? ""
                                  : " It has all records up to " +
                                        duration_text(Duration::millis(age_ms)) + " ago."),
           "To write to it, run `quokka link promote`, or `failover` if the source is lost."});
    if (std::optional<Problem> problem = problem_of(link.name, mirror))
      add(mirror.topic, *std::move(problem));
  }
  for (const std::string& topic : link.fenced_topics)
    add(topic, {"topic-fenced", Severity::notice, "topic " + topic, std::nullopt,
                fmt::format("Link {} has fenced topic {}, so it rejects writes.", link.name, topic),
                "`quokka link reverse` makes it a mirror, and `quokka link unfence` writable."});
  std::set<std::string> told;
  for (const LinkGap& gap : link.gaps) {
    told.insert(gap.cause);
    add(gap.topic, {gap.kind, gap.kind == "link-split" ? Severity::error : Severity::warning,
                    subject, std::nullopt, gap.cause, gap.advice});
  }
  for (const std::string& warning : link.warnings)
    if (!told.contains(warning))
      add("", {"link-incomplete", Severity::warning, subject, std::nullopt, warning, ""});
  for (const auto& [kind, found] : kinds) {
    if (found.second == 1) continue;
    problems[found.first].subject = subject;
    problems[found.first].cause +=
        fmt::format(" `quokka link status` lists all {} findings of this kind.", found.second);
  }
  return problems;
}

Problems problems_of_lost_mirrors(const std::map<TopicId, std::string>& lost,
                                  const ClusterView& view, const Question& question) {
  std::map<std::string, std::vector<std::string>> by_link;
  for (const auto& [id, link] : lost)
    if (const TopicView* topic = view.topic(id);
        topic != nullptr && question.topic.value_or(topic->name) == topic->name)
      by_link[link].push_back(topic->name);
  Problems problems;
  for (const auto& [link, topics] : by_link)
    problems.push_back(
        {"link-incomplete", Severity::warning, "link " + link, std::nullopt,
         "These topics were mirrors before ZooKeeper was restored, and are no longer copied: " +
             list_text(topics) + ".",
         "Run `quokka link create --name " + link +
             "` again, which compares them with the source and continues them. If the applications "
             "use them here, run `quokka link delete` for that name."});
  return problems;
}

}  // namespace quokka::links
