#include "broker/link/tail_readers.h"

#include <algorithm>
#include <map>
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

struct LocalGroups {
  std::map<std::string, std::vector<FetchedOffset>> offsets;
  bool is_complete = true;
};

Async<LocalGroups> read_local_groups(NodeContext& context, bool has_members) {
  auto& groups = context.services().get<GroupCoordinator>();
  Awaited<std::pair<ErrorCode, std::vector<GroupOverview>>> listing(context.loop());
  groups.list(listing.callback());
  const auto listed = co_await listing;
  LocalGroups found{{}, listed.first != ErrorCode::COORDINATOR_LOAD_IN_PROGRESS};
  for (const GroupOverview& each : listed.second) {
    if (each.offsets == 0 || (each.members > 0) != has_members) continue;
    Awaited<GroupShard::Fetched> read(context.loop());
    groups.fetch_offsets({each.group, std::nullopt}, read.callback());
    GroupShard::Fetched fetched = co_await read;
    found.is_complete = found.is_complete && fetched;
    if (fetched) found.offsets[each.group] = *std::move(fetched);
  }
  co_return found;
}

}  // namespace

Async<TailSurvey> survey_tails(NodeContext& context, const ForkOffsets& forks) {
  const LocalGroups groups = co_await read_local_groups(context, true);
  TailSurvey survey{
      led_tails(context.services().get<ReplicaTable>(), forks), {}, !groups.is_complete};
  for (const auto& [group, offsets] : groups.offsets)
    survey.groups.push_back(with_topics(group, offsets));
  co_return survey;
}

int64_t clamped_offset(const std::vector<MirrorCut>& cuts, int64_t offset, int64_t committed_ms) {
  for (const MirrorCut& cut : cuts)
    if (committed_ms <= cut.at_ms) offset = std::min(offset, cut.offset);
  return offset;
}

Async<bool> clamp_group_offsets(NodeContext& context, std::vector<MirrorCut> cuts) {
  std::map<TopicPartition, std::vector<MirrorCut>> by_partition;
  for (const MirrorCut& cut : cuts)
    by_partition[{cut.topic, PartitionIndex(cut.partition)}].push_back(cut);
  LocalGroups groups = co_await read_local_groups(context, false);
  for (const auto& group : groups.offsets) {
    OffsetCommit commit;
    commit.group = group.first;
    for (const FetchedOffset& each : group.second) {
      const auto found = by_partition.find(each.partition);
      if (found == by_partition.end()) continue;
      // The commit keeps its time and mark, which decide whether the link may replace it.
      const int64_t committed_ms = each.committed_at.value_or(WallTime()).ms;
      const int64_t offset = clamped_offset(found->second, each.offset, committed_ms);
      if (offset < each.offset)
        commit.partitions.push_back(
            {each.partition,
             {offset, -1, each.metadata, committed_ms, std::nullopt, each.topic_id, each.is_copied},
             each});
    }
    if (commit.partitions.empty()) continue;
    Awaited<std::vector<ErrorCode>> written(context.loop());
    context.services().get<GroupCoordinator>().commit(std::move(commit), written.callback());
    const std::vector<ErrorCode> errors = co_await written;
    if (std::ranges::count(errors, ErrorCode::NONE) < std::ssize(errors))
      groups.is_complete = false;
  }
  co_return groups.is_complete;
}

}  // namespace quokka::links
