// Applies an operator's command to the balancer's intentions. PURE.
#pragma once

#include <string>

#include "coord/balance/command.h"
#include "coord/balance/stored_state.h"
#include "coord/controller/picture.h"
#include "protocol/base/result.h"

namespace quokka {

// These keep the znode small, which every broker reads.
inline constexpr size_t kMarkedBrokersMax = 10'000;       // decommissioned, and in maintenance
inline constexpr size_t kTopicPatternBytesMax = 200'000;  // of all unfinished changes together

// INVALID_REQUEST says what is wrong with the command.
Result<BalanceIntentions> after_command(BalanceIntentions intentions, const BalanceCommand& command,
                                        const Picture& picture);

// The brokers that are registered and not decommissioned.
std::set<BrokerId> usable_brokers(const Picture& picture, const BalanceIntentions& intentions);

// A sentence for the audit log, without its full stop.
std::string describe(const BalanceCommand& command);

}  // namespace quokka
