// kafka-groups: lists the groups of all types.
#include <algorithm>
#include <iostream>

#include "tools/cli/client_tool.h"
#include "tools/cli/text_columns.h"
#include "tools/commands/group_listing.h"
#include "tools/commands/tools.h"

namespace quokka {
namespace kafka_groups_tool {
namespace {

ToolUsage usage() {
  return {"kafka-groups",
          "Lists the groups of all types.",
          {bootstrap_server_option(),
           command_config_option(),
           {"list", Argument::NONE, "REQUIRED: List the groups."},
           {"group-type", Argument::TEXT,
            "List only groups of this type: classic, consumer, share or streams."},
           {"protocol", Argument::TEXT,
            "List only groups with this protocol type, such as consumer or connect."},
           {"consumer", Argument::NONE, "List only consumer groups, with either protocol."},
           {"share", Argument::NONE, "List only share groups."},
           {"streams", Argument::NONE, "List only streams groups, which only Apache Kafka has."}}};
}

std::optional<std::string> mistake_in(const Options& options) {
  if (!options.has("list")) return "Command must include exactly one action: --list.";
  const std::string type = in_lower_case(options.text_or("group-type", "classic"));
  if (type != "classic" && type != "consumer" && type != "share" && type != "streams")
    return "--group-type must be a valid group type: classic, consumer, share or streams.";
  for (const char* filter : {"consumer", "share", "streams"})
    if (auto conflict =
            options.conflict(filter, {"group-type", "protocol", "consumer", "share", "streams"}))
      return conflict;
  return std::nullopt;
}

bool is_wanted(const Options& options, const GroupListing& group) {
  if (options.has("consumer"))
    return group.type == "consumer" || group.protocol == "consumer" || group.protocol.empty();
  for (const char* type : {"share", "streams"})
    if (options.has(type)) return group.type == type;
  return in_lower_case(options.text_or("group-type", group.type)) == group.type &&
         options.text_or("protocol", group.protocol) == group.protocol;
}

Status run(const Options& options, BlockingClient& client) {
  Result<std::vector<GroupListing>> groups = list_all_groups(client);
  if (!groups) return groups.error();
  std::erase_if(*groups, [&](const GroupListing& group) { return !is_wanted(options, group); });
  size_t width = 20;  // All columns have the same width.
  for (const GroupListing& group : *groups)
    width = std::max({width, group.id.size(), group.protocol.size()});
  const std::vector<TextColumn> columns(3, {"", width});
  std::cout << text_of_row(columns, {"GROUP", "TYPE", "PROTOCOL"}) << "\n";
  for (GroupListing& group : *groups) {
    if (!group.type.empty()) group.type[0] = static_cast<char>(std::toupper(group.type[0]));
    std::cout << text_of_row(columns, {group.id, group.type, group.protocol}) << " \n";
  }
  return {};
}

}  // namespace
}  // namespace kafka_groups_tool

int kafka_groups(const std::vector<std::string>& arguments) {
  return run_client_tool(
      {kafka_groups_tool::usage(), kafka_groups_tool::mistake_in, kafka_groups_tool::run},
      arguments);
}

}  // namespace quokka
