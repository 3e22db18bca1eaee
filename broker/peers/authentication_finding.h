// Describes a failed authentication between two brokers for `quokka explain`. PURE.
#pragma once

#include "coord/causes/problem.h"

namespace quokka {

// is_authentication_error() holds for `error`. The subject is the client if it has no credential to
// present, and otherwise the server.
Problem explain_failed_authentication(BrokerId client, BrokerId server, const Error& error);
// Returns true if `problem` reports that `client` cannot authenticate to `server`.
bool is_failed_authentication(const Problem& problem, BrokerId client, BrokerId server);

}  // namespace quokka
