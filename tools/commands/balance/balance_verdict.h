// Decides from the balancer's reports whether a command has succeeded, and when --wait ends.
#pragma once

#include <optional>
#include <string>

#include "coord/balance/command.h"
#include "coord/balance/report.h"
#include "protocol/base/result.h"

namespace quokka {

// For the response to a command with --execute: an error if the controller has rejected it.
Status check_accepted(const BalanceReport& response);
// For the same response without --wait: an error if moves that the cluster needs are blocked, or if
// the command waits for the object store or for the confirmation of a restore.
Status check_not_blocked(const BalanceCommand& command, const BalanceReport& response);

// nullopt while --wait must continue. Otherwise the sentence that announces the success, or the
// error. `command` is nullopt for --status.
std::optional<Result<std::string>> wait_verdict(const std::optional<BalanceCommand>& command,
                                                const BalanceReport& status);

}  // namespace quokka
