// The share groups of one partition of __consumer_offsets.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "broker/journal/journal.h"
#include "broker/queues/groups/share_core.h"
#include "broker/queues/groups/share_offsets.h"
#include "protocol/base/scope.h"

namespace quokka {

// Performs what ShareGroupCore decides: it writes the records, calls the share coordinators, runs
// the timers, and responds when the records are committed. GroupShard owns it and shares its
// journal with it. Everything runs on the shard's loop.
class ShareGroupShard {
 public:
  // All must outlive the shard.
  struct Ports {
    Loop& loop;
    Journal& journal;
    const GroupTopics& topics;
    ShareGroupPorts broker;
    // Asks ZooKeeper which of the topics were deleted. `done` may run on any thread.
    std::function<void(std::map<TopicId, std::string>, Function<void(std::set<TopicId>)> done)>
        find_deleted;
    // True if a classic or consumer group has the id. That group takes precedence, which matters
    // if a Kafka broker has coordinated it without seeing the share group.
    std::function<bool(const std::string&)> is_other_group;
  };
  // One result for each item of the request, or an error for the group.
  using Changed = Function<void(Result<std::vector<Status>>)>;

  ShareGroupShard(ShareGroupSettings settings, Ports ports);

  bool has(const std::string& group) const;
  const std::map<std::string, ShareGroup>& groups() const { return core_.groups(); }
  std::map<TopicId, std::string> missing_topics() const { return core_.missing_topics(); }

  // --- Requests, only while the journal is active. `done` is called once, perhaps before the
  // method returns.
  void heartbeat(const ShareHeartbeat& beat, Function<void(Result<ShareHeartbeatReply>)> done);
  void describe(const std::string& group, Function<void(Result<ShareGroupDescription>)> done);
  void describe_offsets(const ShareOffsetsQuery& query, Function<void(Result<ShareOffsets>)> done);
  void alter_offsets(const ShareOffsetsChange& change, Changed done);
  void delete_offsets(const std::string& group, const std::vector<std::string>& topics,
                      Changed done);
  void delete_group(const std::string& group, Changed done);

  // Deletes the share state of topics that no longer exist.
  void check_topics();
  // Does nothing if there is no such member.
  void end_session_at(const GroupMemberKey& member, MonoTime end);

  // --- The log
  Status apply(const JournalRecord& record);
  void on_loaded();
  void on_unloaded();

 private:
  ShareGroupTime now() const { return {ports_.loop.now(), ports_.loop.wall_now()}; }
  // Returns false if the log has rejected a record. `done` gets the result of each step of the job.
  bool perform(const std::string& group, ShareGroupEffects effects, Changed done = {});
  bool append(const std::string& group, const std::vector<ShareGroupRecord>& records);
  bool advance(const std::string& group) { return perform(group, core_.advance(group, now())); }
  void perform_change(const std::string& group, Result<ShareGroupCore::Change> change,
                      Changed done);
  void run_job(const std::string& group, ShareStateJob job, Status announced, Changed done);
  void finish_job(const std::string& group, const ShareStateJob& job, std::vector<Status> results,
                  Changed done);
  template <class T>
  void respond_when_committed(Result<T> result, Function<void(Result<T>)> done);
  void on_topics_deleted(const std::set<TopicId>& ids);
  void arm_timer();

  const Ports ports_;
  ShareGroupCore core_;
  Scope scope_{ports_.loop};  // restarts with each unload
  uint64_t applied_records_ = 0;
  Scope::Timer timer_{scope_};
  MonoTime timer_at_;  // while the timer is pending
  bool is_checking_topics_ = false;
};

}  // namespace quokka
