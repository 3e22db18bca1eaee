// Writes sets of partitions and brokers compactly, for log lines.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "protocol/base/ids.h"

namespace quokka {

struct PartitionList {
  std::string text;  // "clicks-3, orders-[0-11,14]"
  size_t count = 0;  // of the partitions in `text`
};

// A list may exceed this size by one topic name and one range.
inline constexpr size_t kPartitionListBytesMax = 3000;

// Returns as many lists as are needed to name every partition.
std::vector<PartitionList> partition_lists(const std::set<TopicPartition>& partitions);

// "1,2,3"
std::string broker_list(const std::vector<BrokerId>& brokers);

}  // namespace quokka
