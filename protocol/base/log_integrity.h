// A replica's knowledge of whether its log has lost records since it was last in the ISR.
#pragma once

#include <cstdint>

namespace quokka {

// Brokers send these numbers to each other, so they must not change.
enum class LogIntegrity : int8_t {
  unknown = 0,     // Apache Kafka and earlier releases do not report it.
  intact = 1,      // The broker has kept running or has only had clean shutdowns.
  unverified = 2,  // An unclean shutdown may have cost the log its unsynced tail.
  recreated = 3,   // The log was missing or discarded, and has started again without records.
};

}  // namespace quokka
