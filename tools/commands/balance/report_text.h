// Formats the balancer's reports for a terminal. Control characters in a report are escaped.
#pragma once

#include <string>

#include "coord/balance/report.h"

namespace quokka {

// The plan or the status: state, notes, totals, brokers, moves, blocked partitions, and the brokers
// that are decommissioned or in maintenance.
std::string report_text(const BalanceReport& report);

// One line without its end: "12 moves (5 running), 1.2 GiB to copy at 48.0 MiB/s, about 25 s".
std::string remaining_work_text(const BalanceProgress& progress);

// "1 move", "2 moves".
std::string counted_noun(int64_t count, std::string_view noun);

}  // namespace quokka
