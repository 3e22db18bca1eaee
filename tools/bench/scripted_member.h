// A member of a consumer group that reads nothing: it joins, shares partitions out if it leads, and
// sends heartbeats. A thousand of them take less of the processor than a few real consumers.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "protocol/messages/join_group.h"
#include "tools/bench/load_run.h"
#include "tools/client/frame_connection.h"

namespace quokka {

// What the members of a group have in common.
struct ScriptedGroup {
  std::string name;
  std::string topic;
  int32_t partitions = 0;
  HostPort coordinator;
  int16_t join_version = 0, sync_version = 0, heartbeat_version = 0, leave_version = 0;
};

// Used on one thread. The LoadRun and the group that it is given must outlive it.
class ScriptedMember {
 public:
  static constexpr Duration kHeartbeatInterval = Duration::millis(100);

  // `on_assigned` is called whenever the member has got partitions, or has learned that there is
  // none for it.
  static Result<std::unique_ptr<ScriptedMember>> open(LoadRun& run, const ScriptedGroup& group,
                                                      std::function<void()> on_assigned);

  void join();
  // Sends a heartbeat if it is due, and joins again if an error was to pass first. To be called
  // every few milliseconds.
  void on_tick(MonoTime now);
  void leave();

  bool is_unanswered() const { return connection_->unanswered() > 0; }
  // The generation in which it has partitions; -1 if it has none.
  int32_t assigned_generation() const {
    return state_ == State::MEMBER && partitions_ > 0 ? generation_ : -1;
  }

 private:
  enum class State { OUT, JOINING, SYNCING, MEMBER, LEAVING };

  ScriptedMember(LoadRun& run, const ScriptedGroup& group, std::function<void()> on_assigned)
      : run_(run), group_(group), on_assigned_(std::move(on_assigned)) {}

  template <class Request>
  void ask(const Request& request, int16_t version);
  void on_answer(Bytes answer);
  void on_joined(const JoinGroupResponse& joined);
  void on_synced(Bytes assignment);
  // Joins again, or ends the run, as the error in an answer asks for.
  void on_error(ErrorCode code);

  LoadRun& run_;
  const ScriptedGroup& group_;
  const std::function<void()> on_assigned_;
  std::unique_ptr<FrameConnection> connection_;
  std::vector<uint8_t> frame_;  // of the request that is not answered
  State state_ = State::OUT;
  std::string id_;
  int32_t generation_ = -1;
  size_t partitions_ = 0;
  MonoTime due_{};  // the next heartbeat, or the next attempt to join
};

}  // namespace quokka
