// Encrypts the secrets of a link, and opens authenticated streams to its source.
#pragma once

#include <memory>

#include "broker/subsystem/node_context.h"
#include "coord/link/link.h"

namespace quokka::links {

// Runs on the pool. Checks the client configs of a link, and encrypts their secrets with
// password.encoder.secret.
Result<Properties> seal_source_security(const Properties& security, const BrokerConfig& config);
// Runs on the pool. It is the inverse, and checks the configs again, because anyone who can write
// the znode could have changed them.
Result<Properties> open_source_security(const Properties& stored, const BrokerConfig& config);

bool has_secrets(const Properties& stored);

// Is called on the loop of `scope`, and so is `done`, unless the scope ends first.
void open_source_streams(NodeContext& context, const Scope& scope, const Link& link,
                         Function<void(Result<std::shared_ptr<Streams>>)> done);

}  // namespace quokka::links
