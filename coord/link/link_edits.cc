#include "coord/link/link_edits.h"

#include <fmt/core.h>

#include <algorithm>

#include "coord/causes/problem.h"
#include "coord/link/topic_selection.h"
#include "protocol/base/text_parts.h"
#include "protocol/base/topic_name.h"
#include "protocol/client/host_port.h"

namespace quokka::links {
namespace {

constexpr size_t kLinkNameBytesMax = 64, kPrefixBytesMax = 100;
constexpr int64_t kThrottleMin = 1024;
constexpr int32_t kConnectionsMax = 64, kSyncIntervalMinMs = 100, kSyncIntervalMaxMs = 3'600'000;

Status check_options(const LinkOptions& options) {
  if (const auto servers = parse_servers(options.source_servers); !servers)
    return invalid_request("--source-bootstrap-server: " + servers.error().message);
  if (options.topics.empty())
    return invalid_request("A link needs --topic. To mirror all topics, write --topic '.*'.");
  for (const auto& [patterns, option] :
       {std::pair{&options.topics, "--topic"}, std::pair{&options.groups, "--group"},
        std::pair{&options.excluded_topics, "--exclude-topic"}})
    if (const auto compiled = NamePatterns::compile(*patterns, option); !compiled)
      return compiled.error();
  if (options.prefix.size() > kPrefixBytesMax || options.prefix.starts_with("_") ||
      !is_valid_topic_name(options.prefix + "x"))
    return invalid_request(
        "--prefix may have up to 100 letters, digits, '.', '_' and '-', and must not begin with "
        "'_'.");
  if (options.throttle != 0 && options.throttle < kThrottleMin)
    return invalid_request("--throttle must be at least 1024 bytes per second, or 0 for none.");
  if (options.connections < 1 || options.connections > kConnectionsMax)
    return invalid_request(fmt::format("--connections must be from 1 to {}.", kConnectionsMax));
  if (options.sync_interval_ms < kSyncIntervalMinMs ||
      options.sync_interval_ms > kSyncIntervalMaxMs)
    return invalid_request(fmt::format("--sync-interval-ms must be from {} to {}.",
                                       kSyncIntervalMinMs, kSyncIntervalMaxMs));
  return {};
}

std::string option_text(const std::string& text) { return "'" + text + "'"; }
std::string option_text(const std::vector<std::string>& list) {
  return option_text(joined(list, "', '"));
}
std::string option_text(bool is_set) { return is_set ? "true" : "false"; }
std::string option_text(std::integral auto number) { return std::to_string(number); }

Result<Mirror> reversed(const MirrorReport& theirs, const ClusterView& view) {
  const std::string& topic = theirs.source_topic;
  const TopicView* local = view.topic(topic);
  if (local == nullptr ||
      (!theirs.source_topic_id.is_zero() && local->id != theirs.source_topic_id))
    return invalid_request(
        fmt::format("This cluster no longer has the topic {0} that was mirrored: it was deleted, "
                    "and perhaps created again. Choose only the other topics with --topic. Once no "
                    "topic {0} exists here, the reversed link copies it from its start.",
                    topic));
  if (const Status online = check_replicas_are_online(*local); !online) return online.error();
  return Mirror{.reversed_id = theirs.id,
                .topic_id = local->id,
                .source_topic = theirs.topic,
                .source_topic_id = theirs.topic_id,
                .state = MirrorState::reversing,
                .partition_count = static_cast<int32_t>(local->partitions.size()),
                .fork_offsets = theirs.end_offsets};
}

// Returns an id that Kafka would accept for a topic.
Uuid draw_id(const DrawNumber& random) {
  for (;;) {
    const uint64_t high = random();
    const Uuid id = Uuid::from_random(high, random());
    if (!id.is_reserved() && !id.str().starts_with('-')) return id;
  }
}

void forget_stops(Mirror& mirror) {
  if (mirror.stopped_partitions.empty()) return;
  ++mirror.attempt;
  mirror.stopped_partitions.clear();
  mirror.stop_reason.clear();
}

}  // namespace

Status check_link_name(const std::string& link_name) {
  if (link_name.size() <= kLinkNameBytesMax && is_valid_topic_name(link_name)) return {};
  return invalid_request("--name must have 1 to 64 letters, digits, '.', '_' and '-'.");
}

Error no_such_link(const std::string& link_name) {
  return invalid_request("This cluster has no link " + link_name +
                         ". `quokka link status` lists its links. --bootstrap-server must name "
                         "the destination cluster.");
}

void identify(Mirror& mirror, const DrawNumber& random, WallTime now) {
  mirror.id = draw_id(random);
  if (mirror.topic_id.is_zero()) mirror.topic_id = draw_id(random);
  mirror.since_ms = now.ms;
}

Status check_replicas_are_online(const TopicView& topic) {
  for (const PartitionView& partition : topic.partitions)
    if (partition.leader.value < 0 || !partition.offline_replicas.empty())
      return invalid_request(fmt::format(
          "Partition {}-{} has an offline replica, which may have records that must be saved. "
          "Start its broker, or decommission it.",
          topic.name, partition.index.value));
  return {};
}

Result<std::vector<std::string>> change_fence(Link& link, const LinkCommand& command,
                                              const ClusterView& view, const LinkTable& links) {
  const bool fences = command.action == LinkAction::fence;
  if (fences && command.selected_topics.empty())
    return invalid_request("`fence` needs --topic. To fence all topics, write --topic '.*'.");
  if (const auto valid = NamePatterns::compile(command.selected_topics, "--topic"); !valid)
    return valid.error();
  std::erase_if(link.fenced, [&](const auto& each) { return view.topic(each.second) == nullptr; });
  Link candidates;
  view.for_each_topic([&](const TopicView& topic) {
    if (!is_cluster_topic(topic.name) && !topic.id.is_zero() &&
        (!fences || !mirroring_link(links, topic.name)))
      candidates.mirrors[topic.name].topic_id = topic.id;
  });
  Result<std::vector<std::string>> topics = select_mirrors(candidates, command.selected_topics);
  if (!topics)
    return invalid_request(
        "Each --topic must match a topic of this cluster that is not a mirror. For `fence` and "
        "`unfence`, --bootstrap-server names the source.");
  if (!fences)
    std::erase_if(*topics, [&](const std::string& topic) { return link.fenced.erase(topic) == 0; });
  for (const std::string& topic : *topics)
    if (fences) link.fenced[topic] = candidates.mirrors[topic].topic_id;
  return topics;
}

Status change_options(LinkOptions& options, const LinkChanges& changes) {
  const auto take = [](auto& option, const auto& changed) { option = changed.value_or(option); };
  take(options.source_servers, changes.source_servers);
  take(options.topics, changes.topics);
  take(options.excluded_topics, changes.excluded_topics);
  take(options.groups, changes.groups);
  take(options.prefix, changes.prefix);
  take(options.copies_offsets, changes.copies_offsets);
  take(options.copies_acls, changes.copies_acls);
  take(options.follows_deletions, changes.follows_deletions);
  take(options.throttle, changes.throttle);
  take(options.connections, changes.connections);
  take(options.sync_interval_ms, changes.sync_interval_ms);
  return check_options(options);
}

std::vector<std::string> describe_changes(const LinkOptions& before, const LinkOptions& after) {
  std::vector<std::string> changes;
  const auto compare = [&](const char* option, auto member) {
    if (before.*member != after.*member)
      changes.push_back(fmt::format("Change {} from {} to {}.", option, option_text(before.*member),
                                    option_text(after.*member)));
  };
  compare("--source-bootstrap-server", &LinkOptions::source_servers);
  compare("--topic", &LinkOptions::topics);
  compare("--exclude-topic", &LinkOptions::excluded_topics);
  compare("--group", &LinkOptions::groups);
  compare("--copy-offsets", &LinkOptions::copies_offsets);
  compare("--copy-acls", &LinkOptions::copies_acls);
  compare("--follow-deletions", &LinkOptions::follows_deletions);
  compare("--throttle", &LinkOptions::throttle);
  compare("--connections", &LinkOptions::connections);
  compare("--sync-interval-ms", &LinkOptions::sync_interval_ms);
  return changes;
}

void pause_mirrors(Link& link, const std::vector<std::string>& topics, bool is_whole_link) {
  if (is_whole_link && link.state == LinkState::active) link.state = LinkState::paused;
  if (is_whole_link) return;
  for (const std::string& topic : topics)
    if (Mirror& mirror = link.mirrors.at(topic); mirror.state < MirrorState::promoting)
      mirror.is_paused = true;
}

Status resume_mirrors(Link& link, const std::vector<std::string>& topics, bool is_whole_link) {
  if (link.state == LinkState::paused && !is_whole_link)
    return invalid_request("The whole link is paused. Resume it without --topic.");
  if (link.state == LinkState::paused) link.state = LinkState::active;
  for (const std::string& topic : topics) {
    Mirror& mirror = link.mirrors.at(topic);
    mirror.is_paused = false;
    forget_stops(mirror);
  }
  return {};
}

void resume_reversals(Link& link, const std::vector<std::string>& topics) {
  for (const std::string& topic : topics)
    if (Mirror& mirror = link.mirrors.at(topic);
        mirror.state == MirrorState::reversing && !mirror.is_adopted)
      forget_stops(mirror);
}

Result<std::vector<std::string>> reverse_mirrors(Link& link, const LinkReport& forward,
                                                 const std::vector<std::string>& selectors,
                                                 const ClusterView& view) {
  Link candidates{.name = link.name};
  std::map<std::string, const MirrorReport*> promoted;
  for (const MirrorReport& mirror : forward.mirrors) {
    const bool is_gone = view.topic(mirror.source_topic) == nullptr;
    if (mirror.state != "promoted" ||
        (selectors.empty() && (is_gone || (mirror.promotion && mirror.promotion->was_on_trial))))
      continue;
    candidates.mirrors[mirror.source_topic];
    promoted[mirror.source_topic] = &mirror;
  }
  if (!std::ranges::contains(forward.mirrors, "promoted", &MirrorReport::state))
    return invalid_request(fmt::format(
        "Link {} of the other cluster has promoted none of this cluster's topics. Run `quokka link "
        "promote` there first.",
        link.name));
  Result<std::vector<std::string>> topics = select_mirrors(candidates, selectors);
  if (!topics) return topics;
  for (const std::string& topic : *topics) {
    const MirrorReport& theirs = *promoted.at(topic);
    const auto ours = link.mirrors.find(topic);
    if (ours != link.mirrors.end() && ours->second.state != MirrorState::promoted) continue;
    if (ours != link.mirrors.end() && ours->second.reversed_id == theirs.id)
      return invalid_request(fmt::format(
          "Topic {} was reversed and then promoted in this cluster, so the other cluster has the "
          "older records. Run `quokka link reverse` with --bootstrap-server of the other cluster.",
          topic));
    Result<Mirror> mirror = reversed(theirs, view);
    if (!mirror) return mirror.error();
    link.mirrors[topic] = *std::move(mirror);
  }
  return topics;
}

Result<std::vector<std::string>> plan_tails(TailSurvey survey) {
  if (survey.lacks_groups && !survey.tails.empty())
    return Error{ErrorCode::COORDINATOR_LOAD_IN_PROGRESS,
                 "This cluster is still loading its consumer groups"};
  std::ranges::sort(survey.tails);
  const auto has_tail = [&](const std::string& topic) {
    return std::ranges::binary_search(survey.tails, topic, {}, &OwnTail::topic);
  };
  std::vector<std::string> readers, steps;
  for (const ActiveGroup& each : survey.groups)
    if (const auto topic = std::ranges::find_if(each.topics, has_tail); topic != each.topics.end())
      readers.push_back(each.group + " (topic " + *topic + ")");
  if (!readers.empty())
    return invalid_request(
        fmt::format("These groups have members in this cluster, and would skip records after the "
                    "truncation: {}. Stop their consumers, and run the command again. If a group "
                    "no longer reads the topic, use kafka-consumer-groups.sh --delete-offsets.",
                    list_text(readers)));
  for (const OwnTail& tail : survey.tails)
    if (tail.fork >= 0)
      steps.push_back(fmt::format("Set aside offsets {} to {} of {}-{}.", tail.fork, tail.end - 1,
                                  tail.topic, tail.partition));
  return steps;
}

std::vector<std::string> topics_left_out(const LinkReport& forward, const ClusterView& view) {
  SourceCluster own;
  view.for_each_topic([&](const TopicView& topic) { own.topics[topic.name].leaders.resize(1); });
  Link theirs{.options = forward.options};
  for (const MirrorReport& mirror : forward.mirrors) theirs.mirrors[mirror.topic];
  std::vector<std::string> topics;
  if (const Result<NewMirrors> found = find_new_mirrors(theirs, own, {}, ClusterView(), {}))
    for (const auto& [topic, mirror] : found->mirrors) topics.push_back(mirror.source_topic);
  return topics;
}

}  // namespace quokka::links
