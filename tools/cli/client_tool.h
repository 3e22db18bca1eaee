// What the tools that ask brokers have in common: from the command line to a client, and from the
// outcome to the exit code.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/client/blocking_client.h"
#include "tools/cli/options.h"

namespace quokka {

struct ClientTool {
  ToolUsage usage;
  std::optional<std::string> (*mistake_in)(const Options&);
  Status (*run)(const Options&, BlockingClient&);
  const char* config_option = "command-config";
};

// The servers come from --bootstrap-server, or --zookeeper and --broker-list of old command lines.
int run_client_tool(const ClientTool& tool, const std::vector<std::string>& arguments);

// Removes the command of a tool from its arguments and returns it, such as cluster-id of
// `kafka-cluster cluster-id --bootstrap-server ...`. Returns "" if none of the tool's commands is
// there.
std::string take_command(std::vector<std::string>& arguments, const ToolUsage& usage);

// An error that a broker answered, in its words if it has any. Ok for NONE.
Status outcome_of(ErrorCode code, std::optional<std::string_view> message,
                  const std::string& about);

// Rows below a header, in columns as wide as they need, as Kafka's tools print them.
std::string text_of_table(const std::vector<std::string>& header,
                          const std::vector<std::vector<std::string>>& rows);

}  // namespace quokka
