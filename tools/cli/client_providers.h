// Applies config providers to the client configs of a tool.
#pragma once

#include "protocol/base/properties.h"

namespace quokka {

// Resolves the references and removes the declarations of the providers. A reference that cannot be
// resolved is an error in a security config, and otherwise a warning. As in Kafka's clients,
// -Dorg.apache.kafka.automatic.config.providers restricts the classes.
Status resolve_client_configs(Properties& configs);

}  // namespace quokka
