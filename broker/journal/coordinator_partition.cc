#include "broker/journal/coordinator_partition.h"

#include <limits>

#include "protocol/base/text_encoding.h"

namespace quokka {

PartitionIndex coordinator_partition(std::string_view id, int32_t partitions) {
  const int32_t hash = java_hash(id);
  const int32_t positive = hash == std::numeric_limits<int32_t>::min() ? 0 : hash < 0 ? -hash : hash;
  return PartitionIndex(positive % partitions);
}

}  // namespace quokka
