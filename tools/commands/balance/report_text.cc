#include "tools/commands/balance/report_text.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>

#include "coord/balance/balance_json.h"
#include "coord/causes/problem.h"
#include "protocol/base/text_parts.h"
#include "protocol/base/unit_text.h"
#include "protocol/base/untrusted_text.h"
#include "tools/cli/text_columns.h"

namespace quokka {
namespace balance_text {
namespace {

constexpr size_t kMovesShownMax = 20;
constexpr size_t kMessagesShownMax = 5;    // for each obstacle
constexpr size_t kPartitionsShownMax = 8;  // for each message

using Row = std::vector<std::string>;

std::string size(int64_t bytes) { return size_text(bytes, SizeForm::decimal); }
std::string rate(int64_t bytes_per_second) { return size(bytes_per_second) + "/s"; }
std::string number(int64_t value) { return std::to_string(value); }

std::string ids(const std::vector<BrokerId>& brokers) {
  Row words;
  for (const BrokerId each : brokers) words.push_back(number(each.value));
  return joined(words, ",");
}

std::string summary(const BalanceReport& report) {
  const BalanceProgress& progress = report.progress;
  std::string text;
  if (!report.is_dry_run)
    text = fmt::format("The balancer is {} (mode {}, controller {}).\n", name(report.state),
                       report.is_automatic ? "auto" : "manual", report.controller.value);
  for (const std::string& note : report.notes) text += escape_controls(note) + "\n";
  if (progress.moves_done > 0 && !report.is_dry_run)
    text += fmt::format("Done: {}, {} copied.\n", counted_noun(progress.moves_done, "move"),
                        size(progress.bytes_done));
  if (progress.moves_left == 0) return report.is_dry_run ? text + "Plan: no moves.\n" : text;
  text += (report.is_dry_run ? "Plan: " : "Left: ") + remaining_work_text(progress) + ".\n";
  if (report.throttle > 0 && progress.bytes_left > 0)
    text += "Throttle: " + rate(report.throttle) + " for each broker.\n";
  return text;
}

std::string broker_table(const BalanceReport& report) {
  if (report.brokers.empty()) return "";
  TextRows rows;
  for (const BrokerReport& broker : report.brokers) {
    const auto change = [&](int64_t BrokerShare::* field, std::string (*text_of_value)(int64_t)) {
      const std::string now = text_of_value(broker.now.*field);
      const std::string after = text_of_value(broker.after.*field);
      return now == after ? now : now + " -> " + after;
    };
    Row states;
    if (!broker.is_live) states.emplace_back("offline");
    if (broker.is_decommissioned) states.emplace_back("decommissioned");
    if (broker.is_in_maintenance) states.emplace_back("maintenance");
    rows.push_back({number(broker.id.value), broker.rack, joined(states, ","),
                    change(&BrokerShare::replicas, number), change(&BrokerShare::leaders, number),
                    change(&BrokerShare::bytes, size), change(&BrokerShare::traffic, rate),
                    broker.disk_percent < 0 ? "" : number(broker.disk_percent) + "%"});
  }
  const Row header{"BROKER", "RACK", "STATE", "REPLICAS", "LEADERS", "SIZE", "TRAFFIC", "DISK"};
  return "\n" + text_of_table(header, std::move(rows), TableForm::compact);
}

std::string move_progress(const MoveReport& move) {
  if (!move.is_running) return "";
  const int64_t percent = move.bytes > 0 ? move.copied_bytes * 100 / move.bytes : 0;
  const std::string done = number(std::clamp<int64_t>(percent, 0, 100)) + "%";
  return move.stall.empty() ? done : done + ", stalled: " + move.stall;
}

std::string move_table(const BalanceReport& report) {
  if (report.moves.empty()) return "";
  TextRows rows;
  // Stalled moves come first, so that the limit does not hide them.
  for (const bool is_stalled : {true, false}) {
    for (const MoveReport& move : report.moves) {
      if (move.stall.empty() == is_stalled || rows.size() == kMovesShownMax) continue;
      const auto place = [](const std::vector<BrokerId>& brokers, const std::string& directory) {
        return directory.empty() ? ids(brokers) : ids(brokers) + ":" + directory;
      };
      rows.push_back({move.partition.str(), std::string(name(move.reason)),
                      place(move.from, move.from_dir), place(move.to, move.to_dir),
                      size(move.bytes), move_progress(move)});
    }
  }
  const int64_t omitted =
      std::max<int64_t>(report.progress.moves_left, std::ssize(report.moves)) - std::ssize(rows);
  const Row header{"PARTITION", "REASON", "FROM", "TO", "SIZE", "PROGRESS"};
  const std::string text = "\n" + text_of_table(header, std::move(rows), TableForm::compact);
  if (omitted == 0) return text;
  return text + fmt::format("... and {} more. --json lists up to {} moves.\n", omitted,
                            BalanceReport::kListedMax);
}

std::string blocked_partitions(const BalanceReport& report) {
  // The partitions by their cause, and then by the controller's message.
  std::map<std::pair<MoveReason, Obstacle>, std::map<std::string_view, Row>> causes;
  for (const BlockedMove& each : report.blocked)
    causes[{each.reason, each.obstacle}][each.message].push_back(each.partition.str());
  std::string text;
  for (const auto& [cause, messages] : causes) {
    std::string lines;
    int64_t count = 0, omitted = 0;
    size_t shown = 0;
    for (const auto& [message, partitions] : messages) {
      count += std::ssize(partitions);
      if (++shown > kMessagesShownMax)
        omitted += std::ssize(partitions);
      else
        lines += "  " + escape_controls(list_text(partitions, kPartitionsShownMax)) + "\n    " +
                 escape_controls(message) + "\n";
    }
    text += fmt::format("\nBlocked by {}: {} (reason: {})\n{}", name(cause.second),
                        counted_noun(count, "partition"), name(cause.first), lines);
    if (omitted > 0) text += fmt::format("  ... and {} more. --json lists them.\n", omitted);
  }
  const int64_t unlisted = report.progress.partitions_blocked - std::ssize(report.blocked);
  if (unlisted > 0) text += fmt::format("The report omits {} more.\n", unlisted);
  return text;
}

std::string exclusion(const BrokerReport& broker, BalanceAction action) {
  const bool is_decommission = action == BalanceAction::decommission;
  const std::string remainder = is_decommission
                                    ? "holds " + counted_noun(broker.now.replicas, "replica")
                                    : "leads " + counted_noun(broker.now.leaders, "partition");
  return fmt::format(
      "Broker {0} is {1} and {2}.\n  To undo: quokka {3} --broker {0} --undo "
      "--execute\n",
      broker.id.value, is_decommission ? "decommissioned" : "in maintenance",
      broker.may_stop ? "may be switched off" : "still " + remainder, name(action));
}

std::string excluded_brokers(const BalanceReport& report) {
  std::string text;
  for (const BrokerReport& broker : report.brokers) {
    if (broker.is_decommissioned) text += exclusion(broker, BalanceAction::decommission);
    if (broker.is_in_maintenance) text += exclusion(broker, BalanceAction::maintenance);
  }
  return text.empty() ? text : "\n" + text;
}

}  // namespace
}  // namespace balance_text

std::string report_text(const BalanceReport& report) {
  const std::string text = balance_text::summary(report) + balance_text::broker_table(report) +
                           balance_text::move_table(report) +
                           balance_text::blocked_partitions(report);
  // A dry run marks brokers as the command would. That is no permission to switch them off.
  return report.is_dry_run ? text : text + balance_text::excluded_brokers(report);
}

std::string remaining_work_text(const BalanceProgress& progress) {
  std::string text = counted_noun(progress.moves_left, "move");
  if (progress.moves_stalled > 0)
    text += fmt::format(" ({} stalled)", progress.moves_stalled);
  else if (progress.moves_running > 0)
    text += fmt::format(" ({} running)", progress.moves_running);
  text += ", " + balance_text::size(progress.bytes_left) + " to copy";
  if (progress.bytes_per_second > 0) text += " at " + balance_text::rate(progress.bytes_per_second);
  if (progress.seconds_left > 0)
    text += ", about " + duration_text(Duration::seconds(progress.seconds_left));
  return text;
}

std::string counted_noun(int64_t count, std::string_view noun) {
  return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

}  // namespace quokka
