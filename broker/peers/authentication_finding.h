// Describes a failed authentication between two brokers for `quokka explain`. PURE.
#pragma once

#include "coord/causes/problem.h"

namespace quokka {

// Returns the finding for an authentication error that `client` got when it connected to `server`.
// If the client has no credential, the finding names only the client. Otherwise it names both
// brokers, because either may have the wrong credential.
Problem explain_failed_authentication(BrokerId client, BrokerId server, const Error& error);
// Says that a report lacks findings, because `client` cannot authenticate to some brokers.
Problem explain_unasked_brokers(BrokerId client);
// Returns true if `problem` reports that `client` has no credential, or that one of the two brokers
// rejects the other.
bool is_failed_authentication(const Problem& problem, BrokerId client, BrokerId server);

}  // namespace quokka
