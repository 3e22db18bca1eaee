#include "tools/client/share_member.h"

#include <random>

#include "tools/cli/client_tool.h"

namespace quokka::share_client {

std::string random_member_id() {
  std::random_device device;
  std::uniform_int_distribution<uint64_t> bits;
  return Uuid::from_random(bits(device), bits(device)).str();
}

ShareGroupHeartbeatRequest Member::heartbeat() {
  ShareGroupHeartbeatRequest request;
  request.group_id = group_;
  request.member_id = id_;
  request.member_epoch = epoch_;
  // Until it has partitions, the member sends all fields. The response then has the whole
  // assignment, even if an earlier response was lost.
  subscription_ = topic_;
  if (assignment_.empty())
    request.subscribed_topic_names = Array<std::string_view>(&subscription_, 1);
  return request;
}

ShareGroupHeartbeatRequest Member::leave() {
  constexpr int32_t kLeaveEpoch = -1;
  reset();
  ShareGroupHeartbeatRequest request;
  request.group_id = group_;
  request.member_id = id_;
  request.member_epoch = kLeaveEpoch;
  return request;
}

Status Member::on_response(const ShareGroupHeartbeatResponse& response) {
  const ErrorCode code = response.error_code;
  if (has_joined() &&
      (code == ErrorCode::UNKNOWN_MEMBER_ID || code == ErrorCode::FENCED_MEMBER_EPOCH ||
       code == ErrorCode::GROUP_ID_NOT_FOUND)) {
    reset();
    return {};
  }
  if (code != ErrorCode::NONE)
    return outcome_of(code, response.error_message, "Share group '" + group_ + "'");
  epoch_ = response.member_epoch;
  interval_ = Duration::millis(response.heartbeat_interval_ms);
  if (!response.assignment) return {};
  assignment_.clear();
  for (const auto& topic : response.assignment->topic_partitions)
    for (const PartitionIndex index : topic.partitions) assignment_.insert({topic.topic_id, index});
  return {};
}

void Member::reset() {
  epoch_ = 0;
  interval_ = {};
  assignment_.clear();
}

}  // namespace quokka::share_client
