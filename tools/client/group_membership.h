// A member of a consumer group, of the classic protocol: joins, assigns if it leads, shows that it is there, commits what was read, leaves.
//
// GroupMemberCore keeps the state of the protocol. This class sends its requests over a BlockingClient.
//
// Before it joins again it lets go of all its partitions and commits (the eager way of rebalancing), beside members that keep theirs, too. There is no
// thread behind it: whoever owns it calls poll() or keep_alive() often enough for a heartbeat within the session time-out.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tools/client/group_member.h"
#include "tools/client/group_offsets.h"

namespace quokka {

struct GroupMembershipSettings : GroupMemberSettings {
  Duration heartbeat_interval = Duration::seconds(3);
  bool auto_commit = true;
  Duration auto_commit_interval = Duration::seconds(5);
  bool allow_auto_create_topics = true;
};

// The assignors of partition.assignment.strategy, Java's class names and our own. INVALID_CONFIG names one that is not known.
Result<std::vector<std::string>> parse_assignors(const std::string& text);

class GroupMembership {
 public:
  // What reads. Partitions come with the committed offset, if there is one.
  struct Reader {
    std::function<OffsetsByPartition()> positions;
    std::function<void(const std::map<TopicPartition, std::optional<Offset>>&)> read_only;
  };

  // `client` outlives it. `warn` gets a line for whatever passes and is tried again.
  GroupMembership(BlockingClient& client, GroupMembershipSettings settings, Reader reader, std::function<void(const std::string&)> warn);

  void subscribe(std::set<std::string> topics);
  // Does what is to be done now, and waits for a rebalance under way, at most `wait`. Errors end the membership.
  Status poll(Duration wait);
  // Replaces poll() while the owner cannot take records, which has lasted `blocked_for`. It commits nothing, because the last records may never leave the
  // pipe that they were written to. It sends heartbeats, and leaves the group after
  // max.poll.interval.ms. It never takes partitions from the reader, so the reader may call it while it hands out records.
  void keep_alive(Duration blocked_for);
  // Whether keep_alive() found that the member must join again. The owner should stop reading, and call poll().
  bool must_rejoin() const { return rejoin_.has_value(); }
  // Commits if all was dealt with that was read, and leaves unless it is static.
  Status leave(bool commits);

  bool is_member() const { return member_.state() == State::MEMBER; }
  // For programs that commit themselves, with auto_commit off.
  Committer committer() const { return {member_.generation(), member_.id(), settings_.instance_id}; }
  // Why the coordinator could not be asked the last time; ok if it could.
  const Status& reached() const { return reached_; }

 private:
  using State = GroupMemberCore::State;
  // Shared with the requests under way, which may outlive the member. What comes for an earlier attempt is dropped.
  struct Answers {
    uint64_t attempt = 0;
    std::optional<Result<Answer<JoinGroupResponse>>> joined;
    std::optional<Result<Answer<SyncGroupResponse>>> synced;
    std::optional<Result<Answer<HeartbeatResponse>>> heartbeat;
  };

  Status step();
  bool has_answer() const { return answers_->joined || answers_->synced || answers_->heartbeat; }
  Status start_join();
  Status on_joined(Result<Answer<JoinGroupResponse>> answer);
  Status start_sync(const JoinGroupResponse& joined);
  Status on_synced(Result<Answer<SyncGroupResponse>> answer);
  Status begin_to_read(const std::set<TopicPartition>& assigned);
  Status stay();
  Status start_heartbeat();
  Status on_heartbeat(const Result<Answer<HeartbeatResponse>>& answer);
  Result<PartitionCounts> count_partitions(const std::set<std::string>& topics);
  Status look_at_topics();
  Status commit();
  void send_leave(std::string_view reason);
  // What to do about an error: ok if the member joins again.
  Status join_again(const Error& error);
  // "group g: what: NAME_OF_CODE"
  Error failure(const std::string& what, ErrorCode code) const;
  void warn_once(const std::string& text);
  // The partitions are not the member's any more.
  void let_go();
  template <class Response, class Request>
  Status send(const Request& request, Duration timeout, std::optional<Result<Answer<Response>>> Answers::*place);

  BlockingClient& client_;
  const GroupMembershipSettings settings_;
  const Reader reader_;
  const std::function<void(const std::string&)> warn_;
  std::set<std::string> topics_;

  GroupMemberCore member_{settings_};
  std::string reason_;  // of joining again
  std::optional<Error> rejoin_;  // Set by keep_alive() for the next poll().
  bool heartbeat_under_way_ = false;
  MonoTime retry_at_{}, heartbeat_due_{}, session_ends_{}, commit_due_{}, topics_due_{};
  PartitionCounts counts_;  // as leader: what was assigned
  OffsetsByPartition committed_;
  Status reached_;
  std::string last_warning_;
  const std::shared_ptr<Answers> answers_ = std::make_shared<Answers>();
};

}  // namespace quokka
