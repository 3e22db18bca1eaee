// Whether a replica of a tiered partition can use the object store, as its broker reports it to
// the controller. PURE.
#pragma once

#include <cstdint>

namespace quokka {

// Brokers send these numbers to each other, so they must not change.
enum class StoreAccess : int8_t {
  // The partition is not tiered, the broker has just started, or it runs Apache Kafka or an earlier
  // release.
  unknown = 0,
  usable = 1,    // The store has worked for a while, so the replica may take over from others.
  doubtful = 2,  // The store has failed recently. The replica keeps a leadership, but gets none.
  unusable = 3,  // The store has failed for a while, or the broker has none.
};

}  // namespace quokka
