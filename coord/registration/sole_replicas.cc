#include "coord/registration/sole_replicas.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "coord/controller/runner/cluster_reader.h"
#include "coord/session/ensure_path.h"
#include "coord/znodes/paths.h"

namespace quokka {
namespace {

Async<std::vector<TopicPartition>> read_sole_replicas(Loop& loop, ClusterReader& reader, BrokerId broker) {
  const auto live = co_await async_call<ClusterReader::Brokers>(loop, &ClusterReader::brokers, reader);
  std::set<BrokerId> others;
  for (const LiveBroker& each : live.found) others.insert(each.view.id);
  for (const auto& [id, epoch] : live.unreadable) others.insert(id);
  others.erase(broker);

  auto names = co_await async_call<std::vector<std::string>>(loop, &ClusterReader::children, reader, std::string(znodes::kTopics));
  const auto topics = co_await async_call<std::vector<TopicAssignment>>(loop, &ClusterReader::topics, reader, std::move(names));
  std::vector<TopicPartition> assigned;
  for (const TopicAssignment& topic : topics)
    for (const auto& [index, assignment] : topic.partitions)
      if (contains(assignment.replicas, broker)) assigned.push_back({topic.name, index});

  const auto found = co_await async_call<ClusterReader::States>(loop, &ClusterReader::states, reader, std::move(assigned), Watch::no);
  std::vector<TopicPartition> sole;
  for (const auto& [partition, state] : found.states) {
    const bool has_other = std::ranges::any_of(state.isr, [&](BrokerId id) { return others.contains(id); });
    if (contains(state.isr, broker) && !has_other) sole.push_back(partition);
  }
  co_return sole;
}

}  // namespace

Async<Result<std::vector<TopicPartition>>> find_sole_replicas(AsyncSession zk, BrokerId broker) {
  // A reader that has failed completes no read, so its failure has to end the search.
  Awaited<Result<std::vector<TopicPartition>>> result(zk.loop);
  const auto reader = ClusterReader::make(zk.session, [fail = result.callback()](ZkOutcome outcome, const std::string& path) {
    fail(zookeeper_error("read", path, outcome));
  });
  spawn(result.scope(), read_sole_replicas(zk.loop, *reader, broker), result.callback());
  co_return co_await result;
}

}  // namespace quokka
