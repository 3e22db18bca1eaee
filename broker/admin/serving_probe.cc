#include "broker/admin/serving_probe.h"

#include <fmt/core.h>

#include <algorithm>

namespace quokka {
namespace {

// A new controller sends the topics after the brokers, and elections follow a broker's start.
constexpr Duration kControllerPatience = Duration::seconds(15);
// A missing broker may be started only after this one has passed.
constexpr Duration kMissingBrokerPatience = Duration::seconds(600);

bool must_catch_up(const PartitionView& partition, BrokerId self) {
  const auto is_in = [self](const auto& ids) { return std::ranges::contains(ids, self); };
  return is_in(partition.replicas) && !is_in(partition.isr) &&
         (!is_in(partition.offline_replicas) || is_in(partition.distrusted));
}

bool lacks_a_broker(const ClusterView& view) {
  return std::ranges::any_of(view.replica_counts(),
                             [&](const auto& each) { return !view.is_live(each.first); });
}

}  // namespace

std::optional<std::string> ServingProbe::obstacle(const ClusterView& view, BrokerId self,
                                                  bool is_registered, const IsAdding& is_adding,
                                                  MonoTime now) {
  if (has_passed_) return std::nullopt;
  if (!is_registered || !view.is_live(self)) return "not registered in ZooKeeper";
  if (first_asked_.load() == MonoTime()) first_asked_ = now;
  const Duration waited = now - first_asked_.load();
  const bool is_early = waited < kControllerPatience;
  if (is_early && view.topic_count() == 0) return "no topics are known yet";
  size_t count = 0;
  TopicPartition example;
  view.for_each_topic([&](const TopicView& topic) {
    for (const PartitionView& each : topic.partitions)
      if (must_catch_up(each, self) && (is_early || view.is_live(each.leader)) &&
          !is_adding({topic.name, each.index}) && ++count == 1)
        example = {topic.name, each.index};
  });
  if (count > 0 && (waited < kMissingBrokerPatience || !lacks_a_broker(view)))
    return fmt::format("replicas out of sync: {}, such as {}", count, example.str());
  has_passed_ = true;
  return std::nullopt;
}

}  // namespace quokka
