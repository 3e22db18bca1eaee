// Tests whether this broker can use every broker of a link's source.
#pragma once

#include "broker/link/source_client.h"

namespace quokka::links {

// It checks the advertised addresses, the credentials and the API versions.
void check_connections(SourceClient& source, Function<void(Status)> done);

}  // namespace quokka::links
