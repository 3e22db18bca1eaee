// The member's side of ShareGroupHeartbeat (KIP-932).
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>

#include "protocol/base/result.h"
#include "protocol/base/time.h"
#include "protocol/messages/share_group_heartbeat.h"
#include "tools/client/share_session.h"

namespace quokka::share_client {

// Returns a new random member id. A member of a share group chooses its id itself.
std::string random_member_id();

// Builds the heartbeats of a member that subscribes to one topic, and applies the responses. It
// performs nothing: its owner sends the requests, on one thread. A request borrows from the member,
// so encode it at once.
class Member {
 public:
  Member(std::string group, std::string id, std::string topic)
      : group_(std::move(group)), id_(std::move(id)), topic_(std::move(topic)) {}

  ShareGroupHeartbeatRequest heartbeat();
  ShareGroupHeartbeatRequest leave();
  // An error has the broker's message. If the coordinator has dropped the member, that is no error:
  // the member loses its partitions, and its next heartbeat joins again.
  Status on_response(const ShareGroupHeartbeatResponse& response);

  const std::string& group() const { return group_; }
  const std::string& id() const { return id_; }
  bool has_joined() const { return epoch_ > 0; }
  // Zero while the member has not joined.
  Duration heartbeat_interval() const { return interval_; }
  const std::set<PartitionId>& assignment() const { return assignment_; }

 private:
  void reset();

  const std::string group_, id_, topic_;
  std::string_view subscription_;  // The last request borrows it.
  int32_t epoch_ = 0;
  Duration interval_;
  std::set<PartitionId> assignment_;
};

}  // namespace quokka::share_client
