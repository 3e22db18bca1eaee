// Decides which share state is initialized and erased. PURE.
#pragma once

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "broker/queues/groups/share_group.h"

namespace quokka {

// ShareGroupCore owns it. A group has at most one job at a time. The group's record of key type 15
// announces a job before it runs and confirms it afterwards, so the next coordinator knows all
// partitions that may have state and finishes the work.
class ShareStateJobs {
 public:
  // The result of an administrator's request. A step of the job that fails overrides its item.
  struct Change {
    std::vector<Status> items;
    ShareGroupEffects effects;
  };

  // `topics` must outlive it.
  explicit ShareStateJobs(const GroupTopics& topics) : topics_(topics) {}

  // Must see the state epoch of every record, also of groups that were deleted later.
  void on_state_epoch(int32_t epoch) { state_epoch_ = std::max(state_epoch_, epoch); }

  // Begins a job if subscribed partitions lack state, or if topics are marked for deletion.
  // It also records which topics are in use.
  void begin_background(ShareGroup& group, ShareGroupTime now, ShareGroupEffects& effects);

  // --- These need a group without a job, and without members unless a link makes the change.
  Change alter_offsets(ShareGroup& group, const ShareOffsetsChange& change, ShareGroupTime now);
  Change delete_offsets(ShareGroup& group, const std::vector<std::string>& topics) const;
  static Change delete_group(ShareGroup& group);

  // Marks the topics for deletion. The next background job erases their state.
  static ShareGroupEffects on_topics_deleted(const ShareGroup& group, const std::set<TopicId>& ids);
  // `results` has one entry for each step.
  static ShareGroupEffects on_done(ShareGroup& group, const ShareStateJob& job,
                                   const std::vector<Status>& results, MonoTime now);

 private:
  int32_t next_state_epoch(int32_t above, WallTime now);

  const GroupTopics& topics_;
  int32_t state_epoch_ = 0;  // the highest one in this shard
};

}  // namespace quokka
