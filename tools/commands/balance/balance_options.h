// The command lines of `quokka balance`, `decommission`, `maintenance` and `replication-factor`.
#pragma once

#include <optional>

#include "coord/balance/command.h"
#include "tools/cli/options.h"

namespace quokka {

struct BalanceInvocation {
  std::optional<BalanceCommand> command;  // nullopt for --status
  bool waits = false;
  bool prints_json = false;
};

// `tool` is one of the four actions that have a command of their own.
ToolUsage balance_usage(BalanceAction tool);
// INVALID_REQUEST describes the mistake on the command line.
Result<BalanceInvocation> balance_invocation(BalanceAction tool, const Options& options);

}  // namespace quokka
