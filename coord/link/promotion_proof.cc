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

Status check_no_topic_is_missing(const std::vector<std::string>& clashes) {
  if (clashes.empty()) return {};
  return invalid_request(
      fmt::format("{} Records of the source may be missing (topics without a mirror: {}, which "
                  "`quokka link status` lists). To do without them, use `quokka link alter "
                  "--exclude-topic`, or choose the mirrors to promote with --topic. If a local "
                  "topic is only an outdated copy, delete it, and the link copies it again.",
                  clashes.front(), clashes.size()));
}

Result<std::string> find_missing_records(const Link& link, const std::vector<std::string>& topics,
                                         const SourceEnds& source, const LinkProgress& progress) {
  if (link.state == LinkState::paused)
    return invalid_request("The link is paused. Run `quokka link resume` first.");
  std::string obstacle;
  int64_t missing = 0;
  for (const std::string& topic : topics) {
    const Mirror& mirror = link.mirrors.at(topic);
    if (mirror.is_paused)
      return invalid_request(
          fmt::format("The mirror {} is paused. Run `quokka link resume` first.", topic));
    const auto count =
        static_cast<int32_t>(source.cluster.topics.at(mirror.source_topic).leaders.size());
    for (int32_t index = 0; index < count; ++index) {
      const PartitionProgress* local = progress.find(mirror, index);
      const Offset end = source.log_ends.at({mirror.source_topic, PartitionIndex(index)});
      if (local == nullptr) {
        obstacle = fmt::format("Partition {}-{} has no leader that responds.", topic, index);
        continue;
      }
      const bool is_detached =
          local->phase == PartitionPhase::detached && local->high_watermark > end.value;
      if (local->phase == PartitionPhase::stopped || is_detached)
        return invalid_request(fmt::format(
            "Partition {}-{} does not equal the source. {} To make it writable as it is, use "
            "`quokka link failover`.",
            topic, index, local->problem));
      if (local->phase != PartitionPhase::copying || local->high_watermark > end.value)
        obstacle = fmt::format("Partition {}-{} has not been compared with the source yet. {}",
                               topic, index, local->problem);
      missing += std::max<int64_t>(0, end.value - local->high_watermark);
    }
  }
  if (!obstacle.empty() || missing == 0) return obstacle;
  return fmt::format("The mirrors lack {} records of the source.", missing);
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

}  // namespace quokka::links
