// One share group as its coordinator knows it. PURE.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "broker/queues/groups/share_assignor.h"
#include "broker/queues/groups/share_values.h"

namespace quokka {

// Holds the state that the group's records make, and what is derived from it. ShareGroupCore owns
// it. The stored fields change only in apply().
struct ShareGroup {
  struct Member {
    // nullopt only during a load, because compaction can reorder the records of a member.
    std::optional<ShareSubscription> subscription;
    AssignedPartitions target;
    ShareAssignment assignment;
    bool has_target = false;  // `assignment` has the partitions of `target`
    MonoTime session_ends;
  };
  // The members that have the same subscription. Each cohort covers all partitions of its topics,
  // so a member that joins or leaves changes no other cohort.
  struct Cohort {
    std::map<std::string, const Member*> members;
    SubscribedTopics topics;
    uint64_t topics_revision = 0;  // GroupTopics::revision() at which `topics` was read
    bool needs_target = true;
  };

  ShareGroup() = default;
  ShareGroup(const ShareGroup&) = delete;
  ShareGroup& operator=(const ShareGroup&) = delete;

  // The tombstone of the epoch ends the group, which is the owner's task.
  void apply(const ShareGroupRecord& record);
  // Drops incomplete members, and makes the next update_targets() check every cohort.
  void finish_load();
  // Reads the subscribed topics again if the cluster metadata has changed.
  void refresh_topics(const GroupTopics& topics);
  // Appends the records that give every cohort a balanced target assignment.
  void update_targets(std::vector<ShareGroupRecord>& records);
  ShareGroupDescription describe() const;

  // --- Stored. As in Kafka, a group begins at epoch 1.
  int32_t epoch = 1;
  int32_t target_epoch = 1;
  std::map<std::string, Member> members;
  ShareGroupState state;

  // --- Derived
  std::map<std::set<std::string>, Cohort> cohorts;  // by subscribed topic names
  uint64_t topics_revision = 0;                     // that of all cohorts, or 0
  bool needs_targets = false;                       // a cohort may need a new target
  bool has_records = false;  // false while AlterShareGroupOffsets is about to create it
  uint64_t rebalances = 0;   // since the load

  // --- The work on share state (ShareStateJobs)
  enum class Job { none, background, alter_offsets, copy_offsets, delete_offsets, delete_group };
  Job job = Job::none;
  bool may_need_job = true;
  int32_t failed_jobs = 0;           // in a row
  std::optional<MonoTime> retry_at;  // no background job begins earlier

  // The time at which ShareGroupCore checks the sessions and `retry_at`.
  std::optional<MonoTime> wake_at;

 private:
  void apply_member(const ShareMemberRecord& record);
  void leave_cohort(const std::string& member_id, const Member& member);
  void set_needs_targets(bool needed);
  AssignablePartitions assignable(const Cohort& cohort) const;
};

}  // namespace quokka
