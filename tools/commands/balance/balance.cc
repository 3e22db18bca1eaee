// balance, decommission, maintenance and replication-factor: send a command to the balancer, print
// its report, and follow the work. The controller does the work, so it outlasts these tools.
#include <fmt/core.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <iostream>

#include "coord/balance/balance_json.h"
#include "coord/causes/problem.h"
#include "protocol/base/topic_name.h"
#include "tools/cli/client_tool.h"
#include "tools/commands/balance/balance_options.h"
#include "tools/commands/balance/balance_verdict.h"
#include "tools/commands/balance/balancer_client.h"
#include "tools/commands/balance/progress_display.h"
#include "tools/commands/balance/report_text.h"
#include "tools/commands/own_configs.h"
#include "tools/commands/tools.h"

namespace quokka {
namespace balance_tool {
namespace {

constexpr Duration kPollInterval = Duration::millis(500);
// How long --wait tolerates a cluster without a reachable controller.
constexpr Duration kOutageMax = Duration::seconds(300);

// 0 if standard output is not a terminal.
size_t terminal_columns() {
  if (::isatty(STDOUT_FILENO) == 0) return 0;
  winsize size{};
  return ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col : 80;
}

// The handler exits by itself, because a request to a broker that hangs cannot be interrupted.
void exit_on_interruption() {
  const auto leave = [](int signal) {
    constexpr std::string_view kMessage =
        "\nStopped waiting. The balancer continues; quokka balance --status shows its work.\n";
    [[maybe_unused]] const ssize_t written =
        ::write(STDERR_FILENO, kMessage.data(), kMessage.size());
    ::_exit(128 + signal);
  };
  std::signal(SIGINT, leave);
  std::signal(SIGTERM, leave);
}

void print(const BalanceInvocation& invocation, const BalanceReport& report) {
  std::cout << (invocation.prints_json ? json_of(report) + "\n" : report_text(report))
            << std::flush;
}

// Retries through failovers, and warns once for each outage.
Result<BalanceReport> poll(BlockingClient& client, const ProgressDisplay& display) {
  const MonoTime end = client.now() + std::max(kOutageMax, client.settings().api_timeout);
  for (bool is_first = true;; is_first = false) {
    client.pause(kPollInterval);
    Result<BalanceReport> status = query_balancer_once(client, BalanceQuery::status);
    if (status) return status;
    std::cout << display.erase() << std::flush;
    if (!is_retriable(status.code())) return status;
    if (client.now() >= end)
      return Error{status.code(), status.error().message +
                                      ". The work continues once the cluster has a controller; "
                                      "follow it with quokka balance --status --wait."};
    if (is_first)
      warn(status.error().message + "; trying again for " + duration_text(end - client.now()));
  }
}

Status follow(const BalanceInvocation& invocation, BalanceReport report, BlockingClient& client) {
  exit_on_interruption();
  const bool prints_text = !invocation.prints_json;
  if (prints_text) std::cout << report_text(report) << "\n" << std::flush;
  ProgressDisplay display(prints_text ? terminal_columns() : 0);
  auto verdict = wait_verdict(invocation.command, report);
  const bool has_ended_at_once = verdict.has_value();
  while (!verdict) {
    if (prints_text) std::cout << display.on_report(report, client.now()) << std::flush;
    Result<BalanceReport> status = poll(client, display);
    if (!status) return status.error();
    report = *std::move(status);
    verdict = wait_verdict(invocation.command, report);
  }
  std::cout << display.erase();
  if (!prints_text)
    print(invocation, report);
  else if (!has_ended_at_once)
    std::cout << "\n" << report_text(report) << "\n";
  if (!verdict->ok()) return verdict->error();
  if (prints_text) std::cout << verdict->value() << "\n";
  return {};
}

// Brokers create these topics with a min.insync.replicas of their own, which is 1 in a small
// cluster. Neither more replicas nor a new default for the brokers raises it.
void warn_of_low_min_isr(const BalanceCommand& command, BlockingClient& client) {
  if (command.action != BalanceAction::replication_factor || command.replication_factor < 3) return;
  for (const std::string_view name : {kTransactionStateTopic, kShareGroupStateTopic}) {
    const std::string topic(name);
    if (!std::ranges::contains(command.topic_patterns, topic)) continue;
    Result<ConfigValues> configs = own_configs(client, ConfigOwner::of(topic));
    if (!configs || (*configs)["min.insync.replicas"] != "1") continue;
    warn(fmt::format(
        "{0} keeps its own min.insync.replicas=1. Once its new replicas are in sync, run "
        "kafka-configs.sh --alter --entity-type topics --entity-name {0} --add-config "
        "min.insync.replicas=2",
        topic));
  }
}

Status run(const BalanceInvocation& invocation, BlockingClient& client) {
  const std::optional<BalanceCommand>& command = invocation.command;
  Result<BalanceReport> report =
      command ? command_balancer(client, *command) : query_balancer(client, BalanceQuery::status);
  if (!report) return report.error();
  const bool executes = command && command->execute;
  const Status accepted = executes ? check_accepted(*report) : Status();
  if (executes && accepted) warn_of_low_min_isr(*command, client);
  if (invocation.waits && accepted) return follow(invocation, *std::move(report), client);
  print(invocation, *report);
  if (!accepted || !command) return accepted;
  if (!executes) {
    (invocation.prints_json ? std::cerr : std::cout << "\n")
        << "Nothing has been changed. To make this change, add --execute.\n";
    return {};
  }
  if (!invocation.prints_json && report->progress.moves_left > 0)
    std::cout << "\nTo follow the work, run quokka balance --status --wait.\n";
  return check_not_blocked(*command, *report);
}

template <BalanceAction kTool>
int start(const std::vector<std::string>& arguments) {
  const auto mistake_in = [](const Options& options) -> std::optional<std::string> {
    const Result<BalanceInvocation> invocation = balance_invocation(kTool, options);
    return invocation ? std::nullopt : std::optional(invocation.error().message);
  };
  const auto run_tool = [](const Options& options, BlockingClient& client) {
    return run(*balance_invocation(kTool, options), client);
  };
  return run_client_tool({balance_usage(kTool), mistake_in, run_tool}, arguments);
}

}  // namespace
}  // namespace balance_tool

int balance(const std::vector<std::string>& arguments) {
  return balance_tool::start<BalanceAction::balance>(arguments);
}

int decommission(const std::vector<std::string>& arguments) {
  return balance_tool::start<BalanceAction::decommission>(arguments);
}

int maintenance(const std::vector<std::string>& arguments) {
  return balance_tool::start<BalanceAction::maintenance>(arguments);
}

int replication_factor(const std::vector<std::string>& arguments) {
  return balance_tool::start<BalanceAction::replication_factor>(arguments);
}

}  // namespace quokka
