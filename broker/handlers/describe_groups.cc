// DescribeGroups (key 15), versions 0-6: state and members of classic groups. An unknown group, or one of another type, is Dead. 3: authorized operations.
// 4: instance ids. 6: such a Dead group also has the error GROUP_ID_NOT_FOUND and a message.
//
// A group that is named twice is described once; what would make the answer larger than 100 MB is INVALID_REQUEST. Kafka knows neither.
//
// Beyond Kafka: who asks for it (tag 31, from version 5) is told why each group rebalanced the last times.
#include <deque>
#include <utility>
#include <vector>

#include "broker/group/gathered_groups.h"
#include "broker/group/group_coordinator.h"
#include "broker/queues/groups/shown_group_id.h"
#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/security/authorized_operations.h"
#include "protocol/messages/describe_groups.h"

namespace quokka {

namespace describe_groups {
namespace {

using GroupAnswer = DescribeGroupsResponse::DescribedGroup;
using MemberAnswer = GroupAnswer::DescribedGroupMember;
using RebalanceAnswer = GroupAnswer::Rebalance;

std::vector<MemberAnswer> members_of(const GroupDescription& group) {
  std::vector<MemberAnswer> members;
  for (const GroupDescription::Member& each : group.members) {
    MemberAnswer& member = members.emplace_back();
    member.member_id = each.id;
    if (each.instance_id) member.group_instance_id = *each.instance_id;
    member.client_id = each.client_id;
    member.client_host = each.client_host;
    member.member_metadata = bytes_of(each.metadata);
    member.member_assignment = bytes_of(each.assignment);
  }
  return members;
}

std::vector<RebalanceAnswer> rebalances_of(const GroupDescription& group) {
  std::vector<RebalanceAnswer> rebalances;
  for (const RebalanceNote& each : group.rebalances) {
    rebalances.push_back({each.began.ms, each.ended ? each.ended->ms : -1, each.generation, static_cast<int32_t>(each.members), each.reason});
  }
  return rebalances;
}

using Gathered = GatheredGroups<GroupDescription>;

size_t bytes_in(const GroupDescription& group) {
  size_t bytes = group.rebalances.size() * 100;
  for (const GroupDescription::Member& each : group.members)
    bytes += each.id.size() + each.client_id.size() + each.client_host.size() + each.metadata.size() + each.assignment.size() + sizeof(each);
  return bytes;
}

struct Wanted {
  bool operations = false, rebalances = false;
};

void answer(CallPtr call, const Gathered::Groups& groups, Wanted wanted, const Access& access) {
  std::vector<std::vector<MemberAnswer>> members;
  std::vector<std::vector<RebalanceAnswer>> rebalances;
  members.reserve(groups.size());
  rebalances.reserve(groups.size());
  std::deque<std::string> messages;
  std::vector<GroupAnswer> told;
  for (const auto& [id, gathered] : groups) {
    GroupAnswer& group = told.emplace_back();
    group.group_id = id;
    const Result<GroupDescription>& found = *gathered;
    group.error_code = found.code();
    if (!found) continue;
    group.group_state = name(found->state);
    group.protocol_type = found->protocol_type;
    group.protocol_data = found->protocol;
    group.members = members.emplace_back(members_of(*found));
    if (wanted.rebalances) group.rebalances = rebalances.emplace_back(rebalances_of(*found));
    if (call->version() >= 6 && found->state == GroupState::DEAD) {
      group.error_code = ErrorCode::GROUP_ID_NOT_FOUND;
      group.error_message = messages.emplace_back("Group " + shown_group_id(id) + (found->is_other_type ? " is not a classic group." : " not found."));
      continue;
    }
    if (wanted.operations) group.authorized_operations = access.operations(kGroupOperations, ResourceType::group, id);
  }
  DescribeGroupsResponse response;
  response.groups = told;
  response.reports_rebalances = wanted.rebalances;
  reply(std::move(call), response);
}

void handle(CallPtr call, Decoded<DescribeGroupsRequest> decoded, GroupCoordinator& groups, const Access& access) {
  const DescribeGroupsRequest& request = decoded.request;
  Loop& loop = call->loop();
  const Wanted wanted{request.include_authorized_operations, request.include_rebalances};
  auto done = [call = std::move(call), wanted, access](const Gathered::Groups& found) mutable { answer(std::move(call), found, wanted, access); };
  Gathered::gather(loop, request.groups, &bytes_in, std::move(done),
                   [&](const std::string& group, auto found) {
                     if (!access.allows_group(group)) return found(Error{ErrorCode::GROUP_AUTHORIZATION_FAILED, ""});
                     groups.describe(group, std::move(found));
                   });
}

}  // namespace
}  // namespace describe_groups

void handle_describe_groups(Services& services, CallPtr call) { run_handler(&describe_groups::handle, services, std::move(call)); }

}  // namespace quokka
