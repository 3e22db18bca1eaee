// kafka-get-offsets: prints the start or end offsets of partitions, or their offsets for a
// timestamp.
#include <algorithm>
#include <iostream>
#include <map>

#include "protocol/base/text_parts.h"
#include "tools/cli/client_tool.h"
#include "tools/cli/topic_filter.h"
#include "tools/client/listed_offsets.h"
#include "tools/commands/tools.h"

namespace quokka {
namespace kafka_get_offsets_tool {
namespace {

ToolUsage usage() {
  return {
      "kafka-get-offsets",
      "Prints the offsets of partitions: the earliest, the latest, or the first at a timestamp.",
      {bootstrap_server_option(),
       command_config_option(),
       {"topic", Argument::TEXT, "The topic, or a regular expression. Default: all topics."},
       {"partitions", Argument::TEXT,
        "Comma-separated partition numbers. Default: all partitions."},
       {"topic-partitions", Argument::TEXT,
        "Instead of --topic and --partitions: topic1:1,topic2:0-3,topic3,topic4:5-,topic5:-3. The "
        "upper bound of a range is exclusive."},
       {"time", Argument::TEXT,
        "latest (default), earliest, max-timestamp, earliest-local, latest-tiered, "
        "earliest-pending-upload, or a timestamp in ms."},
       {"exclude-internal-topics", Argument::NONE, "Exclude internal topics."},
       {"broker-list", Argument::TEXT, "DEPRECATED: use --bootstrap-server."}}};
}

std::optional<int64_t> timestamp_of(const std::string& text) {
  constexpr std::pair<std::string_view, int64_t> kNames[] = {
      {"latest", -1},         {"earliest", -2},      {"max-timestamp", -3},
      {"earliest-local", -4}, {"latest-tiered", -5}, {"earliest-pending-upload", -6}};
  for (const auto& [name, timestamp] : kNames)
    if (text == name) return timestamp;
  return number_in(text);
}

std::optional<std::string> mistake_in(const Options& options) {
  if (options.has("topic-partitions") && (options.has("topic") || options.has("partitions")))
    return "--topic-partitions cannot be used with --topic or --partitions";
  if (const std::string time = options.text_or("time", "latest"); !timestamp_of(time))
    return "Malformed time argument " + time +
           ". Please use -1 or latest / -2 or earliest / -3 or max-timestamp / -4 or "
           "earliest-local / -5 or latest-tiered / -6 or earliest-pending-upload, or a specified "
           "long "
           "format timestamp";
  const std::string partitions = options.text_or("partitions", "");
  for (const std::string_view each : between_commas(partitions))
    if (!number_in<int32_t>(each))
      return "--partitions expects a comma separated list of numeric partition ids, but "
             "received: " +
             partitions;
  return std::nullopt;
}

// Selects partitions of the topics that match a filter.
struct Wish {
  TopicFilter topics;
  int32_t first = 0, end = INT32_MAX;
  std::vector<int32_t> only;  // if not empty, only these partitions are selected

  bool wants(int32_t partition) const {
    return partition >= first && partition < end &&
           (only.empty() || std::find(only.begin(), only.end(), partition) != only.end());
  }
};

// Parses a selection such as "topic:0-3". Each part may be missing.
Result<Wish> wish_in(std::string_view text) {
  const size_t colon = text.rfind(':');
  const std::string topic(text.substr(0, colon));
  const Result<TopicFilter> filter = TopicFilter::of_regex(topic.empty() ? ".*" : topic);
  if (!filter) return filter.error();
  Wish wish{*filter, 0, INT32_MAX, {}};
  const std::string_view numbers = colon == std::string_view::npos ? "" : text.substr(colon + 1);
  if (numbers.empty()) return wish;
  const size_t dash = numbers.find('-');
  const std::string_view from = numbers.substr(0, dash),
                         to = dash == std::string_view::npos ? "" : numbers.substr(dash + 1);
  const std::optional<int32_t> first = from.empty() ? 0 : number_in<int32_t>(from),
                               end = to.empty() ? INT32_MAX : number_in<int32_t>(to);
  if (!first || !end) return invalid_request("Invalid rule specification: " + std::string(text));
  wish.first = *first;
  wish.end = dash == std::string_view::npos ? *first + 1 : *end;
  return wish;
}

Result<std::vector<Wish>> wishes_in(const Options& options) {
  std::vector<Wish> wishes;
  if (const auto list = options.text("topic-partitions")) {
    for (const std::string_view each : between_commas(*list)) {
      Result<Wish> wish = wish_in(each);
      if (!wish) return wish.error();
      wishes.push_back(*std::move(wish));
    }
    return wishes;
  }
  const Result<TopicFilter> filter = TopicFilter::of_list(options.text_or("topic", ".*"));
  if (!filter) return filter.error();
  Wish wish{*filter, 0, INT32_MAX, {}};
  const std::string partitions = options.text_or("partitions", "");
  for (const std::string_view each : between_commas(partitions))
    wish.only.push_back(*number_in<int32_t>(each));
  wishes.push_back(std::move(wish));
  return wishes;
}

Status run(const Options& options, BlockingClient& client) {
  const Result<std::vector<Wish>> wishes = wishes_in(options);
  if (!wishes) return wishes.error();
  const auto metadata = client.await_metadata(std::nullopt);
  if (!metadata) return metadata.error();
  std::set<TopicPartition> chosen;
  for (const Wish& wish : *wishes) {
    const Result<std::set<std::string>> topics =
        wish.topics.topics_in(metadata->message, options.has("exclude-internal-topics"));
    if (!topics) return topics.error();
    for (const auto& topic : metadata->message.topics) {
      const std::string topic_name(topic.name.value_or(""));
      if (!topics->contains(topic_name)) continue;
      for (const auto& partition : topic.partitions)
        if (wish.wants(partition.partition_index.value))
          chosen.insert({topic_name, partition.partition_index});
    }
  }
  const std::vector<TopicPartition> wanted(chosen.begin(), chosen.end());
  if (wanted.empty())
    return invalid_request("Could not match any topic-partitions with the specified filters");
  const Result<ListedOffsets> offsets =
      listed_offsets(client, wanted, *timestamp_of(options.text_or("time", "latest")));
  if (!offsets) return offsets.error();
  // Sorted as text by topic and partition number, as in Kafka's tool.
  std::map<std::string, std::string> lines;
  for (const auto& [partition, offset] : *offsets) {
    if (!offset)
      warn("Skip getting offsets for topic-partition " + partition.str() +
           " due to error: " + offset.error().message);
    else if (offset->value >= 0)
      lines[partition.str()] = partition.topic + ":" + std::to_string(partition.partition.value) +
                               ":" + std::to_string(offset->value);
  }
  for (const auto& [partition, line] : lines) std::cout << line << "\n";
  return {};
}

}  // namespace
}  // namespace kafka_get_offsets_tool

int kafka_get_offsets(const std::vector<std::string>& arguments) {
  namespace tool = kafka_get_offsets_tool;
  return run_client_tool({tool::usage(), tool::mistake_in, tool::run}, arguments);
}

}  // namespace quokka
