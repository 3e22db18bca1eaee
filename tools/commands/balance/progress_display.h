// Turns the reports that --wait polls into output: a bar that is redrawn on a terminal, and
// otherwise a line every few seconds. It performs no I/O; the caller prints the returned text.
#pragma once

#include <optional>
#include <string>

#include "coord/balance/report.h"
#include "protocol/base/time.h"

namespace quokka {

class ProgressDisplay {
 public:
  static constexpr Duration kLineInterval = Duration::seconds(10);

  // `columns` is the width of the terminal, or 0 if the output is not a terminal.
  explicit ProgressDisplay(size_t columns) : columns_(columns) {}

  std::string on_report(const BalanceReport& report, MonoTime now);
  // The text that removes the bar, so that other output can follow.
  std::string erase() const;

 private:
  int percent_done(const BalanceProgress& progress);

  const size_t columns_;
  double work_max_ = 0;  // the most work that any report had left
  std::optional<MonoTime> next_line_;
  std::string cause_;  // the last explanation of a delay that was printed
};

}  // namespace quokka
