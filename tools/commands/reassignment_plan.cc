#include "tools/commands/reassignment_plan.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

constexpr std::string_view kAnyDirectory = "any";

Result<boost::json::object> object_of(const std::string& json) {
  boost::system::error_code wrong;
  boost::json::value whole = boost::json::parse(json, wrong);
  if (wrong || !whole.is_object())
    return invalid_request("The input string is not a valid JSON" +
                           (wrong ? ": " + wrong.message() : std::string()));
  const boost::json::value* const version = whole.as_object().if_contains("version");
  if (version != nullptr && *version != 1)
    return invalid_request("Not supported version field value " + boost::json::serialize(*version));
  return std::move(whole.as_object());
}

// Returns an empty array if the key is missing. Sets `is_wrong` if the value is not an array.
const boost::json::array& array_in(const boost::json::object& object, const char* key,
                                   bool& is_wrong) {
  static const boost::json::array none;
  const boost::json::value* const value = object.if_contains(key);
  is_wrong = value != nullptr && !value->is_array();
  return value != nullptr && value->is_array() ? value->as_array() : none;
}

struct Entry {
  TopicPartition partition;
  std::vector<BrokerId> replicas;
  std::vector<std::string> directories;
};

Result<Entry> entry_of(const boost::json::value& value, const std::string& place) {
  const Error wrong = invalid_request(
      place + " needs the form {\"topic\":\"orders\",\"partition\":0,\"replicas\":[1,2]}");
  if (!value.is_object()) return wrong;
  const boost::json::object& object = value.as_object();
  const boost::json::value *const topic = object.if_contains("topic"), *const partition =
                                                                           object.if_contains(
                                                                               "partition");
  if (topic == nullptr || !topic->is_string() || partition == nullptr || !partition->is_int64())
    return wrong;
  Entry entry{{std::string(topic->as_string()),
               PartitionIndex(static_cast<int32_t>(partition->as_int64()))},
              {},
              {}};
  bool is_wrong = false;
  for (const boost::json::value& each : array_in(object, "replicas", is_wrong)) {
    if (!each.is_int64()) return wrong;
    entry.replicas.push_back(BrokerId(static_cast<int32_t>(each.as_int64())));
  }
  if (is_wrong) return wrong;
  if (entry.replicas.empty())
    return invalid_request("Partition replica list cannot be empty: " + entry.partition.str());
  for (const BrokerId broker : entry.replicas)
    if (std::count(entry.replicas.begin(), entry.replicas.end(), broker) > 1)
      return invalid_request(
          "Partition replica lists may not contain duplicate entries: " + entry.partition.str() +
          " contains multiple entries for " + std::to_string(broker.value));
  for (const boost::json::value& each : array_in(object, "log_dirs", is_wrong)) {
    if (!each.is_string()) return wrong;
    entry.directories.emplace_back(each.as_string());
  }
  if (is_wrong ||
      (object.contains("log_dirs") && entry.directories.size() != entry.replicas.size()))
    return invalid_request(
        "Size of replicas list is different from size of log dirs list for partition " +
        entry.partition.str());
  return entry;
}

}  // namespace

Result<ReassignmentPlan> parse_reassignment_plan(const std::string& json) {
  const Result<boost::json::object> object = object_of(json);
  if (!object) return object.error();
  ReassignmentPlan plan;
  bool is_wrong = false;
  const boost::json::array& partitions = array_in(*object, "partitions", is_wrong);
  if (is_wrong || partitions.empty())
    return invalid_request("Partition reassignment list cannot be empty");
  for (size_t i = 0; i < partitions.size(); ++i) {
    Result<Entry> entry = entry_of(partitions[i], "partitions[" + std::to_string(i) + "]");
    if (!entry) return entry.error();
    for (size_t at = 0; at < entry->directories.size(); ++at)
      if (entry->directories[at] != kAnyDirectory)
        plan.directories[{entry->replicas[at], entry->partition}] = entry->directories[at];
    if (!plan.replicas.emplace(entry->partition, std::move(entry->replicas)).second)
      return invalid_request("Partition reassignment contains duplicate topic partitions: " +
                             entry->partition.str());
  }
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
  const Result<boost::json::object> object = object_of(json);
  if (!object) return object.error();
  std::set<std::string> topics;
  bool is_wrong = false;
  for (const boost::json::value& each : array_in(*object, "topics", is_wrong)) {
    const boost::json::value* const topic =
        each.is_object() ? each.as_object().if_contains("topic") : nullptr;
    if (topic == nullptr || !topic->is_string())
      return invalid_request("\"topics\" needs the form [{\"topic\":\"orders\"}]");
    if (!topics.emplace(topic->as_string()).second)
      return invalid_request("List of topics to reassign contains duplicate entries: " +
                             std::string(topic->as_string()));
  }
  if (topics.empty())
    return invalid_request(
        "The file names no topics: {\"topics\":[{\"topic\":\"orders\"}],\"version\":1}");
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
