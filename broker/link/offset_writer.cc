#include "broker/link/offset_writer.h"

#include <memory>
#include <utility>

#include "broker/group/group_coordinator.h"
#include "coord/link/copy_rules.h"

namespace quokka::links {
namespace {

// An unchanged offset is committed again after this time, or it would expire.
constexpr int64_t kRenewalMs = 3'600'000;

GroupOutcome outcome_of_write(ErrorCode error, int64_t local, int64_t copied) {
  switch (error) {
    case ErrorCode::NONE:
      return GroupOutcome::written;
    // The group is in use here, or has another type.
    case ErrorCode::GROUP_SUBSCRIBED_TO_TOPIC:
    case ErrorCode::UNSTABLE_OFFSET_COMMIT:
    case ErrorCode::NON_EMPTY_GROUP:
    case ErrorCode::UNKNOWN_MEMBER_ID:
    case ErrorCode::GROUP_ID_NOT_FOUND:
    case ErrorCode::REBALANCE_IN_PROGRESS:
    case ErrorCode::ILLEGAL_GENERATION:
      if (local == copied) return GroupOutcome::written;
      return local < copied ? GroupOutcome::overtaken : GroupOutcome::kept;
    default:
      return GroupOutcome::failed;
  }
}

Async<GroupOutcome> commit_copies(NodeContext& context, LinkPtr link, CopiedGroup group) {
  auto& groups = context.services().get<GroupCoordinator>();
  Awaited<GroupShard::Fetched> read(context.loop());
  groups.fetch_offsets({group.group, std::nullopt}, read.callback());
  const GroupShard::Fetched fetched = co_await read;
  if (!fetched) co_return outcome_of_write(fetched.code(), -1, 0);
  std::map<TopicPartition, FetchedOffset> stored;
  for (const FetchedOffset& each : *fetched) stored[each.partition] = each;
  const int64_t now_ms = context.loop().wall_now().ms;
  const auto metadata_max = context.configuration().get()->config.offset_metadata_max_bytes;
  GroupOutcome outcome = GroupOutcome::written;
  OffsetCommit commit;
  commit.group = group.group;
  for (CopiedOffset& copied : group.offsets) {
    // Metadata that the source has accepted must not keep the offset itself from being copied.
    if (std::ssize(copied.metadata) > metadata_max) copied.metadata.clear();
    const TopicPartition partition{copied.topic, PartitionIndex(copied.partition)};
    const FetchedOffset& ours = stored[partition];
    const LocalOffset local{ours.offset, ours.committed_at.value_or(WallTime()).ms,
                            ours.leader_epoch >= 0, ours.is_copied};
    const bool is_current = ours.is_copied && ours.offset == copied.offset &&
                            ours.metadata == copied.metadata &&
                            now_ms - local.committed_at_ms < kRenewalMs;
    if (!may_overwrite(local, copied, *link))
      outcome = std::max(outcome,
                         outcome_of_write(ErrorCode::NON_EMPTY_GROUP, ours.offset, copied.offset));
    else if (!is_current)
      commit.partitions.push_back({partition,
                                   {copied.offset, -1, copied.metadata, now_ms, std::nullopt,
                                    link->mirrors.at(copied.topic).topic_id, true},
                                   ours});
  }
  if (commit.partitions.empty()) co_return outcome;
  Awaited<std::vector<ErrorCode>> written(context.loop());
  groups.commit(commit, written.callback());
  const std::vector<ErrorCode> errors = co_await written;
  for (size_t i = 0; i < errors.size(); ++i) {
    const OffsetCommit::Partition& each = commit.partitions[i];
    outcome = std::max(
        outcome, outcome_of_write(errors[i], stored[each.partition].offset, each.record.offset));
  }
  co_return outcome;
}

Async<GroupOutcome> write_share_starts(NodeContext& context, LinkPtr link, CopiedGroup group) {
  if (!context.services().get<const Kafka4Features>().offered) co_return GroupOutcome::failed;
  auto& groups = context.services().get<GroupCoordinator>();
  Awaited<Result<ShareOffsets>> read(context.loop());
  groups.describe_share_offsets({group.group, std::nullopt}, read.callback());
  const Result<ShareOffsets> described = co_await read;
  if (!described && described.code() != ErrorCode::GROUP_ID_NOT_FOUND)
    co_return GroupOutcome::failed;
  std::map<TopicPartition, Offset> stored;
  if (described)
    for (const SharePartitionOffset& each : *described) stored[each.partition] = each.start;
  ShareOffsetsChange change;
  change.group = group.group;
  for (const CopiedOffset& copied : group.offsets) {
    const TopicPartition partition{copied.topic, PartitionIndex(copied.partition)};
    if (stored[partition].value == copied.offset) continue;
    const Mirror& mirror = link->mirrors.at(copied.topic);
    change.start_offsets.emplace_back(partition, Offset(copied.offset));
    change.mirrored_since_ms[copied.topic] = mirror.is_adopted ? 1 : mirror.since_ms;
  }
  GroupOutcome outcome = GroupOutcome::written;
  if (change.start_offsets.empty()) co_return outcome;
  Awaited<Result<std::vector<Status>>> written(context.loop());
  groups.alter_share_offsets(change, written.callback());
  const Result<std::vector<Status>> items = co_await written;
  for (size_t i = 0; i < change.start_offsets.size(); ++i) {
    const auto& [partition, start] = change.start_offsets[i];
    const ErrorCode error = items ? items->at(i).code() : items.code();
    outcome = std::max(outcome, outcome_of_write(error, stored[partition].value, start.value));
  }
  co_return outcome;
}

}  // namespace

Async<GroupOutcome> write_copied_offsets(NodeContext& context, LinkPtr link, CopiedGroup group) {
  std::erase_if(group.offsets, [&](const CopiedOffset& each) {
    const auto mirror = link->mirrors.find(each.topic);
    return mirror == link->mirrors.end() || !mirror->second.is_fetched();
  });
  const auto write = group.is_share ? write_share_starts : commit_copies;
  return write(context, std::move(link), std::move(group));
}

}  // namespace quokka::links
