#include "broker/link/offset_clamp.h"

#include <map>
#include <memory>
#include <utility>

#include "broker/request/gathering.h"

namespace quokka::links {
namespace {

using CutsByPartition = std::map<TopicPartition, MirrorCut>;

void clamp_group(GroupCoordinator& groups, const std::string& group,
                 const std::shared_ptr<const CutsByPartition>& cuts, Function<void(bool)> done) {
  auto on_offsets = [&groups, group, cuts,
                     done = std::move(done)](const GroupShard::Fetched& fetched) mutable {
    if (!fetched) return done(false);
    OffsetCommit commit;
    commit.group = group;
    for (const FetchedOffset& each : *fetched) {
      const auto cut = cuts->find(each.partition);
      // The commit keeps its time, so that the link may still replace it with the source's offset.
      const int64_t committed_ms = each.committed_at.value_or(WallTime()).ms;
      if (cut != cuts->end() && each.offset > cut->second.offset &&
          committed_ms <= cut->second.at_ms)
        commit.partitions.push_back(
            {each.partition,
             {cut->second.offset, -1, each.metadata, committed_ms, std::nullopt, each.topic_id}});
    }
    if (commit.partitions.empty()) return done(true);
    groups.commit(std::move(commit),
                  [done = std::move(done)](const std::vector<ErrorCode>& errors) mutable {
                    done(errors.front() == ErrorCode::NONE);
                  });
  };
  groups.fetch_offsets({group, std::nullopt}, std::move(on_offsets));
}

}  // namespace

void clamp_group_offsets(GroupCoordinator& groups, Loop& loop, const std::vector<MirrorCut>& cuts,
                         Function<void(bool)> done) {
  const auto by_partition = std::make_shared<CutsByPartition>();
  for (const MirrorCut& cut : cuts)
    (*by_partition)[{cut.topic, PartitionIndex(cut.partition)}] = cut;
  const auto is_complete = std::make_shared<bool>(true);
  const auto gathering = Gathering::begin(
      loop, [is_complete, done = std::move(done)]() mutable { done(*is_complete); });
  auto on_groups = [&groups, by_partition, is_complete, gathering](
                       ErrorCode error, const std::vector<GroupOverview>& listed) {
    *is_complete = error == ErrorCode::NONE;
    for (const GroupOverview& each : listed)
      if (each.offsets > 0 && each.members == 0)
        clamp_group(groups, each.group, by_partition,
                    gathering->expect<bool>(
                        [is_complete](bool is_done) { *is_complete = *is_complete && is_done; }));
    gathering->all_are_asked();
  };
  groups.list([&loop, on_groups](ErrorCode error, std::vector<GroupOverview> listed) {
    loop.post([on_groups, error, listed = std::move(listed)] { on_groups(error, listed); });
  });
}

}  // namespace quokka::links
