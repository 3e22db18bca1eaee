// kafka-cluster: prints the cluster id and the brokers.
#include <algorithm>
#include <iostream>

#include "protocol/base/text_parts.h"
#include "protocol/messages/describe_cluster.h"
#include "tools/cli/client_tool.h"
#include "tools/cli/text_columns.h"
#include "tools/commands/tools.h"

namespace quokka {
namespace kafka_cluster_tool {
namespace {

ToolUsage usage() {
  return {
      "kafka-cluster",
      "Prints the cluster id, the endpoints of the brokers, or their API versions. The commands "
      "that unregister have no effect in a cluster with ZooKeeper.",
      {{"bootstrap-server", Argument::TEXT,
        "REQUIRED: The brokers to connect to, as a comma-separated list of host:port. Short form: "
        "-b."},
       {"command-config", Argument::TEXT,
        "Properties file with client configs, such as those for TLS and SASL. Short form: -c.",
        "config"},
       {"include-fenced-brokers", Argument::NONE,
        "For list-endpoints: also list fenced brokers. A cluster with ZooKeeper has none."},
       {"id", Argument::INTEGER, "The id of the broker to unregister. Short form: -i."}},
      {"cluster-id", "list-endpoints", "api-versions", "unregister", "unregister-controller"},
      true};
}

Status show_id(const Options&, BlockingClient& client) {
  const auto metadata = client.await_metadata();
  if (!metadata) return metadata.error();
  if (metadata->message.cluster_id)
    std::cout << "Cluster ID: " << *metadata->message.cluster_id << "\n";
  else
    std::cout << "No cluster ID found. The Kafka version is probably too old.\n";
  return {};
}

Status list_endpoints(const Options& options, BlockingClient& client) {
  DescribeClusterRequest request;
  request.include_fenced_brokers = options.has("include-fenced-brokers");
  const auto cluster = client.persist([&] {
    return client.call<DescribeClusterResponse>(client.any_broker(), request,
                                                DescribeClusterRequest::kVersionMax,
                                                request.include_fenced_brokers ? 2 : 0);
  });
  if (!cluster) return cluster.error();
  const DescribeClusterResponse& described = cluster->message;
  if (described.error_code != ErrorCode::NONE)
    return outcome_of(described.error_code, described.error_message, "");
  std::vector<std::vector<std::string>> rows;
  size_t rack_width = 0;
  for (const auto& broker : described.brokers) {
    rack_width = std::max(rack_width, broker.rack.value_or("").size());
    rows.push_back({std::to_string(broker.broker_id.value), std::string(broker.host),
                    std::to_string(broker.port), std::string(broker.rack.value_or("null")),
                    broker.is_fenced ? "fenced" : "unfenced", "broker"});
  }
  std::cout << text_of_columns({{"ID", 10},
                                {"HOST", 0, true},
                                {"PORT", 10},
                                {"RACK", rack_width == 0 ? 10 : rack_width},
                                {"STATE", 10},
                                {"ENDPOINT_TYPE", 15}},
                               rows);
  return {};
}

Status unregister_controller(const Options&, BlockingClient&) {
  std::cout << "The target cluster does not support the controller unregistration API.\n";
  return {};
}

// Prints Kafka's message. With ZooKeeper, a broker's registration ends with its session.
Status unregister(const Options&, BlockingClient&) {
  std::cout << "The target cluster does not support the broker unregistration API.\n";
  return {};
}

}  // namespace
}  // namespace kafka_cluster_tool

int kafka_cluster(const std::vector<std::string>& given) {
  namespace tool = kafka_cluster_tool;
  std::vector<std::string> arguments = given;
  const std::string command = take_command(arguments, tool::usage());
  for (std::string& word : arguments)
    for (const auto& [letter, name] :
         {std::pair{"-b", "--bootstrap-server"}, std::pair{"-c", "--command-config"},
          std::pair{"-i", "--id"}})
      if (word == letter) word = name;
  if (command.empty() && !arguments.empty() && arguments.front() != "--help" &&
      arguments.front() != "--version")
    return refuse_usage(tool::usage(),
                        "A command is missing: " + joined(tool::usage().commands, ", "));
  if (command == "api-versions") return kafka_broker_api_versions(arguments);
  return run_client_tool({tool::usage(), no_mistake,
                          command == "list-endpoints"          ? tool::list_endpoints
                          : command == "unregister"            ? tool::unregister
                          : command == "unregister-controller" ? tool::unregister_controller
                                                               : tool::show_id},
                         arguments);
}

}  // namespace quokka
