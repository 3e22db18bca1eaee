#include "tools/commands/balance/progress_display.h"

#include <fmt/core.h>

#include <algorithm>

#include "protocol/base/text_parts.h"
#include "protocol/base/untrusted_text.h"
#include "tools/commands/balance/report_text.h"

namespace quokka {
namespace progress_display {
namespace {

constexpr size_t kBarColumns = 10;
// A move counts as this many bytes on top of its own, so that moves of empty partitions show too.
constexpr double kBytesPerMove = 65'536;

// Why the work is delayed; "" if it is not.
std::string cause_of_delay(const BalanceReport& report) {
  for (const MoveReport& move : report.moves)
    if (!move.stall.empty()) return move.partition.str() + " is stalled: " + move.stall;
  if (report.state != BalanceState::waiting) return "";
  if (!report.notes.empty()) return "Waiting: " + joined(report.notes, " ");
  if (report.blocked.empty()) return "";
  return "Waiting for " + report.blocked[0].partition.str() + ": " + report.blocked[0].message;
}

}  // namespace
}  // namespace progress_display

// A new controller counts the finished moves from 0 again, so only the remaining work is used.
int ProgressDisplay::percent_done(const BalanceProgress& progress) {
  const double work = static_cast<double>(progress.bytes_left) +
                      static_cast<double>(progress.moves_left) * progress_display::kBytesPerMove;
  work_max_ = std::max(work_max_, work);
  if (work <= 0) return 0;
  return std::min(99, static_cast<int>(100 * (work_max_ - work) / work_max_));
}

std::string ProgressDisplay::on_report(const BalanceReport& report, MonoTime now) {
  std::string text;
  const bool is_due = !next_line_ || now >= *next_line_;
  const std::string cause = escape_controls(progress_display::cause_of_delay(report));
  // A cause can contain a countdown, so only the first of a delay is printed at once.
  if (cause.empty() || cause_.empty() || is_due) {
    if (!cause.empty() && cause != cause_) text = cause + "\n";
    cause_ = cause;
  }
  if (is_due) next_line_ = now + kLineInterval;
  if (report.progress.moves_left == 0) return erase() + text;
  const int percent = percent_done(report.progress);
  const std::string left = remaining_work_text(report.progress);
  if (columns_ == 0)
    return is_due ? text + fmt::format("{}% done. Left: {}.\n", percent, left) : text;
  std::string bar(static_cast<size_t>(percent) * progress_display::kBarColumns / 100, '#');
  bar.resize(progress_display::kBarColumns, '-');
  // A line that wraps could not be erased.
  return erase() + text + fmt::format("[{}] {}% {}", bar, percent, left).substr(0, columns_ - 1);
}

std::string ProgressDisplay::erase() const { return columns_ == 0 ? "" : "\r\x1b[K"; }

}  // namespace quokka
