// Kafka's tools for KRaft clusters. They implement the commands that make sense with ZooKeeper, and
// print a clear message for the others.
#include <algorithm>
#include <iostream>
#include <random>

#include "protocol/base/uuid.h"
#include "tools/cli/client_tool.h"
#include "tools/commands/tools.h"

namespace quokka {
namespace kraft_tools {
namespace {

ToolUsage quorum_usage() {
  return {"kafka-metadata-quorum",
          "In Kafka, describes the metadata quorum of a KRaft cluster. A cluster with ZooKeeper "
          "has none, so this tool fails and names the controller.",
          {bootstrap_server_option(),
           command_config_option(),
           {"status", Argument::NONE, "Accepted for compatibility, and ignored."},
           {"replication", Argument::NONE, "Accepted for compatibility, and ignored."},
           {"human-readable", Argument::NONE, "Accepted for compatibility, and ignored."}},
          {"describe"}};
}

Status name_controller(const Options&, BlockingClient& client) {
  const auto metadata = client.await_metadata();
  if (!metadata) return metadata.error();
  const auto& brokers = metadata->message.brokers;
  const BrokerId id = metadata->message.controller_id;
  const auto controller = std::find_if(brokers.begin(), brokers.end(),
                                       [id](const auto& broker) { return broker.node_id == id; });
  const std::string who = controller == brokers.end()
                              ? "It has no controller at the moment."
                              : "Its controller is broker " + std::to_string(id.value) + " (" +
                                    std::string(controller->host) + ":" +
                                    std::to_string(controller->port) + ").";
  return invalid_request("This cluster is coordinated by ZooKeeper and has no metadata quorum. " +
                         who);
}

ToolUsage storage_usage() {
  return {
      "kafka-storage",
      "Prints a new cluster id with random-uuid. The other commands apply only to KRaft clusters.",
      {{"config", Argument::TEXT, "Accepted for compatibility, and ignored."},
       {"cluster-id", Argument::TEXT, "Accepted for compatibility, and ignored."},
       {"ignore-formatted", Argument::NONE, "Accepted for compatibility, and ignored."}},
      {"random-uuid", "info", "format"}};
}

Uuid random_uuid() {
  std::random_device device;
  const auto bits = [&device] { return uint64_t{device()} << 32 | device(); };
  Uuid id;
  do id = Uuid::from_random(bits(), bits());
  while (id.is_reserved() || id.str().starts_with("-"));
  return id;
}

}  // namespace
}  // namespace kraft_tools

int kafka_metadata_quorum(const std::vector<std::string>& given) {
  namespace tool = kraft_tools;
  std::vector<std::string> arguments = given;
  take_command(arguments, tool::quorum_usage());
  return run_client_tool({tool::quorum_usage(), no_mistake, tool::name_controller}, arguments);
}

int kafka_storage(const std::vector<std::string>& given) {
  namespace tool = kraft_tools;
  std::vector<std::string> arguments = given;
  const std::string command = take_command(arguments, tool::storage_usage());
  if (command == "random-uuid") {
    std::cout << tool::random_uuid().str() << "\n";
    return 0;
  }
  if (!command.empty())
    return refuse(invalid_request("Brokers that ZooKeeper coordinates need no kafka-storage " +
                                  command + ": they make their log.dirs when they start."));
  Options options;
  if (const auto code = take_options(tool::storage_usage(), arguments, no_mistake, options))
    return *code;
  return refuse_usage(tool::storage_usage(), "A command is missing: random-uuid");
}

}  // namespace quokka
