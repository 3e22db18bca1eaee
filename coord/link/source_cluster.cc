#include "coord/link/source_cluster.h"

#include <fmt/core.h>

namespace quokka::links {

void SourceCluster::merge(const SourceCluster& other) {
  brokers.insert(other.brokers.begin(), other.brokers.end());
  for (const auto& [topic_name, theirs] : other.topics) {
    SourceTopic& ours = topics.try_emplace(topic_name, theirs).first->second;
    if (theirs.error != ErrorCode::NONE) continue;
    // Brokers that disagree about the topic's id prove nothing.
    if (ours.error == ErrorCode::NONE && ours.id != theirs.id) ours.error = kSourceTopicGone;
    if (ours.leaders.size() < theirs.leaders.size()) ours.leaders.resize(theirs.leaders.size());
    for (size_t i = 0; i < theirs.leaders.size(); ++i)
      if (theirs.leaders[i].epoch > ours.leaders[i].epoch) ours.leaders[i] = theirs.leaders[i];
  }
}

Result<const SourceTopic*> find_source_topic(const SourceCluster& source, const Mirror& mirror) {
  const auto found = source.topics.find(mirror.source_topic);
  if (found == source.topics.end() || found->second.error == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)
    return Error{kSourceTopicGone,
                 fmt::format("The source no longer has topic {}.", mirror.source_topic)};
  const SourceTopic& topic = found->second;
  if (topic.error != ErrorCode::NONE)
    return source_error(topic.error, "topic " + mirror.source_topic);
  if (topic.id.is_zero() || mirror.source_topic_id.is_zero() || topic.id == mirror.source_topic_id)
    return &topic;
  return Error{kSourceTopicGone,
               fmt::format("The source's topic {} was deleted and created again: its topic id is "
                           "{} instead of {}.",
                           mirror.source_topic, topic.id.str(), mirror.source_topic_id.str())};
}

Error source_error(ErrorCode code, const std::string& subject) {
  const char* needed = nullptr;
  if (code == ErrorCode::TOPIC_AUTHORIZATION_FAILED) needed = "Read and DescribeConfigs on topics";
  if (code == ErrorCode::GROUP_AUTHORIZATION_FAILED)
    needed = "Describe on groups, and DescribeConfigs on share groups";
  if (code == ErrorCode::CLUSTER_AUTHORIZATION_FAILED) needed = "Describe on the cluster";
  if (needed != nullptr)
    return {code, fmt::format("The source denies access to {}. The link's user needs {}.", subject,
                              needed)};
  return {code, fmt::format("The source reports {} for {}.", quokka::name(code), subject)};
}

}  // namespace quokka::links
