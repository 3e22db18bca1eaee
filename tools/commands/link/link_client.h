// Sends the commands and queries of `quokka link` to the controller.
#pragma once

#include "coord/link/command.h"
#include "protocol/client/blocking_client.h"

namespace quokka {

// Both retry through a controller failover.
Result<links::LinksReport> query_links(BlockingClient& client, const links::LinkQuery& query);
Result<links::LinksReport> command_link(BlockingClient& client, links::LinkCommand command,
                                        std::optional<MonoTime> deadline = std::nullopt);

}  // namespace quokka
