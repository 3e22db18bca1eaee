#include "coord/link/protection.h"

#include <fmt/core.h>
#include <algorithm>
#include "coord/causes/problem.h"
#include "coord/link/mirror_lag.h"
#include "protocol/base/guard.h"
#include "protocol/base/topic_name.h"

namespace quokka::links {
namespace {

// A partition that has a proof stays protected during the comparison after a leader change.
constexpr int64_t kComparisonGraceMs = 10'000;

Protection protection_of_partition(const PartitionProgress* found) {
  if (found == nullptr) return {Risk::stalled, -1, "It has no leader that responds."};
  const int64_t age = found->proof_age_ms;
  const PartitionPhase phase = found->phase;
  if (phase == PartitionPhase::stopped || phase == PartitionPhase::detached)
    return {Risk::stopped, -1, found->problem};
  if (found->lacks_start)
    return {Risk::incomplete, -1,
            "It lacks the source's oldest records. `quokka link resume --accept-differences` "
            "copies it again."};
  if (phase == PartitionPhase::stalled) return {Risk::stalled, age, found->problem};
  if (phase != PartitionPhase::copying && (age < 0 || age > kComparisonGraceMs))
    return {Risk::unknown, age, "It is being compared with the source."};
  if (found->is_under_min_isr)
    return {Risk::unready, age, "It has fewer in-sync replicas than min.insync.replicas."};
  if (age < 0 && !found->problem.empty()) return {Risk::unknown, -1, found->problem};
  if (age < 0) return {Risk::lag, -1, "It has not caught up with the source yet."};
  return {Risk::none, age};
}

// The age counts from the poll.
Protection worst_partition(const std::string& topic, const Mirror& mirror,
                           const LinkProgress& progress) {
  const auto rank = [](Risk risk) {
    return risk == Risk::stopped ? 3 : risk == Risk::stalled ? 2 : int{risk != Risk::none};
  };
  Protection worst{Risk::none, 0};
  for (int32_t index = 0; index < mirror.partition_count; ++index) {
    const Protection each = protection_of_partition(progress.find(mirror, index));
    worst.age_ms =
        std::min(worst.age_ms, each.age_ms) < 0 ? -1 : std::max(worst.age_ms, each.age_ms);
    if (rank(each.risk) <= rank(worst.risk)) continue;
    worst.risk = each.risk;
    worst.reason = fmt::format("Partition {}-{}: {}", topic, index, each.reason);
  }
  return worst;
}

bool has_copied(const Mirror& mirror, const Upstream& upstream, const Protection& own,
                const LinkFacts& facts) {
  return own.age_ms >= 0 && facts.polled_at - Duration::millis(own.age_ms) >= upstream.seen_at &&
         facts.progress.committed_offsets(mirror) >= upstream.committed_offsets;
}

LinkGap gap_of_tail(const std::string& topic, const SourceTail& tail, MonoTime now) {
  const bool grows = tail.grown_at && now - *tail.grown_at < kLagWarning;
  return {
      grows ? "link-split" : "link-diverged", topic,
      fmt::format(
          "Topic {} was promoted here, but the source {} {} offsets that this cluster lacks.",
          topic, grows ? "has taken writes in the last minute, and has" : "has", tail.offsets),
      "If the applications belong here, stop the source's writes with `quokka link fence` on the "
      "source, or with a Deny ACL in Kafka. Then `quokka link reverse` there sets those records "
      "aside. "
      "After a drill, run `quokka link revert` here instead."};
}

}  // namespace

Protection protection_of(const Link& link, const std::string& topic, const LinkFacts& facts,
                         MonoTime now) {
  const Mirror& mirror = link.mirrors.at(topic);
  if (mirror.state >= MirrorState::promoting)
    return {Risk::promoted, -1, "Topic " + topic + " is promoted, and no longer copied."};
  if (mirror.state == MirrorState::creating)
    return {Risk::unknown, -1, "Topic " + topic + " is being created."};
  const Protection own = worst_partition(topic, mirror, facts.progress);
  Protection result = own;
  const auto add_risk = [&](Risk risk, const std::string& reason) {
    if (result.risk == Risk::none) result = {risk, result.age_ms, "Topic " + topic + " " + reason};
  };
  const auto limit_to = [&](std::optional<MonoTime> moment) {
    result.age_ms =
        moment && result.age_ms >= 0 ? std::max(result.age_ms, (now - *moment).to_millis()) : -1;
  };
  limit_to(facts.polled_at - Duration::millis(own.age_ms));
  if (own.risk != Risk::stopped && (mirror.is_paused || link.state == LinkState::paused))
    result = {Risk::paused, result.age_ms, "Topic " + topic + " is paused."};
  if (mirror.state == MirrorState::reversing)
    add_risk(Risk::unknown, "is being compared with the source.");
  if (result.age_ms > kLagWarning.to_millis())
    add_risk(Risk::lag,
             "is " + duration_text(Duration::millis(result.age_ms)) + " behind its source.");
  if (std::ranges::binary_search(mirror.origins, facts.cluster_id))
    add_risk(Risk::incomplete,
             "is in a loop of mirrors, so no cluster takes writes. Run `quokka link failover` on "
             "the cluster with the highest end offsets.");
  // The source may have added partitions since it was listed.
  const auto count = facts.source_partitions.find(topic);
  const bool is_listed = count != facts.source_partitions.end();
  const bool is_whole = is_listed && count->second <= mirror.partition_count;
  limit_to(is_whole ? facts.listed_at : std::nullopt);
  if (!is_listed) add_risk(Risk::unknown, "has not been looked up in the source yet.");
  if (!is_whole) add_risk(Risk::incomplete, "has more partitions in the source.");
  int64_t interval_ms = link.options.sync_interval_ms;
  if (const auto found = facts.upstream.find(topic);
      found != facts.upstream.end() && guard_on("L20")) {
    const Upstream& upstream = found->second;
    interval_ms += upstream.sync_interval_ms;
    limit_to(has_copied(mirror, upstream, own, facts) ? upstream.complete_at
                                                      : upstream.copied_up_to);
    if (!upstream.problem.empty()) add_risk(Risk::incomplete, upstream.problem);
    if (result.age_ms < 0) add_risk(Risk::lag, "has not caught up with the source yet.");
  }
  if (result.age_ms > 2 * (kLagWarning.to_millis() + interval_ms))
    add_risk(Risk::lag, "was last known to be complete " +
                            duration_text(Duration::millis(result.age_ms)) + " ago.");
  return result;
}

void note_upstream(LinkFacts& facts, const Link& link, const std::vector<LinkReport>& theirs,
                   MonoTime asked_at, MonoTime now) {
  std::map<std::string, const MirrorReport*> mirrors;
  int32_t interval_ms = 0;
  for (const LinkReport& other : theirs)
    interval_ms = std::max(interval_ms, other.options.sync_interval_ms);
  for (const LinkReport& other : theirs)
    for (const MirrorReport& mirror : other.mirrors)
      if (mirror.state != "promoted") mirrors[mirror.topic] = &mirror;
  std::map<std::string, Upstream> earlier = std::exchange(facts.upstream, {});
  for (const auto& [topic, mirror] : link.mirrors) {
    const auto found = mirrors.find(mirror.source_topic);
    if (found == mirrors.end() || mirror.state >= MirrorState::promoting) continue;
    MirrorReport there = *found->second;
    // Release 0.4.0 reports only the lag.
    if (there.protection.risk == Risk::unknown && there.protection.reason.empty() &&
        there.state == "mirroring" && there.lag_records >= 0)
      there.protection = {Risk::none, there.lag_ms + MirrorLag::kSilenceMax.to_millis()};
    Upstream& upstream = facts.upstream[topic] = earlier[topic];
    upstream.lag_records = there.lag_records;
    upstream.sync_interval_ms = interval_ms;
    upstream.problem.clear();
    // The reasons of a loop of mirrors would grow with every round.
    if (there.protection.risk != Risk::none && there.protection.risk != Risk::unready)
      upstream.problem =
          "is a mirror in the source too, and not protected there. `quokka link status` on the "
          "source says why.";
    if (there.committed_offsets < upstream.committed_offsets) upstream.complete_at.reset();
    if (upstream.complete_at &&
        !has_copied(mirror, upstream, worst_partition(topic, mirror, facts.progress), facts))
      continue;
    upstream.copied_up_to = std::exchange(upstream.complete_at, std::nullopt);
    upstream.seen_at = now;
    upstream.committed_offsets = there.committed_offsets;
    if (there.protection.age_ms >= 0)
      upstream.complete_at = asked_at - Duration::millis(there.protection.age_ms);
  }
}

const SourceTail* tail_of(const Link& link, const std::string& topic, const LinkFacts& facts) {
  const auto tail = facts.tails.find(topic);
  const auto found = link.mirrors.find(topic);
  if (tail == facts.tails.end() || found == link.mirrors.end()) return nullptr;
  const Mirror& mirror = found->second;
  if (tail->second.mirror != mirror.id) return nullptr;
  // If the place of the promotion is forgotten, only growth shows a difference.
  const bool is_known = tail->second.grown_at || !mirror.fork_offsets.empty();
  return mirror.state == MirrorState::promoted && !mirror.is_reversed && is_known ? &tail->second
                                                                                  : nullptr;
}

std::vector<LinkGap> gaps_of(const Link& link, const LinkFacts& facts,
                             const std::vector<SyncReport>& syncs, MonoTime now) {
  std::vector<LinkGap> gaps;
  for (const auto& [topic, tail] : facts.tails)
    if (tail_of(link, topic, facts) != nullptr) gaps.push_back(gap_of_tail(topic, tail, now));
  if (link.state > LinkState::paused) return gaps;
  for (const auto& [topic, why] : facts.missing)
    gaps.push_back(
        {"link-incomplete", topic, why,
         "`quokka link alter --adopt` compares an existing copy with the source and continues "
         "it. To do without the topic, use --exclude-topic."});
  for (const std::string& obstacle : facts.obstacles)
    gaps.push_back({"standby-not-ready", "", obstacle,
                    "Start the missing brokers. A new internal topic needs as many as its "
                    "replication factor in server.properties."});
  for (const auto& [group, moved] : facts.moved_groups)
    if (moved.is_split)
      gaps.push_back(
          {"link-offsets", "",
           fmt::format(
               "Group {} has been used in both clusters, so its offsets on {} are not copied.",
               group, list_text({moved.topics.begin(), moved.topics.end()})),
           "Stop its consumers in one cluster. To copy the source's offsets again, delete the "
           "group here with kafka-consumer-groups.sh or kafka-share-groups.sh --delete."});
  const int64_t age_max_ms = kLagWarning.to_millis() + link.options.sync_interval_ms;
  for (const SyncReport& sync : syncs)
    if (!sync.error.empty() || sync.age_ms > age_max_ms)
      gaps.push_back(
          {"link-sync", "",
           fmt::format("The link cannot copy {}. {}", sync.name,
                       sync.error.empty() ? "The source responds too slowly." : sync.error),
           "The link retries by itself."});
  return gaps;
}

std::vector<std::string> find_obstacles(
    const std::set<std::string>& topics, const ClusterView& view,
    const std::function<int32_t(const std::string&)>& min_isr_of) {
  std::vector<std::string> obstacles;
  for (const std::string& topic : topics) {
    const TopicView* found = view.topic(topic);
    const auto takes_writes = [min_isr = min_isr_of(topic)](const PartitionView& each) {
      return each.leader.value >= 0 &&
             std::ssize(each.isr) >= std::min<int64_t>(min_isr, std::ssize(each.replicas));
    };
    if (found != nullptr && std::ranges::all_of(found->partitions, takes_writes)) continue;
    const char* groups = topic == kGroupMetadataTopic ? "Consumer groups" : "Share groups";
    obstacles.push_back(
        fmt::format("{} cannot work in this cluster, because topic {} {}.",
                    topic == kTransactionStateTopic ? "Transactions" : groups, topic,
                    found == nullptr ? "does not exist" : "has too few in-sync replicas"));
  }
  return obstacles;
}

}  // namespace quokka::links
