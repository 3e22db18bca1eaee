// kafka-delete-records: deletes the records of partitions before an offset.
#include <iostream>
#include <set>

#include "protocol/client/by_topic.h"
#include "protocol/messages/delete_records.h"
#include "tools/cli/client_tool.h"
#include "tools/cli/partition_list.h"
#include "tools/cli/tool_properties.h"
#include "tools/commands/tools.h"

namespace quokka {
namespace kafka_delete_records_tool {
namespace {

ToolUsage usage() {
  return {
      "kafka-delete-records",
      "Deletes the records before a given offset, by advancing the log start offset of partitions.",
      {bootstrap_server_option(),
       command_config_option(),
       {"offset-json-file", Argument::TEXT,
        "REQUIRED: JSON file with the offsets: "
        "{\"partitions\":[{\"topic\":\"foo\",\"partition\":1,\"offset\":1}],\"version\":1}. Offset "
        "-1 deletes all records."}}};
}

std::optional<std::string> mistake_in(const Options& options) {
  if (!options.has("offset-json-file")) return "Missing required argument \"[offset-json-file]\"";
  return std::nullopt;
}

using Offsets = std::map<TopicPartition, int64_t>;
using Outcomes = std::map<TopicPartition, Result<Offset>>;  // the new log start offsets

Error refusal(ErrorCode code, int64_t offset) {
  if (code != ErrorCode::OFFSET_OUT_OF_RANGE) return {code, std::string(name(code))};
  return {code, "There is no offset " + std::to_string(offset) +
                    " yet. To delete all records that are committed, write -1."};
}

// Makes one attempt for all partitions that have no final outcome yet.
Status attempt(BlockingClient& client, const Offsets& offsets, Outcomes& outcomes) {
  std::set<std::string> topics;
  for (const auto& [partition, offset] : offsets) topics.insert(partition.topic);
  const auto metadata =
      client.metadata(std::vector<std::string>(topics.begin(), topics.end()), false);
  if (!metadata) return metadata.error();
  std::map<TopicPartition, BrokerId> leaders;
  for (const auto& topic : metadata->message.topics)
    for (const auto& partition : topic.partitions)
      leaders[{std::string(topic.name.value_or("")), partition.partition_index}] =
          partition.leader_id;
  std::map<BrokerId, std::vector<TopicPartition>> by_leader;
  for (const auto& [partition, offset] : offsets) {
    if (outcomes.contains(partition)) continue;
    const auto leader = leaders.find(partition);
    if (leader == leaders.end())
      outcomes.emplace(partition, Error{ErrorCode::UNKNOWN_TOPIC_OR_PARTITION,
                                        "This server does not host this topic-partition."});
    else if (leader->second.value < 0)
      return Error{ErrorCode::LEADER_NOT_AVAILABLE, partition.str() + " has no leader"};
    else
      by_leader[leader->second].push_back(partition);
  }
  using Topic = DeleteRecordsRequest::DeleteRecordsTopic;
  for (const auto& [leader, partitions] : by_leader) {
    ByTopic<Topic, Topic::DeleteRecordsPartition> wanted(
        partitions, &Topic::name, &Topic::partitions, [&](const TopicPartition& each) {
          return Topic::DeleteRecordsPartition{each.partition, Offset(offsets.at(each))};
        });
    DeleteRecordsRequest request;
    request.topics = wanted.topics;
    request.timeout_ms = client.settings().request_timeout_ms();
    const auto answer = client.call<DeleteRecordsResponse>(client.broker(leader), request);
    if (!answer) return answer.error();
    for (const auto& topic : answer->message.topics) {
      for (const auto& partition : topic.partitions) {
        const TopicPartition named{std::string(topic.name), partition.partition_index};
        if (partition.error_code == ErrorCode::NONE)
          outcomes.emplace(named, partition.low_watermark);
        else if (is_retriable(partition.error_code))
          return outcome_of(partition.error_code, std::nullopt, named.str());
        else
          outcomes.emplace(named, refusal(partition.error_code, offsets.at(named)));
      }
    }
  }
  return {};
}

Status run(const Options& options, BlockingClient& client) {
  const Result<std::string> json =
      text_of_file("offset-json-file", *options.text("offset-json-file"));
  if (!json) return json.error();
  const Result<Offsets> offsets = parse_partition_list(*json, true);
  if (!offsets)
    return invalid_request(*options.text("offset-json-file") + ": " + offsets.error().message);
  std::cout << "Executing records delete operation\n" << std::flush;
  Outcomes outcomes;
  if (const Status done = client.persist([&] { return attempt(client, *offsets, outcomes); });
      !done)
    return done;
  std::cout << "Records delete operation completed:\n";
  size_t failed = 0;
  for (const auto& [partition, outcome] : outcomes) {
    if (outcome)
      std::cout << "partition: " << partition << "\tlow_watermark: " << outcome->value << "\n";
    else
      std::cout << "partition: " << partition << "\terror: " << outcome.error().message << "\n",
          ++failed;
  }
  if (failed > 0)
    return invalid_request("the records of " + std::to_string(failed) +
                           " partitions were not deleted");
  return {};
}

}  // namespace
}  // namespace kafka_delete_records_tool

int kafka_delete_records(const std::vector<std::string>& arguments) {
  namespace tool = kafka_delete_records_tool;
  return run_client_tool({tool::usage(), tool::mistake_in, tool::run}, arguments);
}

}  // namespace quokka
