// The role of a replica, as tiered storage and links see it.
#pragma once

#include <optional>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/base/time.h"

namespace quokka {

struct RoleState {
  enum class Role {
    none,
    follower,
    leader,
    // Its log may be shorter than the remote one, as after a restore or the loss of its disk. It
    // serves no requests until the deferral ends, because new records would reuse remote offsets.
    deferred_leader,
  };

  Role role = Role::none;
  LeaderEpoch leader_epoch;
  // A deferred leader may lead without an answer from the store from this time on.
  std::optional<MonoTime> deferred_until;
  bool is_overdue = false;  // that time has come
  // These are set only for a leader.
  bool is_under_min_isr = false;
  Offset isr_end{};  // see Leader::isr_end

  bool is(Role wanted, LeaderEpoch epoch) const { return role == wanted && leader_epoch == epoch; }
};

// The error for work that was begun in a role that the replica no longer has.
inline Error role_has_changed(const TopicPartition& partition) {
  return {ErrorCode::FENCED_LEADER_EPOCH, "the leader of " + partition.str() + " changed"};
}

}  // namespace quokka
