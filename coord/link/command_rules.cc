#include "coord/link/command_rules.h"

#include <fmt/core.h>
#include <algorithm>
#include "coord/causes/problem.h"
#include "coord/link/promotion_proof.h"
#include "coord/link/topic_selection.h"
#include "protocol/base/guard.h"

namespace quokka::links {
namespace {

// A mirror of a busy source never has a lag of zero records.
constexpr int64_t kCaughtUpLagMs = 1000;
constexpr size_t kListedMissingMax = 100;

void plan_failover(const Link& link, const std::vector<std::string>& selected,
                   const LinkFacts& facts, LinksReport& report) {
  std::vector<std::string> topics, uncreated;
  for (const std::string& topic : selected)
    (link.mirrors.at(topic).state == MirrorState::creating ? uncreated : topics).push_back(topic);
  if (!uncreated.empty())
    report.warnings.push_back(
        "These mirrors have not been created, so all their records are missing: " +
        list_text(uncreated) + ".");
  if (topics.empty()) return;
  std::ranges::copy(promotion_warnings(topics, facts), std::back_inserter(report.warnings));
  std::ranges::copy(facts.obstacles, std::back_inserter(report.warnings));
  std::vector<std::string> unproven;
  for (const std::string& topic : topics)
    if (link.mirrors.at(topic).is_fetched() &&
        protection_of(link, topic, facts, facts.polled_at).age_ms < 0)
      unproven.push_back(topic);
  if (!unproven.empty())
    report.warnings.push_back("It is unknown up to which moment these mirrors are complete: " +
                              list_text(unproven) + ".");
  report.steps.push_back(
      "Stop fetching, abort the open transactions, and make these topics writable: " +
      list_text(topics) + ".");
  const bool is_reachable = std::ranges::any_of(topics, [&](const std::string& topic) {
    const PartitionProgress* first = facts.progress.find(link.mirrors.at(topic), 0);
    return first != nullptr && first->phase == PartitionPhase::copying && first->silent_ms == 0;
  });
  if (is_reachable)
    report.warnings.emplace_back(
        "The source still responds, and what it gets from now on is not copied. `quokka link "
        "promote` proves that nothing is missing.");
}

bool lacks_oldest_records(const Mirror& mirror, const LinkProgress& progress) {
  for (int32_t index = 0; index < mirror.partition_count; ++index)
    if (const auto* found = progress.find(mirror, index); found != nullptr && found->lacks_start)
      return true;
  return false;
}

void plan_steps(const Link& link, const LinkCommand& command, const LinkFacts& facts,
                LinksReport& report) {
  const std::vector<std::string> topics = unpromoted(link, report.selected_topics);
  const std::string listed = topics.empty() ? "none" : list_text(topics);
  const bool is_whole = command.selected_topics.empty();
  if (command.action == LinkAction::pause) {
    report.steps.push_back("Stop copying these topics, which stay read-only: " + listed + ".");
    report.warnings.emplace_back("The source may delete records during the pause.");
  } else if (command.action == LinkAction::resume) {
    report.steps.push_back("Compare these topics with the source and copy on: " + listed + ".");
    if (command.accepts_differences)
      report.steps.emplace_back(
          "Move records that the source lacks into directories with the suffix -stray, and skip "
          "records that the source has deleted.");
    for (const std::string& topic : topics)
      if (command.accepts_differences &&
          lacks_oldest_records(link.mirrors.at(topic), facts.progress))
        report.steps.push_back("Set aside the partitions of " + topic +
                               " that lack old records, and copy them again.");
  } else {
    plan_failover(link, topics, facts, report);
    if (const Status whole = check_no_tails(link, report.selected_topics, facts);
        !whole && !topics.empty())
      report.warnings.push_back(whole.error().message);
    if (command.action != LinkAction::remove && is_whole && link.state <= LinkState::paused)
      report.steps.emplace_back("Create no further mirrors.");
    if (command.action != LinkAction::remove) return;
    report.steps.push_back("Delete link " + link.name + ". No record is deleted.");
    if (!link.mirrors.empty())
      report.warnings.emplace_back(
          "`quokka link reverse` needs this link. Without it, the source can become a mirror only "
          "with `quokka link create --adopt`, which compares all records.");
    if (!link.fenced.empty()) report.steps.emplace_back("Make the fenced topics writable.");
  }
}

bool copies_deleted_again(const Link& link, const LinkCommand& command) {
  return command.action == LinkAction::resume && !command.selected_topics.empty() &&
         link.state != LinkState::deleting;
}

bool is_reversal(LinkAction action) {
  return action == LinkAction::reverse || action == LinkAction::revert;
}

}  // namespace

std::vector<std::string> unpromoted(const Link& link, std::vector<std::string> topics) {
  std::erase_if(topics, [&](const std::string& topic) {
    const auto found = link.mirrors.find(topic);
    return found == link.mirrors.end() || found->second.state == MirrorState::promoted;
  });
  return topics;
}

Status check_can_copy(const Link& link, const std::vector<std::string>& topics) {
  const auto copies = [&](const std::string& topic) {
    return !link.mirrors.contains(topic) || link.mirrors.at(topic).state < MirrorState::promoting;
  };
  if (topics.empty() ? link.state <= LinkState::paused : std::ranges::any_of(topics, copies))
    return {};
  if (!guard_on("L22 resume")) return {};
  if (topics.empty())
    return invalid_request("Link " + link.name +
                           " has no mirrors in this cluster, and creates none. --bootstrap-server "
                           "must name the destination.");
  return invalid_request(
      "These topics are promoted, so the link no longer copies them: " + list_text(topics) +
      ". If the applications use this cluster, run `quokka link reverse` on the other one. After a "
      "drill, `quokka link revert` makes them mirrors again, and sets their new records aside.");
}

Status check_can_promote(const Link& link, const std::vector<std::string>& topics,
                         const LinkTable& links) {
  if (link.source_cluster_id.empty()) return check_can_copy(link, {});
  for (const std::string& topic : topics) {
    if (const LinkPtr other = mirroring_link(links, topic); other && other->name != link.name)
      return invalid_request("Topic " + topic + " is now a mirror of link " + other->name +
                             ". Use that --name, or choose other mirrors with --topic.");
    for (const auto& [link_name, other] : links)
      if (const auto fenced = other->fenced.find(topic);
          fenced != other->fenced.end() && fenced->second == link.mirrors.at(topic).topic_id)
        return invalid_request("Topic " + topic +
                               " is fenced in this cluster. If the applications belong here, run "
                               "`quokka link unfence --name " +
                               link_name + "` first.");
  }
  const auto is_reversed = [&](const std::string& topic) {
    return link.mirrors.at(topic).is_reversed;
  };
  if (!unpromoted(link, topics).empty() || std::ranges::none_of(topics, is_reversed) ||
      !guard_on("L22 failover"))
    return {};
  return invalid_request(
      "This cluster is not the standby. Its topics take writes already, and the link has been "
      "reversed since their promotion. --bootstrap-server must name the other cluster, " +
      link.options.source_servers + ".");
}

std::vector<std::string> promotion_warnings(const std::vector<std::string>& topics,
                                            const LinkFacts& facts) {
  const std::set<std::string> concerned(topics.begin(), topics.end());
  const auto is_concerned = [&](const std::string& topic) { return concerned.contains(topic); };
  std::vector<std::string> warnings, moved, split, chained;
  for (const auto& [group, each] : facts.moved_groups)
    if (std::ranges::any_of(each.topics, is_concerned))
      (each.is_split ? split : moved).push_back(group);
  for (const auto& [topic, upstream] : facts.upstream)
    if (is_concerned(topic)) chained.push_back(topic);
  const auto warn = [&](const char* text, const std::vector<std::string>& names) {
    if (!names.empty()) warnings.push_back(text + list_text(names) + ".");
  };
  warn("These groups are in use in this cluster, so they keep their own offsets: ", moved);
  warn(
      "These groups were used in both clusters. They keep their own offsets, and may repeat or "
      "skip records: ",
      split);
  warn("These topics are mirrors in the source too, so their producers write to a third cluster: ",
       chained);
  for (const auto& [topic, why] : facts.missing)
    if (warnings.size() < kListedMissingMax) warnings.push_back(why);
  return warnings;
}

Result<LinksReport> plan_command(const Link& link, const LinkCommand& command,
                                 const LinkFacts& facts, const ClusterView& view) {
  const LinkAction action = command.action;
  const bool copies_again = copies_deleted_again(link, command);
  const bool needs_topics =
      action == LinkAction::failover || (!copies_again && !command.selected_topics.empty());
  const auto topics = needs_topics ? select_existing_mirrors(link, command.selected_topics, view)
                                   : select_mirrors(link, command.selected_topics);
  if (!topics) return topics.error();
  LinksReport report{.selected_topics = *topics};
  std::vector<std::string> promoted;
  for (const std::string& topic : *topics) {
    if (copies_again && is_deleted_after_promotion(link, topic, view))
      report.steps.push_back("Create the deleted topic " + topic + " again, as a mirror.");
    else if (link.mirrors.at(topic).state >= MirrorState::promoting)
      promoted.push_back(topic);
  }
  if (!report.steps.empty() && link.state == LinkState::ended)
    report.steps.emplace_back("Mirror new matching topics again.");
  if ((action == LinkAction::resume || action == LinkAction::pause) && report.steps.empty())
    if (const Status copies = check_can_copy(link, *topics); !copies) return copies.error();
  if (action != LinkAction::failover && action != LinkAction::remove && !promoted.empty())
    report.warnings.push_back("These topics are promoted, and not copied: " + list_text(promoted) +
                              ".");
  const auto is_creating = [&](const std::string& topic) {
    return link.mirrors.at(topic).state == MirrorState::creating;
  };
  if (action == LinkAction::failover && std::ranges::all_of(*topics, is_creating))
    return invalid_request(
        "No selected mirror has been created, so there is nothing to fail over to. `quokka link "
        "delete` removes the link.");
  if (action != LinkAction::create && action != LinkAction::alter && !is_reversal(action))
    plan_steps(link, command, facts, report);
  std::vector<std::string> deleted;
  for (const auto& [topic, mirror] : link.mirrors)
    if (action == LinkAction::failover && is_deleted_after_promotion(link, topic, view))
      deleted.push_back(topic);
  if (!deleted.empty())
    report.warnings.push_back(
        "These topics were deleted after their promotion: " + list_text(deleted) + ".");
  if (action == LinkAction::failover) std::erase_if(report.selected_topics, is_creating);
  return report;
}

Status apply_command(Link& link, const LinkCommand& command, const LinkFacts& facts,
                     const ClusterView& view, const DrawNumber& random, WallTime now) {
  Result<std::vector<std::string>> topics = select_mirrors(link, command.selected_topics);
  if (!topics) return topics.error();
  const LinkAction action = command.action;
  const bool is_whole = command.selected_topics.empty();
  // A stop may be stored just before the permission to differ arrives, so such a command resumes
  // its mirrors in every repetition.
  if (is_reversal(action)) resume_reversals(link, *topics);
  if (action == LinkAction::resume && (!command.is_repeated || command.accepts_differences)) {
    for (const std::string& topic : *topics) {
      if (!copies_deleted_again(link, command) || !is_deleted_after_promotion(link, topic, view))
        continue;
      Mirror& mirror = link.mirrors.at(topic);
      mirror = {.source_topic = mirror.source_topic,
                .source_topic_id = mirror.source_topic_id,
                .partition_count = mirror.partition_count};
      identify(mirror, random, now);
      if (link.state == LinkState::ended) link.state = LinkState::active;
    }
    return resume_mirrors(link, *topics, is_whole);
  }
  if (action == LinkAction::pause) pause_mirrors(link, *topics, is_whole);
  if (action != LinkAction::failover && action != LinkAction::remove) return {};
  // An active link would create them again as mirrors.
  if (!is_whole)
    std::erase_if(*topics, [&](const std::string& topic) {
      return link.mirrors.at(topic).state == MirrorState::creating;
    });
  begin_promotion(link, *topics, true, facts.progress, now, facts.offsets_at_ms);
  if (action == LinkAction::remove) {
    link.state = LinkState::deleting;
    link.fenced.clear();
  } else if (is_whole && link.state <= LinkState::paused) {
    link.state = LinkState::ended;
  }
  return {};
}

ForkOffsets forks_of_stopped(const Link& link, const std::vector<std::string>& topics,
                             const LinkFacts& facts) {
  ForkOffsets forks;
  for (const std::string& topic : topics)
    if (protection_of(link, topic, facts, facts.polled_at).risk == Risk::stopped ||
        lacks_oldest_records(link.mirrors.at(topic), facts.progress))
      forks[topic].assign(static_cast<size_t>(link.mirrors.at(topic).partition_count), -1);
  return forks;
}

std::vector<Uuid> realigned_by(const LinkCommand& command, const Link& link,
                               const std::vector<std::string>& topics) {
  std::vector<Uuid> ids;
  for (const std::string& topic : unpromoted(link, topics)) {
    const Mirror& mirror = link.mirrors.at(topic);
    if (command.accepts_differences ||
        (is_reversal(command.action) && mirror.state == MirrorState::reversing &&
         !mirror.is_adopted))
      ids.push_back(mirror.id);
  }
  return ids;
}

Result<std::string> why_not_copying(const Link& link, const LinkCommand& command,
                                    const std::vector<std::string>& topics, const LinkFacts& facts,
                                    MonoTime now) {
  if (const Status copies = check_can_copy(link, topics);
      !copies && command.action != LinkAction::alter)
    return copies.error();
  const bool must_catch_up =
      command.action == LinkAction::create || command.action == LinkAction::alter;
  // An outdated log needs the permission until it has passed the gaps of compaction.
  const bool may_differ = command.accepts_differences;
  std::string obstacle;
  int64_t lag = 0;
  for (const std::string& topic : unpromoted(link, topics)) {
    const Mirror& mirror = link.mirrors.at(topic);
    if (mirror.is_paused || link.state == LinkState::paused) {
      if (is_reversal(command.action) && mirror.state == MirrorState::mirroring &&
          link.state != LinkState::paused)
        continue;
      return invalid_request("The change is stored, but topic " + topic +
                             " is paused. Run `quokka link resume`, and then this command again.");
    }
    for (int32_t index = 0; index < mirror.partition_count; ++index) {
      const PartitionProgress* found = facts.progress.find(mirror, index);
      if (found != nullptr && found->phase == PartitionPhase::stopped &&
          realigned_by(command, link, {topic}).empty())
        return invalid_request(
            fmt::format("Partition {}-{} has stopped. {} `quokka explain` shows the ways to go on.",
                        topic, index, found->problem));
      if (found == nullptr || found->phase != PartitionPhase::copying ||
          (found->lacks_start && command.accepts_differences) ||
          (found->is_outdated && may_differ) || mirror.state != MirrorState::mirroring)
        obstacle = "Topic " + topic + " is being compared with the source.";
      else if (must_catch_up && found->lag_records > 0 &&
               (found->lag_ms > kCaughtUpLagMs || !found->has_caught_up))
        lag += found->lag_records;
      else if (found->silent_ms > 0)
        obstacle = "The source has not responded about topic " + topic + " yet.";
    }
    const Protection protection = protection_of(link, topic, facts, now);
    if (protection.risk == Risk::stopped)
      return protection.reason + " If this lasts, `quokka explain` shows the ways to go on.";
    if (protection.risk == Risk::none || (protection.risk == Risk::lag && lag > 0)) continue;
    if (must_catch_up || !obstacle.empty()) return protection.reason;
  }
  if (!obstacle.empty() || !must_catch_up) return obstacle;
  if (lag > 0) return fmt::format("The mirrors lack {} records of the source.", lag);
  if (!facts.missing.empty() && link.state == LinkState::active)
    return invalid_request("The change is stored, but the link is incomplete. " +
                           facts.missing.begin()->second);
  return obstacle;
}

}  // namespace quokka::links
