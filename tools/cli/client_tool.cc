#include "tools/cli/client_tool.h"

#include <algorithm>
#include <iostream>

#include "tools/cli/client_settings.h"
#include "tools/cli/old_zookeeper.h"
#include "tools/cli/tool_properties.h"

namespace quokka {

int run_client_tool(const ClientTool& tool, const std::vector<std::string>& arguments) {
  Options options;
  if (const auto code = take_options(tool.usage, arguments, tool.mistake_in, options)) return *code;
  const Result<std::string> servers = servers_of(options);
  if (!servers)
    return servers.code() == ErrorCode::INVALID_REQUEST
               ? refuse_usage(tool.usage, servers.error().message)
               : refuse(servers.error());
  const Result<Properties> properties =
      client_properties_of(options, "command-config", "command-property");
  if (!properties) return refuse(properties.error());
  Result<BlockingClientSettings> settings = client_settings(*servers, *properties, tool.usage.tool);
  if (!settings) return refuse(settings.error());
  BlockingClient client(*std::move(settings), warn);
  const Status done = tool.run(options, client);
  std::cout << std::flush;
  if (!done) return refuse(done.error());
  return std::cout.good() ? 0 : 1;
}

std::string take_command(std::vector<std::string>& arguments, const ToolUsage& usage) {
  for (size_t i = 0; i < arguments.size(); ++i) {
    if (arguments[i].starts_with("-")) {
      // Skip the option's value, so that it is not mistaken for a command.
      const bool has_value_behind =
          !arguments[i].contains('=') && arguments[i] != "--help" && arguments[i] != "--version";
      if (has_value_behind) ++i;
      continue;
    }
    if (std::find(usage.commands.begin(), usage.commands.end(), arguments[i]) ==
        usage.commands.end())
      continue;
    std::string command = std::move(arguments[i]);
    arguments.erase(arguments.begin() + static_cast<std::ptrdiff_t>(i));
    return command;
  }
  return {};
}

Status outcome_of(ErrorCode code, std::optional<std::string_view> message,
                  const std::string& about) {
  if (code == ErrorCode::NONE) return {};
  const std::string reason =
      message && !message->empty() ? std::string(*message) : std::string(name(code));
  return Error{code, about.empty() ? reason : about + ": " + reason};
}

}  // namespace quokka
