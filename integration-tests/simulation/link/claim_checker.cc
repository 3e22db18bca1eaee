#include "integration-tests/simulation/link/claim_checker.h"

#include <fmt/core.h>

#include <algorithm>

#include "coord/link/link_json.h"
#include "coord/link/mirror_lag.h"
#include "protocol/base/topic_name.h"

namespace quokka::simulation {
namespace {

// An age is rounded down to milliseconds each time that it is passed on.
constexpr int64_t kRoundingMs = 10;
// The controller reuses a poll of its brokers for so long.
constexpr Duration kPollReuse = Duration::millis(250);
// The origins of a topic travel one site in each round of syncs.
constexpr Duration kOriginsDelay = Duration::seconds(5);

const SiteLog* find_log(const Site& site, const std::string& topic, PartitionIndex index) {
  const auto found = site.state().logs.find({topic, index});
  return found == site.state().logs.end() ? nullptr : &found->second;
}

}  // namespace

ClaimChecker::Place ClaimChecker::place(const std::string& cluster_id,
                                        const std::string& topic) const {
  return {&*std::ranges::find(sites_, cluster_id, &Site::cluster_id), topic};
}

std::vector<ClaimChecker::Place> ClaimChecker::chain(const Place& first, MonoTime moment) const {
  for (std::vector<Place> places{first};;) {
    const auto& feeds = places.back().site->state().feeds;
    const auto feed = feeds.find(places.back().topic);
    if (feed == feeds.end() || feed->second.seen_at > moment) return places;
    const Place next = place(feed->second.cluster_id, feed->second.topic);
    if (std::ranges::contains(places, next)) return places;
    places.push_back(next);
  }
}

void ClaimChecker::violated(const Claim& claim, const char* invariant, const std::string& finding) {
  ports_.history.violated(fmt::format("{}: `{}` in {} vouches for {} as of {:.3f} s, but {}",
                                      invariant, claim.text, claim.mirror.site->name(),
                                      claim.mirror.topic,
                                      static_cast<double>(claim.moment.us) / 1e6, finding));
}

void ClaimChecker::check_complete(const Claim& claim) {
  for (const Place& origin : chain(claim.source, claim.moment)) {
    if (origin != claim.source) ++ports_.tally["checked: chains"];
    check_has_records_of(claim, origin);
  }
}

void ClaimChecker::check_has_records_of(const Claim& claim, const Place& origin) {
  const SiteLog none;
  uint64_t& checked = ports_.tally["checked: records"];
  for (const auto& [partition, theirs] : origin.site->state().logs) {
    if (partition.topic != origin.topic) continue;
    const SiteLog* found = find_log(*claim.mirror.site, claim.mirror.topic, partition.partition);
    const SiteLog& ours = found == nullptr ? none : *found;
    if (theirs.start > Offset(0)) ++ports_.tally["checked: purged logs"];
    for (const auto& [offset, seen_at] : theirs.compacted)
      if (seen_at <= claim.moment && offset >= ours.end)
        return violated(claim, "Complete",
                        fmt::format("it ends before the compacted offset {} of {} in {}",
                                    offset.value, partition.str(), origin.site->name()));
    for (const auto& [offset, record] : theirs.records) {
      if (record.seen_at > claim.moment) continue;
      ++checked;
      const auto copy = ours.records.find(offset);
      if (copy != ours.records.end() && copy->second.id == record.id) continue;
      if (copy == ours.records.end() && offset < ours.end &&
          (ours.supersedes(record.key, offset) || theirs.supersedes(record.key, offset))) {
        ++ports_.tally["checked: compacted records"];
        continue;
      }
      const auto has_purged = [id = record.id](const Place& each) {
        return each.site->state().purged.contains(id);
      };
      if (copy == ours.records.end() && offset < ours.end &&
          std::ranges::any_of(chain(origin, claim.moment), has_purged)) {
        ++ports_.tally["tolerated: purged records that only one side has"];
        continue;
      }
      return violated(claim, offset < ours.start ? "LogStart" : "Complete",
                      fmt::format("it lacks offset {} of {} in {}", offset.value, partition.str(),
                                  origin.site->name()));
    }
  }
}

void ClaimChecker::check_no_extras(const Claim& claim) {
  for (const auto& [partition, ours] : claim.mirror.site->state().logs) {
    if (partition.topic != claim.mirror.topic) continue;
    const SiteLog* theirs = find_log(*claim.source.site, claim.source.topic, partition.partition);
    if (theirs == nullptr || theirs->rewritten_at > claim.moment) continue;
    const auto index = static_cast<size_t>(partition.partition.value);
    for (const auto& [offset, record] : ours.records) {
      if (index < claim.forks.size() && offset.value >= claim.forks[index]) break;
      const auto original = theirs->records.find(offset);
      if (original == theirs->records.end() && offset < theirs->end &&
          claim.mirror.site->state().purged.contains(record.id))
        ++ports_.tally["tolerated: purged records that only one side has"];
      else if (original == theirs->records.end()
                   ? offset >= theirs->start && !theirs->supersedes(record.key, offset)
                   : original->second.id != record.id)
        return violated(claim, "NoExtras",
                        fmt::format("{} lacks its offset {} of partition {}",
                                    claim.source.site->name(), offset.value, index));
    }
  }
}

void ClaimChecker::check_report(const Site& site, const links::LinkReport& link,
                                MonoTime asked_at) {
  MonoTime newest{};
  for (const links::MirrorReport& mirror : link.mirrors) {
    const links::Protection& protection = mirror.protection;
    ports_.trace(fmt::format("  {} reports {} as {}, age {} ms. {}", site.name(), mirror.topic,
                             mirror.state, protection.age_ms, protection.reason));
    const Claim claim{"status",
                      {&site, mirror.topic},
                      place(link.source_cluster_id, mirror.source_topic),
                      asked_at - Duration::millis(protection.age_ms + kRoundingMs)};
    const bool is_protected = protection.risk == links::Risk::none;
    if (is_protected && protection.age_ms < 0) violated(claim, "Age", "it has no age");
    if (link.is_protected && !is_protected && protection.risk != links::Risk::promoted)
      violated(claim, "Risk", protection.reason);
    // The topic may have been promoted, deleted or truncated since the report was made.
    const auto has_changed = [&](const auto& each) {
      return each.first.topic == mirror.topic && each.second.rewritten_at > asked_at;
    };
    if (protection.age_ms < 0 || site.state().relinked_at > asked_at ||
        site.state().deleted_at > asked_at - kPollReuse ||
        std::ranges::any_of(site.state().logs, has_changed))
      continue;
    ++ports_.tally[is_protected ? "checked: protected topics" : "checked: ages of topics at risk"];
    newest = std::max(newest, claim.moment);
    check_complete(claim);
    check_no_extras(claim);
    if (is_protected && std::ranges::contains(chain(claim.source, claim.moment), claim.mirror))
      violated(claim, "Loop", "it is its own origin");
  }
  if (link.is_protected) check_selection(site, link, newest);
}

// The operator's patterns are ".*" and plain names.
void ClaimChecker::check_selection(const Site& site, const links::LinkReport& link,
                                   MonoTime moment) {
  MonoTime relinked_at{};
  for (const Site& each : sites_) relinked_at = std::max(relinked_at, each.state().relinked_at);
  if (relinked_at > moment) return;
  ++ports_.tally["checked: protected links"];
  const links::LinkOptions& options = link.options;
  const Site* source = place(link.source_cluster_id, "").site;
  for (const auto& [partition, log] : source->state().logs) {
    const std::string& topic = partition.topic;
    if (log.rewritten_at > moment || is_internal_topic(topic) ||
        !topic.starts_with(options.source_prefix))
      continue;
    const std::string bare = topic.substr(options.source_prefix.size());
    const auto matches = [&](const std::string& each) { return each == ".*" || each == bare; };
    if (std::ranges::none_of(options.topics, matches) ||
        std::ranges::any_of(options.excluded_topics, matches) ||
        std::ranges::contains(link.mirrors, topic, &links::MirrorReport::source_topic))
      continue;
    if (std::ranges::contains(chain({source, topic}, moment), &site, &Place::site))
      ++ports_.tally["checked: topics that would loop"];
    else if (source->state().feeds.contains(topic) && moment - relinked_at < kOriginsDelay)
      ++ports_.tally["tolerated: outdated origins"];
    else
      return violated({"status", {&site, "link " + link.name}, {}, moment}, "Selection",
                      topic + " has no mirror");
  }
}

std::string ClaimChecker::missing_commit(const Site& site, const std::string& link,
                                         const std::string& topic, MonoTime moment) {
  const links::Link& stored = site.state().links.at(link);
  const Place source = place(stored.source_cluster_id, stored.mirrors.at(topic).source_topic);
  for (const auto& [key, theirs] : source.site->state().commits) {
    const auto& [group, partition] = key;
    const SiteLog* log = find_log(*source.site, source.topic, partition.partition);
    if (partition.topic != source.topic || theirs.seen_at > moment || log == nullptr) continue;
    const auto found = site.state().commits.find({group, {topic, partition.partition}});
    const SiteCommit ours = found == site.state().commits.end() ? SiteCommit() : found->second;
    ++ports_.tally[ours.is_own ? "checked: kept group offsets" : "checked: group offsets"];
    if (!ours.is_own && ours.offset != std::min(theirs.offset, log->end.value))
      return fmt::format("group {} has offset {} on {} in {}, and {} in {}", group, theirs.offset,
                         partition.str(), source.site->name(), ours.offset, site.name());
  }
  return "";
}

void ClaimChecker::check_promotion(const Site& site, const Completion& completion,
                                   const std::string& topic) {
  const links::Link& link = site.state().links.at(completion.command.name);
  const links::Mirror& mirror = link.mirrors.at(topic);
  Claim claim{"promote",
              {&site, topic},
              place(link.source_cluster_id, mirror.source_topic),
              completion.began_at,
              mirror.fork_offsets};
  ++ports_.tally["checked: promoted topics"];
  check_complete(claim);
  check_no_extras(claim);
  const std::string missing = missing_commit(site, link.name, topic, claim.moment);
  if (!missing.empty()) violated(claim, "Offsets", missing);
  claim.moment = completion.last_asked_at;
  check_has_records_of(claim, claim.source);
}

void ClaimChecker::check_command(const Site& site, const Completion& completion) {
  using enum links::LinkAction;
  const links::LinkAction action = completion.command.action;
  const std::string verb(name(action));
  ++ports_.tally["checked: command " + verb];
  if (action == fence || action == unfence) return;
  const auto stored = site.state().links.find(completion.command.name);
  if ((stored == site.state().links.end()) != (action == remove))
    return ports_.history.violated("Stored: `" + verb + "` has not changed ZooKeeper");
  if (action == remove) return;
  for (const links::LinkReport& each : completion.report.links)
    check_report(site, each, completion.last_asked_at);
  const links::Link& link = stored->second;
  bool has_effect = completion.report.selected_topics.empty() || action == alter;
  for (const std::string& topic : completion.report.selected_topics) {
    if (!link.mirrors.contains(topic)) continue;  // It has been deleted.
    const links::Mirror& mirror = link.mirrors.at(topic);
    // A mirror counts as caught up during a short silence of its source.
    const Claim claim{verb,
                      {&site, topic},
                      place(link.source_cluster_id, mirror.source_topic),
                      completion.last_asked_at - links::MirrorLag::kSilenceMax};
    const bool is_promoted = mirror.state == links::MirrorState::promoted;
    if (action == promote || action == failover) {
      if (!is_promoted) violated(claim, "Stored", "it is not promoted");
      if (action == promote && completion.feeds_before.contains(topic))
        check_promotion(site, completion, topic);
    } else if (mirror.state >= links::MirrorState::promoting) {
      continue;
    } else if (mirror.is_paused && (action == reverse || action == revert) &&
               completion.feeds_before.contains(topic)) {
      // The command does not concern a topic that was a mirror already.
    } else if ((mirror.is_paused || link.state == links::LinkState::paused) != (action == pause)) {
      violated(claim, "Stored", action == pause ? "it is not paused" : "it is paused");
    } else if (action != pause) {
      check_no_extras(claim);
      if (action == create || action == alter) check_has_records_of(claim, claim.source);
    }
    has_effect = true;
  }
  if (!has_effect) ports_.history.violated("Stored: `" + verb + "` succeeds, but copies nothing");
}

}  // namespace quokka::simulation
