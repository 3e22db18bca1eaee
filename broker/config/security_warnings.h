// Finds security configs that have no effect, in Kafka as well as here. They do not abort start-up,
// because a cluster that has them must keep working, but they deserve a warning.
#pragma once

#include <string>
#include <vector>

#include "broker/config/listeners.h"
#include "protocol/base/properties.h"

namespace quokka {

// Returns one warning for each security config in server.properties that has no effect.
std::vector<std::string> security_warnings(const Properties& given, const Listeners& listeners);

}  // namespace quokka
