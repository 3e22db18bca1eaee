#include "broker/link/tail_survey.h"

#include <memory>
#include <set>
#include <utility>

#include "broker/group/group_coordinator.h"
#include "broker/replica/replica_table.h"
#include "broker/request/gathering.h"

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

void survey_tails(NodeContext& context, const ForkOffsets& forks, Function<void(TailSurvey)> done) {
  const auto survey = std::make_shared<TailSurvey>();
  survey->tails = led_tails(context.services().get<ReplicaTable>(), forks);
  const auto gathering = Gathering::begin(
      context.loop(), [survey, done = std::move(done)]() mutable { done(std::move(*survey)); });
  auto& groups = context.services().get<GroupCoordinator>();
  auto on_groups = [&groups, survey, gathering](ErrorCode error,
                                                const std::vector<GroupOverview>& listed) {
    survey->lacks_groups = error == ErrorCode::COORDINATOR_LOAD_IN_PROGRESS;
    for (const GroupOverview& each : listed) {
      if (each.members == 0 || each.offsets == 0) continue;
      auto take = [survey, group = each.group](const GroupShard::Fetched& fetched) {
        if (fetched)
          survey->groups.push_back(with_topics(group, *fetched));
        else
          survey->lacks_groups = true;
      };
      groups.fetch_offsets({each.group, std::nullopt},
                           gathering->expect<GroupShard::Fetched>(take));
    }
    gathering->all_are_asked();
  };
  groups.list(
      [&loop = context.loop(), on_groups](ErrorCode error, std::vector<GroupOverview> listed) {
        loop.post([on_groups, error, listed = std::move(listed)] { on_groups(error, listed); });
      });
}

}  // namespace quokka::links
