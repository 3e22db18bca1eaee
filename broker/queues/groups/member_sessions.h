// The sessions of group members, in one form for the classic, consumer and share protocols. PURE.
#pragma once

#include <compare>
#include <map>
#include <string>

#include "protocol/base/time.h"

namespace quokka {

struct GroupMemberKey {
  std::string group;
  std::string member_id;

  auto operator<=>(const GroupMemberKey&) const = default;
};

// The time at which each member's session ends.
using MemberSessions = std::map<GroupMemberKey, MonoTime>;

}  // namespace quokka
