// The code that all tools which connect to brokers share. It turns the command line into a client,
// and the outcome into an exit code.
#pragma once

#include <functional>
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
  std::function<Status(const Options&, BlockingClient&)> run;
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

// The error of a call that failed, or else the outcome that its response has for the whole request.
template <class Response>
Status outcome_of(const Result<Answer<Response>>& answer, const std::string& about = "") {
  if (!answer) return answer.error();
  std::optional<std::string_view> message;
  if constexpr (requires { answer->message.error_message; })
    message = answer->message.error_message;
  return outcome_of(answer->message.error_code, message, about);
}

}  // namespace quokka
