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

Async<GroupShard::Fetched> read_offsets(NodeContext& context, std::string group) {
  Awaited<GroupShard::Fetched> read(context.loop());
  context.services().get<GroupCoordinator>().fetch_offsets({std::move(group), std::nullopt},
                                                           read.callback());
  co_return co_await read;
}

using CutsByPartition = std::map<TopicPartition, std::vector<MirrorCut>>;

OffsetCommit rewinding_commit(const std::string& group, const std::vector<FetchedOffset>& offsets,
                              const CutsByPartition& cuts) {
  OffsetCommit commit;
  commit.group = group;
  for (const FetchedOffset& each : offsets) {
    const auto found = cuts.find(each.partition);
    if (found == cuts.end()) continue;
    // The commit keeps its time and mark, which decide whether the link may replace it.
    const int64_t committed_ms = each.committed_at.value_or(WallTime()).ms;
    const int64_t offset = clamped_offset(found->second, each.offset, committed_ms);
    if (offset < each.offset)
      commit.partitions.push_back(
          {each.partition,
           {offset, -1, each.metadata, committed_ms, std::nullopt, each.topic_id, each.is_copied},
           each});
  }
  return commit;
}

}  // namespace

Async<TailSurvey> survey_tails(NodeContext& context, const ForkOffsets& forks) {
  Awaited<std::pair<ErrorCode, std::vector<GroupOverview>>> listing(context.loop());
  context.services().get<GroupCoordinator>().list(listing.callback());
  const auto listed = co_await listing;
  TailSurvey survey{.lacks_groups = listed.first == ErrorCode::COORDINATOR_LOAD_IN_PROGRESS};
  for (const GroupOverview& each : listed.second) {
    if (each.offsets == 0 || each.members == 0) continue;
    const GroupShard::Fetched fetched = co_await read_offsets(context, each.group);
    if (fetched) survey.groups.push_back(with_topics(each.group, *fetched));
    survey.lacks_groups = survey.lacks_groups || !fetched;
  }
  survey.tails = led_tails(context.services().get<ReplicaTable>(), forks);
  co_return survey;
}

int64_t clamped_offset(const std::vector<MirrorCut>& cuts, int64_t offset, int64_t committed_ms) {
  for (const MirrorCut& cut : cuts)
    if (committed_ms <= cut.at_ms) offset = std::min(offset, cut.offset);
  return offset;
}

Async<RewindResults> rewind_local_groups(NodeContext& context, std::vector<MirrorCut> cuts) {
  auto& groups = context.services().get<GroupCoordinator>();
  CutsByPartition by_partition;
  for (const MirrorCut& cut : cuts)
    by_partition[{cut.topic, PartitionIndex(cut.partition)}].push_back(cut);
  // The rewind of an earlier attempt may be visible although it is not committed.
  Awaited<GroupCoordinator::Committed> listing(context.loop());
  groups.list_committed(listing.callback());
  const GroupCoordinator::Committed listed = co_await listing;
  RewindResults results{listed.partitions};
  std::set<TopicPartition> failed;
  for (const GroupOverview& each : listed.groups) {
    if (each.offsets == 0) continue;
    const GroupShard::Fetched fetched = co_await read_offsets(context, each.group);
    if (!fetched) {
      results.offsets_partitions.clear();
      continue;
    }
    const OffsetCommit commit = rewinding_commit(each.group, *fetched, by_partition);
    if (commit.partitions.empty()) continue;
    Awaited<std::vector<ErrorCode>> written(context.loop());
    groups.commit(commit, written.callback());
    const std::vector<ErrorCode> errors = co_await written;
    for (size_t i = 0; i < errors.size(); ++i)
      if (const TopicPartition& name = commit.partitions[i].partition;
          errors[i] != ErrorCode::NONE && failed.insert(name).second)
        results.failures.push_back(
            {name.topic, name.partition.value, each.group, static_cast<int32_t>(errors[i])});
  }
  co_return results;
}

}  // namespace quokka::links
