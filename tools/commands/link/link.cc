// link: creates, follows and ends the links through which this cluster mirrors other clusters.
#include <iostream>

#include "coord/link/link_json.h"
#include "protocol/base/text_parts.h"
#include "protocol/base/unit_text.h"
#include "protocol/base/untrusted_text.h"
#include "tools/cli/client_tool.h"
#include "tools/cli/tool_properties.h"
#include "tools/commands/link/link_client.h"
#include "tools/commands/link/link_options.h"
#include "tools/commands/link/link_text.h"
#include "tools/commands/link/source_config.h"
#include "tools/commands/tools.h"

namespace quokka {
namespace cluster_link_tool {
namespace {

using links::LinkCommand;
using links::LinksReport;

constexpr Duration kRepeatInterval = Duration::millis(250), kLineInterval = Duration::seconds(2);
// Without --wait, a command says what it waits for only after this time.
constexpr Duration kSilentFor = Duration::seconds(10);

Status show_status(const LinkInvocation& invocation, BlockingClient& client) {
  using Detail = links::LinkQuery::Detail;
  const Result<LinksReport> report = query_links(
      client, {invocation.name, invocation.lists_partitions ? Detail::partitions : Detail::topics});
  if (!report) return report.error();
  std::cout << (invocation.prints_json ? json_of(*report) + "\n"
                                       : link_status_text(*report, invocation.lists_partitions));
  if (!invocation.checks) return {};
  // Without --name, a link that has ended in order does not count.
  for (const links::LinkReport& link : report->links)
    if (!link.is_protected && (link.state <= links::LinkState::paused || !link.gaps.empty()))
      return invalid_request("Link " + link.name + " is not protected.");
  if (std::ranges::any_of(report->links, &links::LinkReport::is_protected)) return {};
  return invalid_request("No topic is protected in this cluster, because it has no mirrors.");
}

Status add_security(const Options& options, LinkCommand& command) {
  if (!options.has("source-config")) return {};
  const Result<Properties> properties = client_properties_of(options, "source-config", "");
  if (!properties) return properties.error();
  Result<SourceConfigFile> file = source_security_of(*properties);
  if (!file) return Error{file.code(), "--source-config: " + file.error().message};
  if (!file->ignored_keys.empty())
    warn("A link does not use these keys of --source-config: " + joined(file->ignored_keys, ", "));
  command.changes.security = std::move(file->security);
  return {};
}

Result<LinksReport> send_command(const LinkInvocation& invocation, const LinkCommand& command,
                                 const std::string& waits_for, BlockingClient& client) {
  Result<LinksReport> report = command_link(client, command, invocation.deadline);
  if (report || !invocation.deadline || !invocation.timeout || client.now() < *invocation.deadline)
    return report;
  if (report.error().authentication == AuthenticationFailure::no_credential) return report;
  return Error{ErrorCode::REQUEST_TIMED_OUT,
               "The command is not complete after " + duration_text(*invocation.timeout) + ". " +
                   waits_for + " Run the command again when that is resolved."};
}

// Repeats the command until it is complete. The result has the first steps that were reported.
Result<LinksReport> complete(const LinkInvocation& invocation, LinkCommand command,
                             LinksReport report, BlockingClient& client) {
  const MonoTime began = client.now();
  MonoTime next_line = invocation.shows_progress ? began : began + kSilentFor;
  std::string shown;
  command.is_repeated = true;
  command.changes = {};
  while (!report.waits_for.empty()) {
    if (client.now() >= next_line && report.waits_for != shown) {
      shown = report.waits_for;
      next_line = client.now() + kLineInterval;
      (invocation.prints_json ? std::cerr : std::cout)
          << "Waiting. " << escape_controls(trimmed(shown)) << "\n"
          << std::flush;
    }
    client.pause(kRepeatInterval);
    Result<LinksReport> next = send_command(invocation, command, report.waits_for, client);
    if (!next) return next;
    if (!report.steps.empty()) next->steps = report.steps;
    report = *std::move(next);
  }
  return report;
}

Status run_command(const LinkInvocation& invocation, const LinkCommand& command,
                   BlockingClient& client) {
  const Result<LinksReport> first =
      send_command(invocation, command,
                   "The controller has not responded, or waits for a broker, ZooKeeper or the "
                   "source. `quokka link status` shows whether it has begun.",
                   client);
  if (!first) return first.error();
  if (!invocation.prints_json) std::cout << link_plan_text(*first) << std::flush;
  Result<LinksReport> last =
      invocation.waits ? complete(invocation, command, *first, client) : first;
  if (!last) return last.error();
  // A deletion reports only the mirrors that it has failed over itself.
  if (command.action == links::LinkAction::remove) last->selected_topics = first->selected_topics;
  for (const std::string& warning : first->warnings)
    if (!std::ranges::contains(last->warnings, warning)) last->warnings.push_back(warning);
  if (invocation.prints_json) std::cout << json_of(*last) << "\n";
  std::ostream& notes = invocation.prints_json ? std::cerr : std::cout;
  for (const std::string& warning : last->warnings)
    if (!std::ranges::contains(first->warnings, warning)) warn(warning);
  if (invocation.waits && command.action == links::LinkAction::create && !last->links.empty() &&
      last->links.front().mirrors.empty())
    return invalid_request("Link " + command.name +
                           " is stored, but mirrors no topic yet. If that is a mistake, use "
                           "`quokka link alter` or `delete`.");
  if (!command.is_executed)
    notes << "\nNothing has been changed. To make this change, add --execute.\n";
  else if (!invocation.waits)
    notes << "\nThe change is stored. `quokka link status` shows its progress.\n";
  else if (!invocation.prints_json)
    notes << "\n" << link_result_text(command, *last);
  return {};
}

Status run(const std::string& verb, const Options& options, BlockingClient& client) {
  Result<LinkInvocation> invocation = link_invocation(verb, options);
  if (!invocation) return invocation.error();
  if (const std::optional<Duration> timeout = invocation->timeout)
    client.set_deadline(invocation->deadline.emplace(client.now() + *timeout));
  if (!invocation->command) return show_status(*invocation, client);
  LinkCommand command = invocation->command.value_or(LinkCommand());
  if (Status read = add_security(options, command); !read) return read;
  return run_command(*invocation, command, client);
}

}  // namespace
}  // namespace cluster_link_tool

int cluster_link(const std::vector<std::string>& arguments) {
  const ToolUsage usage = link_usage();
  std::vector<std::string> rest = arguments;
  const std::string verb = take_command(rest, usage);
  // The checks of the options depend on the command word, so they run before the client starts.
  Options options;
  if (const std::optional<int> code = take_options(usage, rest, no_mistake, options)) return *code;
  if (const Result<LinkInvocation> checked = link_invocation(verb, options); !checked)
    return refuse_usage(usage, checked.error().message);
  const auto run_tool = [&verb](const Options& parsed, BlockingClient& client) {
    return cluster_link_tool::run(verb, parsed, client);
  };
  return run_client_tool({usage, no_mistake, run_tool}, rest);
}

}  // namespace quokka
