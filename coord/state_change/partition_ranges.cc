#include "coord/state_change/partition_ranges.h"

namespace quokka {

std::vector<PartitionList> partition_lists(const std::set<TopicPartition>& partitions) {
  std::vector<PartitionList> lists;
  auto next = partitions.begin();
  while (next != partitions.end()) {
    if (lists.empty() || lists.back().text.size() >= kPartitionListBytesMax) lists.emplace_back();
    PartitionList& list = lists.back();
    const std::string& topic = next->topic;
    const auto is_same_topic = [&] { return next != partitions.end() && next->topic == topic; };
    std::string ranges;
    size_t count = 0;
    while (is_same_topic() && list.text.size() + ranges.size() < kPartitionListBytesMax) {
      const int64_t first = next->partition.value;
      int64_t end = first;
      for (; is_same_topic() && next->partition.value == end; ++next, ++count) ++end;
      ranges += (ranges.empty() ? "" : ",") + std::to_string(first);
      if (end - first > 1) ranges += "-" + std::to_string(end - 1);
    }
    if (!list.text.empty()) list.text += ", ";
    list.text += topic + "-" + (count == 1 ? ranges : "[" + ranges + "]");
    list.count += count;
  }
  return lists;
}

std::string broker_list(const std::vector<BrokerId>& brokers) {
  std::string text;
  for (const BrokerId id : brokers) text += (text.empty() ? "" : ",") + std::to_string(id.value);
  return text;
}

}  // namespace quokka
