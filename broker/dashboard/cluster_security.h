// Finds out whether a cluster restricts its clients, so that records need a password.
#pragma once

#include "broker/dashboard/page_ports.h"
#include "protocol/base/function.h"
#include "protocol/base/result.h"

namespace quokka {

// Succeeds only if no live broker has a TLS or SASL listener, and no broker has ever run with an
// authorizer. The error is a sentence. Its code is POLICY_VIOLATION if the cluster has security,
// and another one if that is unknown. Call it on the loop, where `done` runs within a second.
void check_cluster_is_unsecured(const PagePorts& ports, Function<void(Status)> done);

}  // namespace quokka
