#include "tools/commands/link/link_text.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "coord/causes/problem.h"
#include "coord/link/link_json.h"
#include "protocol/base/text_parts.h"
#include "protocol/base/unit_text.h"
#include "protocol/base/untrusted_text.h"
#include "tools/cli/text_columns.h"

namespace quokka {
namespace link_text {
namespace {

using links::LinkAction;
using links::LinkReport;
using links::MirrorReport;

constexpr size_t kStepsShownMax = 50;

std::string line(const std::string& text) { return escape_controls(text) + "\n"; }
std::string count_text(int64_t count) { return count < 0 ? "unknown" : std::to_string(count); }
std::string seconds_text(int64_t millis) {
  return millis < 0 ? "unknown" : fmt::format("{:.1f}", static_cast<double>(millis) / 1000);
}

std::string age_text(int64_t millis) {
  return millis < 0 ? "unknown" : seconds_text(millis) + " s ago";
}

std::string options_text(const links::LinkOptions& options) {
  std::string text = "topics '" + joined(options.topics, "', '") + "'";
  if (!options.excluded_topics.empty())
    text += " except '" + joined(options.excluded_topics, "', '") + "'";
  if (!options.prefix.empty()) text += " with the prefix '" + options.prefix + "'";
  if (!options.groups.empty()) text += ", groups '" + joined(options.groups, "', '") + "'";
  if (!options.follows_deletions) text += ", without deletions";
  if (options.throttle > 0)
    text += ", at most " + size_text(options.throttle, SizeForm::decimal) + "/s for each broker";
  return text;
}

std::string partitions_text(const LinkReport& link) {
  TextRows rows;
  for (const MirrorReport& mirror : link.mirrors) {
    for (const links::PartitionProgress& each : mirror.partitions)
      rows.push_back({mirror.topic, std::to_string(each.partition), std::string(name(each.phase)),
                      std::to_string(each.high_watermark), count_text(each.source_end),
                      count_text(each.lag_records), seconds_text(each.lag_ms), each.problem});
    for (size_t index = 0; index < mirror.end_offsets.size(); ++index)
      rows.push_back({mirror.topic, std::to_string(index), "promoted",
                      std::to_string(mirror.end_offsets[index]), "", "", "", ""});
  }
  return text_of_table({"TOPIC", "PARTITION", "STATE", "END-OFFSET", "SOURCE-END", "LAG-RECORDS",
                        "LAG-SECONDS", "PROBLEM"},
                       std::move(rows), TableForm::compact);
}

std::string mirrors_text(const LinkReport& link) {
  TextRows rows;
  std::string problems;
  for (const MirrorReport& mirror : link.mirrors) {
    const links::Protection& protection = mirror.protection;
    const bool has_lag = protection.risk != links::Risk::promoted && !mirror.promotion;
    rows.push_back({mirror.topic, mirror.source_topic == mirror.topic ? "" : mirror.source_topic,
                    mirror.state, std::to_string(mirror.partition_count),
                    has_lag ? count_text(mirror.lag_records) : "",
                    has_lag ? seconds_text(mirror.lag_ms) : "",
                    has_lag ? (protection.risk == links::Risk::none ? "yes" : "no") : "",
                    has_lag ? age_text(protection.age_ms) : ""});
    if (!mirror.problem.empty())
      problems += line(mirror.problem);
    else if (has_lag && !protection.reason.empty() && mirror.state != "paused")
      problems += line(protection.reason);
  }
  return text_of_table({"TOPIC", "SOURCE-TOPIC", "STATE", "PARTITIONS", "LAG-RECORDS",
                        "LAG-SECONDS", "PROTECTED", "COMPLETE-AS-OF"},
                       std::move(rows), TableForm::compact) +
         (problems.empty() ? "" : "\n" + problems);
}

std::string status_of(const LinkReport& link, bool lists_partitions) {
  const std::string fenced =
      link.fenced_topics.empty()
          ? ""
          : line("Link " + link.name + " has fenced these topics, which reject writes: " +
                 joined(link.fenced_topics, ", ") + ".");
  if (link.source_cluster_id.empty()) return fenced;
  std::string text = line(fmt::format("Link {} is {}. Its source is cluster {} at {} ({}).",
                                      link.name, name(link.state), link.source_cluster_id,
                                      link.options.source_servers, link.security));
  if (link.state <= links::LinkState::paused) {
    const bool is_stale = std::ranges::any_of(link.mirrors, [](const MirrorReport& each) {
      return each.state == "paused" || each.state == "stalled" || each.state == "stopped";
    });
    text += line("It mirrors " + options_text(link.options) + ".");
    text += fmt::format("Lag: {}{} records, {} seconds.\n",
                        is_stale && link.lag_records >= 0 ? "at least " : "",
                        count_text(link.lag_records), seconds_text(link.lag_ms));
  }
  text += link.is_protected ? "Protected: yes.\n" : "Protected: no.\n";
  std::vector<std::string> ages;
  for (const links::SyncReport& sync : link.syncs)
    ages.push_back(
        sync.name + " " +
        (sync.has_succeeded ? duration_text(Duration::millis(sync.age_ms)) + " ago" : "unknown"));
  if (!ages.empty()) text += "Last copied: " + joined(ages, ", ") + ".\n";
  if (!link.mirrors.empty())
    text += "\n" + (lists_partitions ? partitions_text(link) : mirrors_text(link));
  for (const links::SyncReport& sync : link.syncs)
    if (!sync.error.empty()) text += line("Cannot copy " + sync.name + ". " + sync.error);
  if (!link.moved_groups.empty())
    text += line("These groups keep the offsets that they have committed here: " +
                 list_text(link.moved_groups) + ".");
  for (const std::string& warning : link.warnings) text += line("Warning: " + warning);
  return text + fenced;
}

std::string offsets_text(const links::Promotion& promotion) {
  if (promotion.offsets_at_ms < 0) return "The age of the copied group offsets is unknown.\n";
  return fmt::format("The group offsets were copied at {}, {} before the failover.\n",
                     time_text(WallTime{promotion.offsets_at_ms}),
                     duration_text(Duration::millis(
                         std::max<int64_t>(0, promotion.at_ms - promotion.offsets_at_ms))));
}

std::string promotion_text(const LinkReport& link, const std::set<std::string>& topics) {
  TextRows ends, aborts;
  std::string lags, offsets;
  int64_t unlisted = 0, oldest_ms = INT64_MAX;
  for (const MirrorReport& mirror : link.mirrors) {
    if (!mirror.promotion || !topics.contains(mirror.topic)) continue;
    const links::Promotion& promotion = *mirror.promotion;
    for (size_t index = 0; index < mirror.end_offsets.size(); ++index)
      ends.push_back(
          {mirror.topic, std::to_string(index), std::to_string(mirror.end_offsets[index])});
    for (const links::ForcedAbort& each : promotion.aborted)
      aborts.push_back({mirror.topic, std::to_string(each.partition),
                        std::to_string(each.producer_id), std::to_string(each.first_offset),
                        each.may_be_visible
                            ? "If the source committed it, its first records stay visible."
                            : ""});
    unlisted += promotion.aborted_count - std::ssize(promotion.aborted);
    if (!promotion.is_failover) continue;
    if (promotion.has_differed)
      lags += "Topic " + mirror.topic + " may also differ from the source before these offsets.\n";
    if (!promotion.was_on_trial) oldest_ms = std::min(oldest_ms, promotion.offsets_at_ms);
    if (link.options.copies_offsets && promotion.offsets_at_ms == oldest_ms)
      offsets = offsets_text(promotion);
    lags += promotion.lag_records < 0
                ? fmt::format("The lag of {} was unknown.\n", mirror.topic)
                : fmt::format("The last known lag of {} was {} records, at {}.\n", mirror.topic,
                              promotion.lag_records, time_text(WallTime{promotion.lag_at_ms}));
  }
  if (ends.empty()) return lags;
  std::string text = "The mirrored records end before these offsets:\n" +
                     text_of_table({"TOPIC", "PARTITION", "END-OFFSET"}, ends, TableForm::compact);
  if (!lags.empty())
    text += "\n" + lags + "Records that the source got later are missing too.\n" + offsets;
  if (!aborts.empty())
    text += "\nThese transactions were open, and are aborted here:\n" +
            text_of_table({"TOPIC", "PARTITION", "PRODUCER-ID", "FIRST-OFFSET", "NOTE"}, aborts,
                          TableForm::compact);
  if (unlisted > 0) text += fmt::format("The brokers' logs list {} more.\n", unlisted);
  if (!lags.empty() && aborts.empty() && unlisted == 0) text += "No transaction was open.\n";
  return text + "\n";
}

std::string earlier_promotion_text(const links::LinksReport& report,
                                   const std::set<std::string>& topics) {
  int64_t at_ms = 0;
  for (const LinkReport& link : report.links)
    for (const MirrorReport& mirror : link.mirrors)
      if (mirror.promotion && topics.contains(mirror.topic))
        at_ms = std::max(at_ms, mirror.promotion->at_ms);
  return "The topics take writes. Nothing has been changed, because they were already promoted" +
         (at_ms > 0 ? " at " + time_text(WallTime{at_ms}) : "") +
         ". If the link has been reversed since, --bootstrap-server must name the other cluster.\n";
}

}  // namespace
}  // namespace link_text

std::string link_status_text(const links::LinksReport& report, bool lists_partitions) {
  std::vector<std::string> texts;
  for (const links::LinkReport& link : report.links)
    texts.push_back(link_text::status_of(link, lists_partitions));
  return texts.empty() ? "This cluster has no links.\n" : joined(texts, "\n");
}

std::string link_plan_text(const links::LinksReport& report) {
  std::string text;
  const size_t count = report.steps.size();
  // The last steps are of another kind than the many before them.
  const size_t skipped = count > link_text::kStepsShownMax ? count - link_text::kStepsShownMax : 0;
  for (size_t i = 0; i < count; ++i) {
    if (skipped > 0 && i == link_text::kStepsShownMax - 3) {
      text += fmt::format("- ... and {} more steps, which --json lists.\n", skipped);
      i += skipped;
    }
    text += link_text::line("- " + report.steps[i]);
  }
  for (const std::string& warning : report.warnings) text += link_text::line("Warning: " + warning);
  return text;
}

std::string link_result_text(const links::LinkCommand& command, const links::LinksReport& report) {
  using links::LinkAction;
  const std::set<std::string> topics(report.selected_topics.begin(), report.selected_topics.end());
  const std::string ends =
      report.links.empty() ? "" : link_text::promotion_text(report.links.front(), topics);
  switch (command.action) {
    case LinkAction::promote:
    case LinkAction::failover:
      if (report.steps.empty()) return ends + link_text::earlier_promotion_text(report, topics);
      return ends + "The topics take writes. Restart the clients with this cluster's address.\n";
    case LinkAction::remove:
      return ends + "Link " + command.name + " is deleted. Its topics stay, and take writes.\n";
    case LinkAction::fence:
      return "The topics reject writes. Open transactions can still end.\n";
    case LinkAction::unfence:
      return "This link no longer fences the topics.\n";
    case LinkAction::reverse:
    case LinkAction::revert:
      return "The topics mirror the other cluster. If this one had extra records, the brokers' "
             "logs name the -stray directories that keep them. Those that were only in remote "
             "storage stay there until their retention ends.\n";
    case LinkAction::pause:
      return "The mirrors are paused.\n";
    case LinkAction::resume:
      return "The mirrors copy again.\n";
    case LinkAction::create:
    case LinkAction::alter:
      break;
  }
  const auto is_mirroring = [](const links::MirrorReport& each) { return !each.promotion; };
  if (!report.links.empty() && std::ranges::none_of(report.links.front().mirrors, is_mirroring))
    return "The change is stored, but the link copies no topic.\n";
  return "The mirrors have caught up with the source.\n";
}

}  // namespace quokka
