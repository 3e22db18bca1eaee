// kafka-leader-election: triggers preferred leader elections, or unclean elections for partitions
// without a leader.
#include <algorithm>
#include <iostream>

#include "protocol/base/text_parts.h"
#include "protocol/client/by_topic.h"
#include "protocol/messages/elect_leaders.h"
#include "tools/cli/client_tool.h"
#include "tools/cli/old_zookeeper.h"
#include "tools/cli/partition_list.h"
#include "tools/cli/tool_properties.h"
#include "tools/commands/tools.h"

namespace quokka {
namespace kafka_leader_election_tool {
namespace {

constexpr std::string_view kTypes[] = {"PREFERRED", "UNCLEAN"};  // indexed by election type

ToolUsage usage() {
  return {
      "kafka-leader-election",
      "Starts a preferred or an unclean leader election for partitions.",
      {bootstrap_server_option(),
       command_config_option("admin.config"),
       {"election-type", Argument::TEXT,
        "REQUIRED: preferred, or unclean for partitions without a live in-sync replica. An unclean "
        "election can lose records."},
       {"all-topic-partitions", Argument::NONE,
        "Elect leaders for all eligible partitions. This option, --topic or --path-to-json-file is "
        "REQUIRED."},
       {"topic", Argument::TEXT, "The topic of the partition. Needs --partition."},
       {"partition", Argument::INTEGER, "The partition number. Needs --topic."},
       {"path-to-json-file", Argument::TEXT,
        "JSON file with the partitions: {\"partitions\":[{\"topic\":\"foo\",\"partition\":1}]}"}}};
}

std::optional<int8_t> type_in(const Options& options) {
  std::string text = options.text_or("election-type", "");
  std::transform(text.begin(), text.end(), text.begin(),
                 [](unsigned char c) { return static_cast<char>(std::toupper(c)); });
  const auto found = std::find(std::begin(kTypes), std::end(kTypes), text);
  return found == std::end(kTypes) ? std::nullopt
                                   : std::optional(static_cast<int8_t>(found - std::begin(kTypes)));
}

std::optional<std::string> mistake_in(const Options& options) {
  if (!options.has("election-type")) return "Missing required option(s): election-type";
  if (!type_in(options))
    return "--election-type " + *options.text("election-type") +
           ": it must be preferred or unclean";
  if (options.has("topic") + options.has("all-topic-partitions") +
          options.has("path-to-json-file") !=
      1)
    return "One and only one of the following options is required: topic, all-topic-partitions, "
           "path-to-json-file";
  if (options.has("topic") != options.has("partition"))
    return "--topic and --partition are needed together";
  return std::nullopt;
}

Status run(const Options& options, BlockingClient& client) {
  std::vector<TopicPartition> partitions;
  if (options.has("topic"))
    partitions.push_back({*options.text("topic"),
                          PartitionIndex(static_cast<int32_t>(*options.number("partition")))});
  if (const auto path = options.text("path-to-json-file")) {
    const Result<std::string> json = text_of_file("path-to-json-file", *path);
    if (!json) return json.error();
    const auto listed = parse_partition_list(*json, false);
    if (!listed) return invalid_request(*path + ": " + listed.error().message);
    for (const auto& [partition, offset] : *listed) partitions.push_back(partition);
  }
  using Topic = ElectLeadersRequest::TopicPartitions;
  ByTopic<Topic, PartitionIndex> wanted(partitions, &Topic::topic, &Topic::partitions,
                                        [](const TopicPartition& each) { return each.partition; });
  ElectLeadersRequest request;
  request.election_type = *type_in(options);
  request.timeout_ms = client.settings().request_timeout_ms();
  if (options.has("all-topic-partitions"))
    request.topic_partitions = std::nullopt;
  else
    request.topic_partitions = Array(wanted.topics);
  const auto answer = client.call_controller<ElectLeadersResponse>(request);
  if (const Status done = outcome_of(answer, "no leader was elected"); !done) return done;

  const std::string type(kTypes[*type_in(options)]);
  std::vector<std::string> elected, not_needed, failed;
  for (const auto& topic : answer->message.replica_election_results) {
    for (const auto& result : topic.partition_result) {
      const std::string partition =
          std::string(topic.topic) + "-" + std::to_string(result.partition_id.value);
      if (result.error_code == ErrorCode::NONE)
        elected.push_back(partition);
      else if (result.error_code == ErrorCode::ELECTION_NOT_NEEDED)
        not_needed.push_back(partition);
      else
        failed.push_back(
            "Error completing leader election (" + type + ") for partition: " +
            outcome_of(result.error_code, result.error_message, partition).error().message);
    }
  }
  if (!elected.empty())
    std::cout << "Successfully completed leader election (" << type << ") for partitions "
              << joined(elected, ", ") << "\n";
  if (!not_needed.empty())
    std::cout << "Valid replica already elected for partitions " << joined(not_needed, ", ")
              << "\n";
  for (const std::string& each : failed) std::cout << each << "\n";
  if (!failed.empty())
    return invalid_request(std::to_string(failed.size()) + " replica(s) could not be elected");
  return {};
}

ToolUsage usage_of_preferred() {
  return {"kafka-preferred-replica-election",
          "Makes the preferred replicas the leaders of their partitions. Kafka 2.4 replaced this "
          "tool with kafka-leader-election.",
          {bootstrap_server_option(),
           {"zookeeper", Argument::TEXT,
            "DEPRECATED: use --bootstrap-server. The ZooKeeper ensemble in which the brokers are "
            "looked up."},
           {"admin.config", Argument::TEXT,
            "Properties file with client configs, such as those for TLS and SASL."},
           {"path-to-json-file", Argument::TEXT,
            "JSON file with the partitions: "
            "{\"partitions\":[{\"topic\":\"foo\",\"partition\":1}]}. Default: all partitions."}}};
}

int start_preferred(const std::vector<std::string>& arguments) {
  Options options;
  const auto mistake = [](const Options& given) {
    const bool has_servers = given.has("bootstrap-server") || given.has("zookeeper");
    return has_servers
               ? std::nullopt
               : std::optional<std::string>("Missing required argument \"[bootstrap-server]\"");
  };
  if (const auto code = take_options(usage_of_preferred(), arguments, mistake, options))
    return *code;
  const Result<std::string> servers = servers_of(options);
  if (!servers) return refuse(servers.error());
  std::vector<std::string> words{"--election-type", "preferred", "--bootstrap-server", *servers};
  for (const char* option : {"admin.config", "path-to-json-file"})
    if (const auto value = options.text(option))
      words.insert(words.end(), {"--" + std::string(option), *value});
  if (!options.has("path-to-json-file")) words.emplace_back("--all-topic-partitions");
  return kafka_leader_election(words);
}

}  // namespace
}  // namespace kafka_leader_election_tool

int kafka_leader_election(const std::vector<std::string>& arguments) {
  namespace tool = kafka_leader_election_tool;
  return run_client_tool({tool::usage(), tool::mistake_in, tool::run}, arguments);
}
int kafka_preferred_replica_election(const std::vector<std::string>& arguments) {
  return kafka_leader_election_tool::start_preferred(arguments);
}

}  // namespace quokka
