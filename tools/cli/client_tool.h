// The code that all tools which connect to brokers share. It turns the command line into a client,
// and the outcome into an exit code.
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
};

// The servers come from --bootstrap-server, or from the legacy options --zookeeper and
// --broker-list.
int run_client_tool(const ClientTool& tool, const std::vector<std::string>& arguments);

// Removes the command of a tool from its arguments and returns it, such as cluster-id of
// `kafka-cluster cluster-id --bootstrap-server ...`. Returns "" if none of the tool's commands is
// there.
std::string take_command(std::vector<std::string>& arguments, const ToolUsage& usage);

// Converts an error code in a response to a Status, with the broker's message if there is one. NONE
// is OK.
Status outcome_of(ErrorCode code, std::optional<std::string_view> message,
                  const std::string& about);

}  // namespace quokka
