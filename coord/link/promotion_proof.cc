#include "coord/link/promotion_proof.h"

#include <fmt/core.h>

namespace quokka::links {

Result<std::vector<TopicPartition>> source_partitions(const Link& link,
                                                      const std::vector<std::string>& topics,
                                                      const SourceCluster& source) {
  std::vector<TopicPartition> partitions;
  for (const std::string& topic : topics) {
    const Mirror& mirror = link.mirrors.at(topic);
    const Result<const SourceTopic*> found = find_source_topic(source, mirror);
    if (!found) return found.error();
    for (size_t index = 0; index < (*found)->leaders.size(); ++index)
      partitions.push_back({mirror.source_topic, PartitionIndex(static_cast<int32_t>(index))});
  }
  return partitions;
}

Status check_source_is_quiet(const SourceEnds& now, const SourceOffsets& earlier) {
  for (const auto& [partition, end] : now.log_ends) {
    const auto before = earlier.find(partition);
    if (before != earlier.end() && before->second != end)
      return invalid_request(fmt::format(
          "The source is still written to: partition {} has grown from offset {} to {}. Stop its "
          "producers and run the command again.",
          partition.str(), before->second.value, end.value));
  }
  for (const auto& [partition, end] : now.log_ends) {
    const Offset stable = now.stable_ends.at(partition);
    if (stable < end)
      return invalid_request(fmt::format(
          "The source is still written to: partition {} has an open transaction or unreplicated "
          "records from offset {} on. Stop its producers, wait until their transactions have "
          "ended, and run the command again.",
          partition.str(), stable.value));
  }
  return {};
}

Status check_no_topic_is_missing(const LinkFacts& facts) {
  if (facts.missing.empty()) return {};
  return invalid_request(
      fmt::format("{} Records of the source may be missing (topics without a mirror: {}, which "
                  "`quokka link status` lists). If a local topic is an earlier copy, `quokka link "
                  "alter --adopt` continues it. "
                  "To do without them, use `quokka link alter --exclude-topic`, or choose the "
                  "mirrors to promote with --topic.",
                  facts.missing.begin()->second, facts.missing.size()));
}

Status check_no_tails(const Link& link, const std::vector<std::string>& topics,
                      const LinkFacts& facts) {
  for (const std::string& topic : topics)
    if (const SourceTail* tail = tail_of(link, topic, facts))
      return invalid_request(fmt::format(
          "Topic {0} was promoted earlier, and lacks {1} offsets of the source. After a drill, run "
          "`quokka link revert --topic {0}`. Otherwise choose the other mirrors with --topic.",
          topic, tail->offsets));
  return {};
}

Result<std::string> find_missing_records(const Link& link, const std::vector<std::string>& topics,
                                         const SourceEnds& source, const LinkFacts& facts,
                                         MonoTime now) {
  if (link.state == LinkState::paused)
    return invalid_request("The link is paused. Run `quokka link resume` first.");
  std::string obstacle = facts.obstacles.empty() ? "" : facts.obstacles.front();
  int64_t missing = 0;
  for (const std::string& topic : topics) {
    const Mirror& mirror = link.mirrors.at(topic);
    const Protection protection = protection_of(link, topic, facts, now);
    if (protection.risk == Risk::paused)
      return invalid_request(
          fmt::format("The mirror {} is paused. Run `quokka link resume` first.", topic));
    if (const auto upstream = facts.upstream.find(topic);
        upstream != facts.upstream.end() && upstream->second.lag_records != 0)
      obstacle = "Topic " + topic + " is a mirror in the source too, and lags there.";
    const auto count =
        static_cast<int32_t>(source.cluster.topics.at(mirror.source_topic).leaders.size());
    for (int32_t index = 0; index < count; ++index) {
      const PartitionProgress* found = facts.progress.find(mirror, index);
      const PartitionProgress local = found == nullptr ? PartitionProgress() : *found;
      const int64_t lag = source.log_ends.at({mirror.source_topic, PartitionIndex(index)}).value -
                          local.high_watermark;
      if (local.phase == PartitionPhase::stopped ||
          (local.phase == PartitionPhase::detached && lag < 0))
        return invalid_request(
            fmt::format("Partition {}-{} does not equal the source. {} `quokka link resume "
                        "--accept-differences` makes it equal, "
                        "and sets its extra records aside.",
                        topic, index, local.problem));
      if (local.phase != PartitionPhase::copying || lag < 0)
        obstacle =
            fmt::format("Partition {}-{} has not been compared with the source yet.", topic, index);
      missing += std::max<int64_t>(0, lag);
    }
    if (protection.risk != Risk::none && (protection.risk != Risk::lag || missing == 0))
      obstacle = protection.reason;
  }
  if (!obstacle.empty() || missing == 0) return obstacle;
  return fmt::format("The mirrors lack {} records of the source.", missing);
}

Status check_offsets_are_exact(const Link& link, const std::set<std::string>& topics,
                               const SourceCluster& source, const LinkProgress& progress) {
  for (const auto& [topic, mirror] : link.mirrors) {
    if (!topics.contains(topic)) continue;
    if (const auto found = find_source_topic(source, mirror); !found) return found.error();
    for (int32_t index = 0; index < mirror.partition_count; ++index) {
      const PartitionProgress* local = progress.find(mirror, index);
      if (local == nullptr || local->phase != PartitionPhase::copying ||
          local->high_watermark < local->source_end)
        return Error{
            ErrorCode::LEADER_NOT_AVAILABLE,
            fmt::format("Partition {}-{} has not caught up with the source.", topic, index)};
    }
  }
  return {};
}

Status promote_proven(Link& link, const Link& proven, const std::vector<std::string>& topics,
                      bool is_whole_link, const LinkFacts& facts, WallTime now) {
  // The tool repeats the command after this error.
  const Status changed =
      Error{ErrorCode::REQUEST_TIMED_OUT, "The link has changed during the check"};
  for (const std::string& topic : topics) {
    const auto found = link.mirrors.find(topic);
    const Mirror& then = proven.mirrors.at(topic);
    if (found == link.mirrors.end() || found->second.id != then.id ||
        found->second.partition_count != then.partition_count)
      return changed.error();
  }
  begin_promotion(link, topics, false, facts.progress, now, facts.offsets_at_ms);
  if (!is_whole_link || link.state > LinkState::paused) return {};
  link.state = LinkState::ended;
  const auto is_over = [](const auto& each) { return each.second.state >= MirrorState::promoting; };
  return std::ranges::all_of(link.mirrors, is_over) ? Status() : changed;
}

Status check_nothing_followed(const Link& link, const std::vector<std::string>& topics,
                              const SourceOffsets& source_ends, const SourceOffsets& proven) {
  for (const std::string& topic : topics) {
    const Mirror& mirror = link.mirrors.at(topic);
    for (size_t index = 0; index < mirror.fork_offsets.size(); ++index) {
      const TopicPartition partition{mirror.source_topic,
                                     PartitionIndex(static_cast<int32_t>(index))};
      const auto end = source_ends.find(partition), exact = proven.find(partition);
      const int64_t fork = exact == proven.end() ? mirror.fork_offsets[index] : exact->second.value;
      if (end != source_ends.end() && end->second.value > fork)
        return invalid_request(fmt::format(
            "The topics are writable, but the source has been written to since their promotion. "
            "This cluster lacks offsets {} to {} of its partition {}, and perhaps others. If the "
            "link was reversed, --bootstrap-server must name the other cluster. Otherwise stop "
            "that producer, and copy those records with a consumer.",
            fork, end->second.value - 1, partition.str()));
    }
  }
  return {};
}

SourceTails find_tails(const Link& link, const std::vector<std::string>& topics,
                       const SourceOffsets& source_ends, const SourceTails& earlier, MonoTime now) {
  SourceTails tails;
  for (const std::string& topic : topics) {
    const Mirror& mirror = link.mirrors.at(topic);
    const auto before = earlier.find(topic);
    SourceTail tail;
    for (auto at = source_ends.lower_bound({mirror.source_topic, PartitionIndex(0)});
         at != source_ends.end() && at->first.topic == mirror.source_topic; ++at) {
      const auto index = static_cast<size_t>(at->first.partition.value);
      tail.offsets += std::max<int64_t>(
          0,
          at->second.value - (index < mirror.fork_offsets.size() ? mirror.fork_offsets[index] : 0));
    }
    if (before != earlier.end() && before->second.mirror == mirror.id)
      tail = tail.offsets > before->second.offsets ? SourceTail{tail.offsets, now} : before->second;
    tail.mirror = mirror.id;
    if (tail.offsets > 0) tails[topic] = tail;
  }
  return tails;
}

std::vector<std::string> certified_topics(const Link& link,
                                          const std::vector<std::string>& selected,
                                          const std::set<std::string>& own) {
  std::vector<std::string> all, planned;
  for (const std::string& topic : selected) {
    const auto found = link.mirrors.find(topic);
    if (found == link.mirrors.end() || found->second.is_reversed) continue;
    all.push_back(topic);
    if (own.contains(topic)) planned.push_back(topic);
  }
  return planned.empty() ? all : planned;
}

}  // namespace quokka::links
