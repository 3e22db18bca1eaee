// The named workloads of `quokka bench`.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/records/record_batch.h"

namespace quokka {

struct BenchWorkload {
  enum class Kind {
    WRITE,
    READ,
    COLD_READ,
    END_TO_END,
    KEYED_EVENTS,
    OFFERED,
    CONNECTIONS,
    METADATA_STORM,
    LISTING_STORM,
    RECONNECT_STORM,
    GROUPS,
    QUEUE,
    LEADERS
  };

  std::string_view name;
  std::string_view purpose;
  Kind kind;
  std::string_view counted = {};  // the unit that is counted and timed, if it is not records
  // Defaults, which the command line can override.
  int32_t connections = 6;  // also the number of partitions, except that a queue has one
  int32_t in_flight = 5;
  int32_t record_bytes = 100;
  int32_t batch_bytes = 16384;
  int16_t acks = 1;
  int16_t replicas = 1;
  int32_t rate = 0;
  int32_t groups = 1;
  CompressionCodec codec = CompressionCodec::NONE;
};

inline constexpr std::string_view kDefaultWorkloads = "produce,fetch";

// Returns nullptr if there is no such workload.
const BenchWorkload* workload_named(std::string_view name);
std::vector<std::string_view> workload_names();
// Returns the names and purposes of the workloads, for --help.
std::string workloads_text();

}  // namespace quokka
