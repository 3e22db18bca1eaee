#include "broker/link/tail_readers.h"

#include <algorithm>
#include <set>
#include "broker/group/group_coordinator.h"
#include "broker/replica/replica_table.h"

namespace quokka::links {
namespace {

std::vector<OwnTail> led_tails(const ReplicaTable& replicas, const ForkOffsets& forks) {
  std::vector<OwnTail> tails;
  for (const auto& [topic, offsets] : forks) {
    for (int32_t index = 0; index < std::ssize(offsets); ++index) {
      const PartitionPtr replica = replicas.find(topic, PartitionIndex(index));
      const Partition::State state = replica ? replica->state() : Partition::State();
      const int64_t fork = offsets[static_cast<size_t>(index)];
      if (state.is_leader && state.log_end.value > std::max<int64_t>(0, fork))
        tails.push_back({topic, index, fork, state.log_end.value});
    }
  }
  return tails;
}

ActiveGroup with_topics(const std::string& group, const std::vector<FetchedOffset>& offsets) {
  std::set<std::string> topics;
  for (const FetchedOffset& each : offsets) topics.insert(each.partition.topic);
  return {group, {topics.begin(), topics.end()}};
}

}  // namespace

Async<TailSurvey> survey_tails(NodeContext& context, const ForkOffsets& forks) {
  Awaited<std::pair<ErrorCode, std::vector<GroupOverview>>> listing(context.loop());
  auto& groups = context.services().get<GroupCoordinator>();
  groups.list(listing.callback());
  const auto listed = co_await listing;
  TailSurvey survey{.lacks_groups = listed.first == ErrorCode::COORDINATOR_LOAD_IN_PROGRESS};
  for (const GroupOverview& each : listed.second) {
    if (each.offsets == 0 || each.members == 0) continue;
    Awaited<GroupShard::Fetched> read(context.loop());
    groups.fetch_offsets({each.group, std::nullopt}, read.callback());
    const GroupShard::Fetched fetched = co_await read;
    if (fetched) survey.groups.push_back(with_topics(each.group, *fetched));
    survey.lacks_groups = survey.lacks_groups || !fetched;
  }
  survey.tails = led_tails(context.services().get<ReplicaTable>(), forks);
  co_return survey;
}

}  // namespace quokka::links
