#include "tools/commands/reassignment_plan.h"

#include <algorithm>
#include <boost/json/serialize.hpp>

#include "protocol/base/text_parts.h"
#include "tools/cli/json_file.h"

namespace quokka {
namespace {

constexpr std::string_view kAnyDirectory = "any";

Result<std::vector<BrokerId>> replicas_in(const JsonFile& file, const boost::json::value& entry,
                                          const TopicPartition& partition) {
  const auto list = file.array(entry, "replicas");
  if (!list) return list.error();
  std::vector<BrokerId> replicas;
  for (const boost::json::value& each : **list) {
    const Result<int64_t> id = file.integer(each, 0, INT32_MAX);
    if (!id) return id.error();
    const BrokerId broker(static_cast<int32_t>(*id));
    if (std::ranges::contains(replicas, broker))
      return file.mistake_at(
          each, "Partition replica lists may not contain duplicate entries: " + partition.str() +
                    " contains multiple entries for " + std::to_string(broker.value));
    replicas.push_back(broker);
  }
  if (replicas.empty())
    return file.mistake_at(entry, "Partition replica list cannot be empty: " + partition.str());
  return replicas;
}

Status add_plan_entry(const JsonFile& file, const boost::json::value& entry,
                      ReassignmentPlan& plan) {
  const Result<TopicPartition> partition = file.partition(entry);
  if (!partition) return partition.error();
  const Result<std::vector<BrokerId>> replicas = replicas_in(file, entry, *partition);
  if (!replicas) return replicas.error();
  if (!plan.replicas.emplace(*partition, *replicas).second)
    return file.mistake_at(
        entry, "Partition reassignment contains duplicate topic partitions: " + partition->str());
  if (!entry.get_object().contains("log_dirs")) return {};
  const auto directories = file.array(entry, "log_dirs");
  if (!directories) return directories.error();
  if ((*directories)->size() != replicas->size())
    return file.mistake_at(
        entry, "Size of replicas list is different from size of log dirs list for partition " +
                   partition->str());
  for (size_t i = 0; i < replicas->size(); ++i) {
    const Result<std::string> directory = file.text((**directories)[i]);
    if (!directory) return directory.error();
    if (*directory != kAnyDirectory) plan.directories[{(*replicas)[i], *partition}] = *directory;
  }
  return {};
}

}  // namespace

Result<ReassignmentPlan> parse_reassignment_plan(const std::string& json) {
  const Result<JsonFile> file = JsonFile::parse(json);
  if (!file) return file.error();
  const auto entries = file->array(file->root(), "partitions");
  if (!entries) return entries.error();
  if ((*entries)->empty())
    return file->mistake_at(file->root(), "Partition reassignment list cannot be empty");
  ReassignmentPlan plan;
  for (const boost::json::value& entry : **entries)
    if (const Status added = add_plan_entry(*file, entry, plan); !added) return added.error();
  return plan;
}

std::string text_of(const ReplicaAssignments& assignments) {
  boost::json::array partitions;
  for (const auto& [partition, replicas] : assignments) {
    boost::json::array ids, directories;
    for (const BrokerId broker : replicas) {
      ids.emplace_back(broker.value);
      directories.emplace_back(kAnyDirectory);
    }
    partitions.push_back({{"topic", partition.topic},
                          {"partition", partition.partition.value},
                          {"replicas", std::move(ids)},
                          {"log_dirs", std::move(directories)}});
  }
  return boost::json::serialize(
      boost::json::object{{"version", 1}, {"partitions", std::move(partitions)}});
}

Result<std::set<std::string>> parse_topics_to_move(const std::string& json) {
  const Result<JsonFile> file = JsonFile::parse(json);
  if (!file) return file.error();
  const auto entries = file->array(file->root(), "topics");
  if (!entries) return entries.error();
  std::set<std::string> topics;
  for (const boost::json::value& entry : **entries) {
    const Result<std::string> topic = file->text(entry, "topic");
    if (!topic) return topic.error();
    if (!topics.insert(*topic).second)
      return file->mistake_at(entry,
                              "List of topics to reassign contains duplicate entries: " + *topic);
  }
  if (topics.empty())
    return file->mistake_at(
        file->root(), R"(The file names no topics: {"topics":[{"topic":"orders"}],"version":1})");
  return topics;
}

Moves moves_of(Moves under_way, const ReplicaAssignments& proposed,
               const ReplicaAssignments& current) {
  for (const auto& [partition, replicas] : proposed) {
    Move& move = under_way[partition];
    if (move.sources.empty() && current.contains(partition))
      move.sources.insert(current.at(partition).begin(), current.at(partition).end());
    move.destinations.clear();
    for (const BrokerId broker : replicas)
      if (!move.sources.contains(broker)) move.destinations.insert(broker);
  }
  return under_way;
}

std::map<std::string, ThrottledReplicaLists> throttled_replicas(const Moves& moves) {
  struct Parts {
    // Sorted as text, as Kafka's tool writes them.
    std::set<std::string> leaders, followers;
  };
  std::map<std::string, Parts> topics;
  for (const auto& [partition, move] : moves) {
    Parts& parts = topics[partition.topic];
    const std::string number = std::to_string(partition.partition.value) + ":";
    for (const BrokerId broker : move.sources)
      parts.leaders.insert(number + std::to_string(broker.value));
    for (const BrokerId broker : move.destinations)
      parts.followers.insert(number + std::to_string(broker.value));
  }
  std::map<std::string, ThrottledReplicaLists> throttled;
  for (const auto& [topic, parts] : topics)
    throttled[topic] = {joined(parts.leaders, ","), joined(parts.followers, ",")};
  return throttled;
}

}  // namespace quokka
