#include "tools/cli/partition_list.h"

#include <boost/json/parse.hpp>
#include <optional>

namespace quokka {
namespace {

std::optional<int64_t> integer_at(const boost::json::object& object, const char* key) {
  const boost::json::value* const value = object.if_contains(key);
  return value != nullptr && value->is_int64() ? std::optional(value->as_int64()) : std::nullopt;
}

}  // namespace

Result<std::map<TopicPartition, int64_t>> parse_partition_list(const std::string& json,
                                                               bool with_offsets) {
  boost::system::error_code wrong;
  const boost::json::value whole = boost::json::parse(json, wrong);
  if (wrong || !whole.is_object())
    return invalid_request("The file is not a valid JSON object" +
                           (wrong ? ": " + wrong.message() : std::string()));
  const boost::json::object& object = whole.as_object();
  if (object.contains("version") && integer_at(object, "version") != 1)
    return invalid_request("Not supported version field value: it must be 1");
  const boost::json::value* const list = object.if_contains("partitions");
  if (list == nullptr || !list->is_array()) return invalid_request("Missing partitions field");
  std::map<TopicPartition, int64_t> partitions;
  for (const boost::json::value& each : list->as_array()) {
    const std::string place = "partitions[" + std::to_string(partitions.size()) + "]";
    if (!each.is_object()) return invalid_request(place + " is no object");
    const boost::json::value* const topic = each.as_object().if_contains("topic");
    const std::optional<int64_t> partition = integer_at(each.as_object(), "partition");
    const std::optional<int64_t> offset =
        with_offsets ? integer_at(each.as_object(), "offset") : -1;
    if (topic == nullptr || !topic->is_string() || !partition || *partition < 0 ||
        *partition > INT32_MAX || !offset)
      return invalid_request(place + " needs a \"topic\", a \"partition\"" +
                             (with_offsets ? " and an \"offset\"" : ""));
    const TopicPartition named{std::string(topic->as_string()),
                               PartitionIndex(static_cast<int32_t>(*partition))};
    if (!partitions.emplace(named, *offset).second)
      return invalid_request("The file contains duplicate topic partitions: " + named.str());
  }
  return partitions;
}

}  // namespace quokka
