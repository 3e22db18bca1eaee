// The JSON forms of the balancer's commands, reports and znodes. Commands and reports travel in
// tagged fields, and the report is also the output of --json and of the dashboard's /api/balance.
// The keys are the names of the structs' fields. A parser ignores unknown keys in a report, but
// rejects them in a command, so that a controller never ignores an option of a newer tool.
#pragma once

#include <string>
#include <string_view>

#include "coord/balance/command.h"
#include "coord/balance/report.h"
#include "coord/balance/stored_state.h"
#include "protocol/base/result.h"

namespace quokka {

inline constexpr size_t kBalanceCommandBytesMax = 100'000;

std::string json_of(const BalanceCommand& command);
std::string json_of(const BalanceReport& report);
std::string json_of(const BalanceIntentions& intentions);
std::string json_of(const StoredMoves& moves);

// INVALID_REQUEST names the invalid key.
Result<BalanceCommand> parse_balance_command(std::string_view json);
Result<BalanceReport> parse_balance_report(std::string_view json);
// An empty text is an empty state. A later format version is an error.
Result<BalanceIntentions> parse_balance_intentions(std::string_view json);
Result<StoredMoves> parse_stored_moves(std::string_view json);

std::string_view name(BalanceAction action);  // "replication-factor"
std::string_view name(BalanceState state);    // "working"

}  // namespace quokka
