// Finds security configs that Kafka ignores as well. A cluster that has them must keep working, so
// they do not stop the start, but their author expected an effect.
#pragma once

#include <string>
#include <vector>

#include "broker/config/listeners.h"
#include "protocol/base/properties.h"

namespace quokka {

// One sentence for each such key in server.properties.
std::vector<std::string> security_warnings(const Properties& given, const Listeners& listeners);

}  // namespace quokka
