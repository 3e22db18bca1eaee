#include "broker/replica/partition_rates.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

namespace quokka {

void PartitionRates::sample(const std::vector<PartitionPtr>& replicas) {
  LogEnds ends;
  for (const PartitionPtr& replica : replicas) ends[replica->name()] = replica->state().log_end;
  MutexLock lock(mutex_);
  older_ = std::exchange(newer_, std::move(ends));
}

PartitionRates::Rates PartitionRates::estimate(const std::vector<PartitionPtr>& replicas) const {
  std::map<std::string, std::map<PartitionIndex, Offset>> led;
  for (const PartitionPtr& replica : replicas)
    if (const Partition::State state = replica->state(); state.is_leader)
      led[replica->name().topic][replica->name().partition] = state.log_end;
  Rates rates;
  for (const std::string& topic : traffic_.topics()) {
    const auto partitions = led.find(topic);
    if (partitions == led.end()) continue;
    const Traffic::TopicPtr meters = traffic_.of(topic);
    std::map<PartitionIndex, double> weights;
    double total = 0;
    MutexLock lock(mutex_);
    for (const auto& [index, log_end] : partitions->second) {
      const auto before = older_.find({topic, index});
      const int64_t growth = before == older_.end() ? 0 : log_end - before->second;
      total += weights[index] = 1 + static_cast<double>(std::max<int64_t>(growth, 0));
    }
    for (const auto& [index, weight] : weights)
      rates[{topic, index}] = {
          static_cast<int64_t>(meters->bytes_in->one_minute_rate() * weight / total),
          static_cast<int64_t>(meters->bytes_out->one_minute_rate() * weight / total)};
  }
  return rates;
}

}  // namespace quokka
