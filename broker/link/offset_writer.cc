#include "broker/link/offset_writer.h"

#include <memory>
#include <utility>

#include "broker/group/group_coordinator.h"
#include "coord/link/copy_rules.h"

namespace quokka::links {
namespace {

struct GroupWrite {
  GroupCoordinator& groups;
  LinkPtr link;
  CopiedGroup copied;
  WallTime now;
  Function<void(GroupOutcome)> done;
  bool has_had_members = false;
};
using GroupWritePtr = std::shared_ptr<GroupWrite>;

GroupOutcome outcome_of_commit(const std::vector<ErrorCode>& errors, bool differs, bool is_kept) {
  for (const ErrorCode error : errors) {
    // The group has members, or is a share group. A commit without a generation checks that.
    if (error == ErrorCode::UNKNOWN_MEMBER_ID || error == ErrorCode::GROUP_ID_NOT_FOUND ||
        error == ErrorCode::REBALANCE_IN_PROGRESS || error == ErrorCode::ILLEGAL_GENERATION)
      return differs || is_kept ? GroupOutcome::kept : GroupOutcome::written;
    if (error != ErrorCode::NONE) return GroupOutcome::failed;
  }
  return is_kept ? GroupOutcome::kept : GroupOutcome::written;
}

void commit_copies(const GroupWritePtr& write, const std::vector<FetchedOffset>& fetched) {
  std::map<TopicPartition, LocalOffset> local;
  for (const FetchedOffset& each : fetched)
    local[each.partition] = {each.offset, each.committed_at.value_or(WallTime()).ms,
                             each.leader_epoch >= 0};
  OffsetCommit commit;
  commit.group = write->copied.group;
  bool differs = false, is_kept = false;
  for (const CopiedOffset& copied : write->copied.offsets) {
    const auto mirror = write->link->mirrors.find(copied.topic);
    if (mirror == write->link->mirrors.end() || !mirror->second.is_fetched()) continue;
    const TopicPartition partition{copied.topic, PartitionIndex(copied.partition)};
    if (!may_overwrite(local[partition], write->has_had_members, copied, mirror->second)) {
      is_kept = true;
      continue;
    }
    differs = differs || local[partition].offset != copied.offset;
    commit.partitions.push_back({partition,
                                 {copied.offset, -1, copied.metadata, write->now.ms, std::nullopt,
                                  mirror->second.topic_id}});
  }
  if (commit.partitions.empty()) return write->done(outcome_of_commit({}, differs, is_kept));
  write->groups.commit(std::move(commit),
                       [write, differs, is_kept](const std::vector<ErrorCode>& errors) {
                         write->done(outcome_of_commit(errors, differs, is_kept));
                       });
}

}  // namespace

void write_copied_offsets(NodeContext& context, const LinkPtr& link, CopiedGroup group,
                          Function<void(GroupOutcome)> done) {
  const auto write = std::make_shared<GroupWrite>(
      GroupWrite{context.services().get<GroupCoordinator>(), link, std::move(group),
                 context.loop().wall_now(), std::move(done)});
  // Metadata that the source has accepted must not keep the offset itself from being copied.
  const auto metadata_max = context.configuration().get()->config.offset_metadata_max_bytes;
  for (CopiedOffset& each : write->copied.offsets)
    if (std::ssize(each.metadata) > metadata_max) each.metadata.clear();
  write->groups.describe(write->copied.group, [write](const Result<GroupDescription>& described) {
    if (!described) return write->done(GroupOutcome::failed);
    write->has_had_members = described->is_other_type || !described->protocol_type.empty();
    write->groups.fetch_offsets({write->copied.group, std::nullopt},
                                [write](const GroupShard::Fetched& fetched) {
                                  if (!fetched) return write->done(GroupOutcome::failed);
                                  commit_copies(write, *fetched);
                                });
  });
}

}  // namespace quokka::links
