// kafka-log-dirs: prints the contents of the brokers' log directories as one line of JSON.
#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <iostream>
#include <set>

#include "protocol/base/text_parts.h"
#include "protocol/messages/describe_log_dirs.h"
#include "tools/cli/client_tool.h"
#include "tools/commands/tools.h"

namespace quokka {
namespace kafka_log_dirs_tool {
namespace {

ToolUsage usage() {
  return {"kafka-log-dirs",
          "Prints the disk usage of each partition in the log directories of brokers.",
          {bootstrap_server_option(),
           command_config_option(),
           {"describe", Argument::NONE, "REQUIRED: Describe the log directories."},
           {"topic-list", Argument::TEXT, "Comma-separated topics. Default: all topics."},
           {"broker-list", Argument::TEXT, "Comma-separated broker ids. Default: all brokers."}}};
}

std::optional<std::string> mistake_in(const Options& options) {
  for (const char* required : {"bootstrap-server", "describe"})
    if (!options.has(required))
      return "Missing required argument \"[" + std::string(required) + "]\"";
  const std::string brokers = options.text_or("broker-list", "");
  for (const std::string_view each : between_commas(brokers))
    if (!number_in<int32_t>(each))
      return "--broker-list " + brokers + ": '" + std::string(each) + "' is no broker id";
  return std::nullopt;
}

// Scripts look for Java's class names.
boost::json::value error_of(ErrorCode code) {
  if (code == ErrorCode::NONE) return nullptr;
  if (code == ErrorCode::KAFKA_STORAGE_ERROR)
    return "org.apache.kafka.common.errors.KafkaStorageException";
  return boost::json::string(name(code));
}

boost::json::object describe(const DescribeLogDirsResponse::DescribeLogDirsResult& directory,
                             const std::set<std::string, std::less<>>& topics) {
  boost::json::array partitions;
  for (const auto& topic : directory.topics) {
    if (!topics.empty() && !topics.contains(topic.name)) continue;
    for (const auto& partition : topic.partitions) {
      partitions.push_back({{"partition", std::string(topic.name) + "-" +
                                              std::to_string(partition.partition_index.value)},
                            {"size", partition.partition_size},
                            {"offsetLag", partition.offset_lag},
                            {"isFuture", partition.is_future_key}});
      // Only the leader of a tiered partition reports these. Kafka's tool does not have them.
      boost::json::object& added = partitions.back().as_object();
      if (partition.remote_size >= 0) added["remoteSize"] = partition.remote_size;
      if (partition.upload_lag_bytes >= 0) added["uploadLagBytes"] = partition.upload_lag_bytes;
    }
  }
  boost::json::object described{{"partitions", std::move(partitions)},
                                {"error", error_of(directory.error_code)},
                                {"logDir", boost::json::string(directory.log_dir)}};
  // Kafka's tool leaves these out.
  if (directory.total_bytes >= 0) described["totalBytes"] = directory.total_bytes;
  if (directory.usable_bytes >= 0) described["usableBytes"] = directory.usable_bytes;
  return described;
}

Status run(const Options& options, BlockingClient& client) {
  const std::string topic_list = options.text_or("topic-list", ""),
                    broker_list = options.text_or("broker-list", "");
  std::set<std::string, std::less<>> topics;
  for (const std::string_view each : between_commas(topic_list)) topics.emplace(each);
  const auto metadata = client.await_metadata();
  if (!metadata) return metadata.error();
  std::set<int32_t> there, wanted;
  for (const auto& broker : metadata->message.brokers) there.insert(broker.node_id.value);
  for (const std::string_view each : between_commas(broker_list))
    wanted.insert(*number_in<int32_t>(each));
  const auto listed = [](const std::set<int32_t>& ids) {
    std::vector<std::string> texts;
    for (const int32_t id : ids) texts.push_back(std::to_string(id));
    return joined(texts, ",");
  };
  std::set<int32_t> missing;
  std::set_difference(wanted.begin(), wanted.end(), there.begin(), there.end(),
                      std::inserter(missing, missing.end()));
  if (!missing.empty())
    return invalid_request("The given brokers do not exist from --broker-list: " + listed(missing) +
                           ". Current existent brokers: " + listed(there));
  if (wanted.empty()) wanted = there;

  std::cout << "Querying brokers for log directories information\n" << std::flush;
  boost::json::array brokers;
  for (const int32_t id : wanted) {
    DescribeLogDirsRequest request;
    request.topics = std::nullopt;
    request.include_tiering = true;
    const auto answer = client.persist(
        [&] { return client.call<DescribeLogDirsResponse>(client.broker(BrokerId(id)), request); });
    if (const Status described = outcome_of(answer, "broker " + std::to_string(id)); !described)
      return described;
    boost::json::array directories;
    for (const auto& directory : answer->message.results)
      directories.push_back(describe(directory, topics));
    brokers.push_back({{"broker", id}, {"logDirs", std::move(directories)}});
  }
  std::cout << "Received log directory information from brokers " << listed(wanted) << "\n"
            << boost::json::serialize(
                   boost::json::object{{"brokers", std::move(brokers)}, {"version", 1}})
            << "\n";
  return {};
}

}  // namespace
}  // namespace kafka_log_dirs_tool

int kafka_log_dirs(const std::vector<std::string>& arguments) {
  namespace tool = kafka_log_dirs_tool;
  return run_client_tool({tool::usage(), tool::mistake_in, tool::run}, arguments);
}

}  // namespace quokka
