#include "tools/commands/balance/balance_verdict.h"

#include <fmt/core.h>

#include <algorithm>

#include "coord/balance/balance_json.h"
#include "coord/causes/problem.h"

namespace quokka {
namespace balance_verdict {
namespace {

using Verdict = std::optional<Result<std::string>>;

Error failure(std::string message) { return {ErrorCode::UNKNOWN_SERVER_ERROR, std::move(message)}; }

std::string with_notes(std::string sentence, const BalanceReport& report) {
  for (const std::string& note : report.notes) sentence += " " + note;
  return sentence;
}

bool is_leadership(MoveReason reason) { return reason == MoveReason::leader; }
bool is_any(MoveReason) { return true; }

// Counts the blocked partitions whose reason is selected, and explains the first. "" if there are
// none.
std::string blocked_text(const BalanceReport& report, bool (*is_selected)(MoveReason)) {
  const auto first = std::ranges::find_if(report.blocked, is_selected, &BlockedMove::reason);
  if (first == report.blocked.end()) return "";
  const int64_t count = std::ranges::count_if(report.blocked, is_selected, &BlockedMove::reason);
  if (count == 1) return fmt::format("{} is blocked: {}", first->partition.str(), first->message);
  return fmt::format(
      "{}{} partitions are blocked, such as {}: {}",
      report.progress.partitions_blocked > std::ssize(report.blocked) ? "At least " : "", count,
      first->partition.str(), first->message);
}

bool stops_work(const BalanceCommand& command) {
  return command.action == BalanceAction::pause || command.action == BalanceAction::cancel;
}

Verdict by_state(const BalanceReport& status) {
  if (status.state == BalanceState::idle) return std::string("The balancer has finished.");
  if (status.state == BalanceState::paused)
    return failure("The balancer is paused. To continue, run quokka balance --resume --execute.");
  if (status.state != BalanceState::blocked) return std::nullopt;
  std::string blocked = blocked_text(status, is_mandatory);
  if (blocked.empty()) blocked = blocked_text(status, is_any);
  return failure(with_notes("The balancer cannot continue.", status) +
                 (blocked.empty() ? "" : " " + blocked));
}

// `leaders` are the brokers in maintenance that still lead partitions.
Verdict by_leaderships(const std::vector<BrokerId>& leaders, const BalanceReport& status) {
  const bool is_moving = std::ranges::any_of(status.moves, [&](const MoveReport& move) {
    return is_leadership(move.reason) &&
           std::ranges::find_first_of(move.from, leaders) != move.from.end();
  });
  const std::string blocked = blocked_text(status, is_leadership);
  // The controller moves these leaderships even while the balancer is paused.
  if (is_moving) return std::nullopt;
  if (blocked.empty()) return by_state(status);
  return failure(fmt::format("Some partitions would be offline without {}. {}",
                             brokers_text(leaders), blocked));
}

Verdict by_brokers(const BalanceCommand& command, const BalanceReport& status) {
  const bool is_decommission = command.action == BalanceAction::decommission;
  std::vector<BrokerId> needed;
  for (const BrokerId id : command.brokers) {
    const auto broker = std::ranges::find(status.brokers, id, &BrokerReport::id);
    if (broker == status.brokers.end() ||
        !(is_decommission ? broker->is_decommissioned : broker->is_in_maintenance))
      return failure(fmt::format("The {} of broker {} has been undone. Do not switch it off.",
                                 name(command.action), id.value));
    // The broker can be both in maintenance and decommissioned, and may_stop does not say for which
    // of the two it holds.
    if (!broker->may_stop || (is_decommission && broker->now.replicas > 0)) needed.push_back(id);
  }
  if (needed.empty())
    return "B" + brokers_text(command.brokers).substr(1) + " may be switched off.";
  Verdict verdict = is_decommission ? by_state(status) : by_leaderships(needed, status);
  if (!verdict || !verdict->ok()) return verdict;
  return failure(with_notes(
      "The balancer is idle, but the cluster still needs " + brokers_text(needed) + ".", status));
}

}  // namespace
}  // namespace balance_verdict

Status check_accepted(const BalanceReport& response) {
  if (!response.is_dry_run) return {};
  return balance_verdict::failure(balance_verdict::with_notes(
      "The controller has rejected the command, and nothing has been changed.", response));
}

Status check_not_blocked(const BalanceCommand& command, const BalanceReport& response) {
  const std::string blocked = balance_verdict::blocked_text(response, is_mandatory);
  if (balance_verdict::stops_work(command)) return {};
  const std::string unfinished = "The command is in effect, but the work cannot finish yet.";
  if (!blocked.empty()) return balance_verdict::failure(unfinished + " " + blocked);
  const bool balances =
      command.action == BalanceAction::balance || command.action == BalanceAction::resume;
  // Maintenance needs no move of the balancer.
  const bool cannot_start = response.state == BalanceState::blocked &&
                            response.progress.moves_left > 0 &&
                            command.action != BalanceAction::maintenance;
  if (!cannot_start && !(balances && response.awaits_store)) return {};
  return balance_verdict::failure(balance_verdict::with_notes(unfinished, response));
}

std::optional<Result<std::string>> wait_verdict(const std::optional<BalanceCommand>& command,
                                                const BalanceReport& status) {
  if (!command) return balance_verdict::by_state(status);
  if (balance_verdict::stops_work(*command)) {
    if (status.progress.moves_running > 0) return std::nullopt;
    return std::string("No move is running.");
  }
  if (command->undo && command->action == BalanceAction::maintenance)
    return std::string(
        "The maintenance has ended. Replicas that are in sync take back their leaderships.");
  if (command->brokers.empty() || command->undo) return balance_verdict::by_state(status);
  return balance_verdict::by_brokers(*command, status);
}

}  // namespace quokka
