#include "broker/link/offset_rewind.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "broker/group/group_coordinator.h"
#include "broker/log/log_directories.h"
#include "broker/replica/replica_table.h"
#include "protocol/base/topic_name.h"

namespace quokka::links {
namespace {

constexpr Duration kFsyncWait = Duration::seconds(10), kFsyncCheck = Duration::millis(5);

// One pass over the groups. The coroutine that runs it owns it.
class LocalRewind {
 public:
  LocalRewind(NodeContext& context, const std::vector<MirrorCut>& cuts)
      : context_(context), groups_(context.services().get<GroupCoordinator>()) {
    for (const MirrorCut& cut : cuts)
      cuts_[{cut.topic, PartitionIndex(cut.partition)}].push_back(cut);
  }

  Async<NoResult> list_groups();
  Async<NoResult> rewind_consumer_groups();
  Async<NoResult> rewind_share_groups();
  void check_open_transactions();
  const RewindResults& results() const { return results_; }

 private:
  int64_t lowered(const TopicPartition& partition, int64_t offset, int64_t committed_ms = 0) const {
    const auto found = cuts_.find(partition);
    return found == cuts_.end() ? offset : clamped_offset(found->second, offset, committed_ms);
  }
  OffsetCommit rewinding_commit(const std::string& group,
                                const std::vector<FetchedOffset>& offsets) const;
  Async<NoResult> rewind_share_group(std::string group);
  void note(const TopicPartition& partition, const std::string& group, ErrorCode error);
  void note_unread(const std::string& group, ErrorCode error);

  NodeContext& context_;
  GroupCoordinator& groups_;
  std::map<TopicPartition, std::vector<MirrorCut>> cuts_;
  GroupCoordinator::Committed listed_;
  std::set<TopicPartition> failed_;
  RewindResults results_;
};

void LocalRewind::note(const TopicPartition& partition, const std::string& group, ErrorCode error) {
  if (error != ErrorCode::NONE && failed_.insert(partition).second)
    results_.failures.push_back(
        {partition.topic, partition.partition.value, group, static_cast<int32_t>(error)});
}

// The group may have offsets on any of the partitions.
void LocalRewind::note_unread(const std::string& group, ErrorCode error) {
  if (failed_.size() == cuts_.size()) return;
  for (const auto& [partition, cuts] : cuts_) note(partition, group, error);
}

// The rewind of an earlier attempt may be visible although it is not committed.
Async<NoResult> LocalRewind::list_groups() {
  Awaited<GroupCoordinator::Committed> listing(context_.loop());
  groups_.list_committed(listing.callback());
  listed_ = co_await listing;
  results_.offsets_partitions = listed_.partitions;
  co_return {};
}

OffsetCommit LocalRewind::rewinding_commit(const std::string& group,
                                           const std::vector<FetchedOffset>& offsets) const {
  OffsetCommit commit;
  commit.group = group;
  for (const FetchedOffset& each : offsets) {
    // The commit keeps the timestamp and `is_copied`, because may_overwrite() decides by them.
    const int64_t committed_ms = each.committed_at.value_or(WallTime()).ms;
    const int64_t offset = lowered(each.partition, each.offset, committed_ms);
    if (offset < each.offset)
      commit.partitions.push_back(
          {each.partition,
           {offset, -1, each.metadata, committed_ms, std::nullopt, each.topic_id, each.is_copied},
           each});
  }
  return commit;
}

Async<NoResult> LocalRewind::rewind_consumer_groups() {
  for (const GroupOverview& each : listed_.groups) {
    if (each.offsets == 0) continue;
    Awaited<GroupShard::Fetched> read(context_.loop());
    groups_.fetch_offsets({each.group, std::nullopt}, read.callback());
    const GroupShard::Fetched fetched = co_await read;
    if (!fetched) {
      note_unread(each.group, fetched.code());
      continue;
    }
    const OffsetCommit commit = rewinding_commit(each.group, *fetched);
    if (commit.partitions.empty()) continue;
    Awaited<std::vector<ErrorCode>> written(context_.loop());
    groups_.commit(commit, written.callback());
    const std::vector<ErrorCode> errors = co_await written;
    for (size_t i = 0; i < errors.size(); ++i)
      note(commit.partitions[i].partition, each.group, errors[i]);
  }
  co_return {};
}

void LocalRewind::check_open_transactions() {
  for (const OpenOffset& each : listed_.open_offsets)
    if (lowered(each.partition, each.offset) < each.offset)
      note(each.partition, each.group, ErrorCode::UNSTABLE_OFFSET_COMMIT);
}

// A share group notices a truncation at its next fetch. Until then, a link would copy its old start
// offset to another cluster, which has no trace of the truncation.
Async<NoResult> LocalRewind::rewind_share_groups() {
  for (const GroupOverview& each : listed_.groups)
    if (each.is_share) co_await rewind_share_group(each.group);
  co_return {};
}

Async<NoResult> LocalRewind::rewind_share_group(std::string group) {
  Awaited<Result<ShareOffsets>> read(context_.loop());
  groups_.describe_share_offsets({group, std::nullopt}, read.callback());
  const Result<ShareOffsets> described = co_await read;
  if (!described) {
    if (described.code() != ErrorCode::GROUP_ID_NOT_FOUND) note_unread(group, described.code());
    co_return {};
  }
  ShareOffsetsChange change;
  change.group = group;
  for (const SharePartitionOffset& each : *described) {
    if (!cuts_.contains(each.partition)) continue;
    note(each.partition, group, each.status.code());
    const Offset start(lowered(each.partition, each.start.value));
    if (start >= each.start) continue;
    change.start_offsets.emplace_back(each.partition, start);
    // Unlike an administrator's reset, this does not end the link's copies of the group.
    change.mirrored_since_ms[each.partition.topic] = INT64_MAX;
  }
  if (change.start_offsets.empty()) co_return {};
  Awaited<Result<std::vector<Status>>> written(context_.loop());
  groups_.alter_share_offsets(change, written.callback());
  const Result<std::vector<Status>> items = co_await written;
  for (size_t i = 0; i < change.start_offsets.size(); ++i)
    note(change.start_offsets[i].first, group, items ? items->at(i).code() : items.code());
  co_return {};
}

bool is_fsynced(const PartitionLog& shared, Offset end) {
  const StateLock lock(*shared.mutex);
  return shared.log->local().recovery_point() >= end || shared.log->flusher().fully_flushed();
}

}  // namespace

int64_t clamped_offset(const std::vector<MirrorCut>& cuts, int64_t offset, int64_t committed_ms) {
  for (const MirrorCut& cut : cuts)
    if (committed_ms <= cut.at_ms) offset = std::min(offset, cut.offset);
  return offset;
}

Async<RewindResults> rewind_before_truncation(NodeContext& context, std::vector<MirrorCut> cuts) {
  // The truncation has not happened yet, so the cuts apply to commits with any timestamp.
  for (MirrorCut& cut : cuts) cut.at_ms = INT64_MAX;
  LocalRewind rewind(context, cuts);
  co_await rewind.list_groups();
  rewind.check_open_transactions();
  co_await rewind.rewind_consumer_groups();
  co_await rewind.rewind_share_groups();
  co_return rewind.results();
}

Async<bool> fsync_group_offsets(NodeContext& context) {
  const ClusterViewPtr view = context.view().get();
  std::vector<std::pair<PartitionLogPtr, Offset>> unsynced;
  for (const std::string_view name : {kGroupMetadataTopic, kShareGroupStateTopic}) {
    const TopicView* topic = view->topic(name);
    if (topic == nullptr) continue;
    for (const PartitionView& each : topic->partitions)
      if (const PartitionPtr replica =
              context.services().get<ReplicaTable>().find(name, each.index))
        unsynced.emplace_back(replica->log(), replica->state().log_end);
  }
  const MonoTime deadline = context.loop().now() + kFsyncWait;
  while (true) {
    std::erase_if(unsynced, [](const auto& each) { return is_fsynced(*each.first, each.second); });
    if (unsynced.empty() || context.loop().now() > deadline) co_return unsynced.empty();
    for (const auto& each : unsynced)
      context.services().get<LogDirectories>().upkeep().flush_soon(each.first);
    co_await pause_for(context.loop(), kFsyncCheck);
  }
}

Async<bool> rewind_after_truncation(NodeContext& context, std::vector<MirrorCut> cuts) {
  Awaited<CoordinatorLoads> counted(context.loop());
  context.services().get<GroupCoordinator>().loads(counted.callback());
  const CoordinatorLoads loads = co_await counted;
  LocalRewind rewind(context, cuts);
  co_await rewind.list_groups();
  co_await rewind.rewind_consumer_groups();
  const RewindResults& results = rewind.results();
  co_return results.failures.empty() &&
      results.offsets_partitions.size() >= loads.active + loads.loading;
}

}  // namespace quokka::links
