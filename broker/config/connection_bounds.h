// Limits on the number of connections and on the rate of new ones.
#pragma once

#include <cstdint>

namespace quokka {

// max.connections and max.connection.creation.rate, of the broker or of one listener.
struct ConnectionBounds {
  int32_t connections = INT32_MAX;
  int32_t new_per_second = INT32_MAX;
};

}  // namespace quokka
