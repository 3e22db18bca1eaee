// Decides for the share groups (KIP-932) of one partition of __consumer_offsets. PURE.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/queues/groups/member_sessions.h"
#include "broker/queues/groups/share_group.h"
#include "broker/queues/groups/share_jobs.h"

namespace quokka {

// ShareGroupShard owns it and calls it on one loop. It performs nothing: the caller appends the
// records of the effects, which come back through apply(), before it makes the next call.
//
// Every event takes two steps. The event's method records what has happened, and advance() derives
// the assignments and the jobs from the new state. A write that the log rejects therefore loses
// nothing, because the next advance() comes to the same result.
class ShareGroupCore {
 public:
  using Change = ShareStateJobs::Change;

  // `topics` must outlive it.
  ShareGroupCore(ShareGroupSettings settings, const GroupTopics& topics)
      : settings_(std::move(settings)), topics_(topics), jobs_(topics) {}

  const std::map<std::string, ShareGroup>& groups() const { return groups_; }
  // GROUP_ID_NOT_FOUND if there is no such group.
  Result<const ShareGroup*> find(const std::string& group) const;

  ShareGroupEffects advance(const std::string& group, ShareGroupTime now);

  // --- Members. After on_heartbeat() and advance() have been written, reply_to() completes the
  // request. The reply is sent when all records are committed.
  Result<ShareGroupEffects> on_heartbeat(const ShareHeartbeat& beat, ShareGroupTime now);
  ShareHeartbeatReply reply_to(const ShareHeartbeat& beat, ShareGroupEffects& effects) const;

  // --- Administration. COORDINATOR_LOAD_IN_PROGRESS while the group has a job.
  Result<Change> on_alter_offsets(const ShareOffsetsChange& change, ShareGroupTime now);
  Result<Change> on_delete_offsets(const std::string& group,
                                   const std::vector<std::string>& topics);
  Result<Change> on_delete_group(const std::string& group);

  // --- Share state
  ShareGroupEffects on_job_done(const std::string& group, const ShareStateJob& job,
                                const std::vector<Status>& results, ShareGroupTime now);
  // The topics that have share state but are not in the cluster metadata, which may be stale.
  std::map<TopicId, std::string> missing_topics() const;
  ShareGroupEffects on_topics_deleted(const std::string& group, const std::set<TopicId>& ids) const;

  // --- Time. At wake_at(), call on_due() for each group that take_due() returns.
  std::optional<MonoTime> wake_at() const;
  std::vector<std::string> take_due(MonoTime now);
  ShareGroupEffects on_due(const std::string& group, MonoTime now);
  // Does nothing if there is no such member.
  void end_session_at(const GroupMemberKey& member, MonoTime end);

  // --- The log
  void apply(const std::string& group, const ShareGroupRecord& record, MonoTime now);
  // The log has rejected records of the group.
  void on_rejected(const std::string& group, MonoTime now);
  void on_loaded(MonoTime now);
  void on_unloaded();

  // See protocol/base/invariants.h.
  void check_invariants() const;

 private:
  Status check_room_for_group() const;
  Status check_join(const ShareHeartbeat& beat, const ShareGroup* group) const;
  Result<ShareGroup*> idle_group(const std::string& id, bool may_have_members = false);
  void extend_session(const std::string& id, ShareGroup& group, ShareGroup::Member& member,
                      MonoTime now);
  void erase(const std::string& id);
  void wake_by(const std::string& id, ShareGroup& group, MonoTime when);

  const ShareGroupSettings settings_;
  const GroupTopics& topics_;
  ShareStateJobs jobs_;
  std::map<std::string, ShareGroup> groups_;
  std::set<std::pair<MonoTime, std::string>> due_;  // by ShareGroup::wake_at
  bool is_loading_ = true;
};

}  // namespace quokka
