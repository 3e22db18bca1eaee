// kafka-cluster: prints the cluster id.
#include <iostream>

#include "tools/cli/client_tool.h"
#include "tools/commands/tools.h"

namespace quokka {
namespace kafka_cluster_tool {
namespace {

ToolUsage usage() {
  return {
      "kafka-cluster",
      "Prints the cluster id. The command unregister has no effect in a cluster with ZooKeeper.",
      {{"bootstrap-server", Argument::TEXT,
        "REQUIRED: The brokers to connect to, as a comma-separated list of host:port. Short form: "
        "-b."},
       {"config", Argument::TEXT,
        "Properties file with client configs, such as those for TLS and SASL. Short form: -c."},
       {"id", Argument::INTEGER, "The id of the broker to unregister. Short form: -i."}},
      {"cluster-id", "unregister"},
      true};
}

Status show_id(const Options&, BlockingClient& client) {
  const auto metadata =
      client.persist([&] { return client.metadata(std::vector<std::string>(), false); });
  if (!metadata) return metadata.error();
  if (metadata->message.cluster_id)
    std::cout << "Cluster ID: " << *metadata->message.cluster_id << "\n";
  else
    std::cout << "No cluster ID found. The Kafka version is probably too old.\n";
  return {};
}

// Prints Kafka's message. With ZooKeeper, a broker's registration ends with its session.
Status unregister(const Options&, BlockingClient&) {
  std::cout << "The target cluster does not support the broker unregistration API.\n";
  return {};
}

int start(const std::vector<std::string>& given) {
  std::vector<std::string> arguments = given;
  const std::string command = take_command(arguments, usage());
  for (std::string& word : arguments)
    for (const auto& [letter, name] : {std::pair{"-b", "--bootstrap-server"},
                                       std::pair{"-c", "--config"}, std::pair{"-i", "--id"}})
      if (word == letter) word = name;
  if (command.empty() && !arguments.empty() && arguments.front() != "--help" &&
      arguments.front() != "--version")
    return refuse_usage(usage(), "A command is missing: cluster-id or unregister");
  return run_client_tool({usage(), [](const Options&) { return std::optional<std::string>(); },
                          command == "unregister" ? unregister : show_id, "config"},
                         arguments);
}

}  // namespace
}  // namespace kafka_cluster_tool

int kafka_cluster(const std::vector<std::string>& arguments) {
  return kafka_cluster_tool::start(arguments);
}

}  // namespace quokka
