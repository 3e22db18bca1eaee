// Parses the JSON with which users pass partitions to Kafka's tools:
//   {"partitions":[{"topic":"orders","partition":0,"offset":10}],"version":1}
#pragma once

#include <map>
#include <string>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"

namespace quokka {

// An INVALID_REQUEST error names a missing field or a duplicate partition. Offsets are read if
// `with_offsets` is true, and are -1 otherwise.
Result<std::map<TopicPartition, int64_t>> parse_partition_list(const std::string& json,
                                                               bool with_offsets);

}  // namespace quokka
